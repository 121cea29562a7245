// The users file, secrets and session cookies.

import Bytes
import HTTPRouter
import Secrets
import SeededRandom
import Testing

@testable import Access

/// A user with the cheapest bcrypt cost.
func quickUser(_ name: String, password: String, role: Role = .read) throws -> Credential {
    let hash = try #require(Cryptography.bcryptSalt(cost: 4).flatMap { Cryptography.bcrypt(password, setting: $0) })
    return try Credential(line: "\(name):\(hash):\(role.rawValue)")
}

func usersFile(_ credentials: Credential...) throws -> UsersFile {
    try UsersFile(Array(credentials.map(\.line).joined(separator: "\n").utf8))
}

@Suite struct CredentialTests {
    @Test func rolesIncludeThoseBeforeThem() {
        for (index, role) in Role.allCases.enumerated() {
            #expect(Role.allCases.filter { $0 < role } == Array(Role.allCases[..<index]))
        }
    }

    @Test func filesAsEditorsSaveThem() throws {
        let user = try quickUser("zoë", password: "p", role: .protect)
        let (token, secret) = try Credential.newToken("zoë", role: .write)
        let text = "# Operators\r\n\r\n  \(user.line)\t\r\n\(token.line)"
        for bytes in [Array(text.utf8), Array("\u{FEFF}\(text)".utf8)] {
            let file = try UsersFile(bytes)
            #expect(file.problems.isEmpty && file.user("zoë") == user && file.token(secret) == token)
            #expect(file.token(token.hash) == nil, "a hash from the file is no token")
        }
        let codePage: [UInt8] = Array("\(token.line)\n# Zo".utf8) + [0xEB]
        #expect(throws: TextEncodingError.self) { try UsersFile(codePage) }
        #expect(throws: TextEncodingError.self) { try Secret.list(in: codePage) }
    }

    @Test func malformedLinesGrantNothingAndAreNotQuoted() throws {
        let good = try quickUser("good", password: "p")
        let bad = [
            "a:hunter2", "b:$apr1$hunter2$abc", "c:\(good.hash):hunter2", "hunter2", ":\(good.hash)",
            "good:\(good.hash):admin",
            "d:\(good.hash.replacing("$04$", with: "$31$"))", "e:\(good.hash):read:hunter2",
        ]
        let file = try UsersFile(Array(([good.line] + bad).joined(separator: "\n").utf8))
        #expect(file.credentials == [good])
        #expect(file.problems.map { String($0.prefix { $0 != ":" }) } == (2...9).map { "line \($0)" })
        #expect(!file.problems.joined().contains("hunter2"))
    }

    @Test func removingAUserRemovesDuplicatesAndKeepsComments() throws {
        let user = try quickUser("a", password: "p")
        let other = try quickUser("b", password: "p")
        let file = try UsersFile(Array("# note\n\(user.line)\n\(other.line)\n\(user.line)\n".utf8))
        #expect(
            String(decoding: file.bytes(replacing: .user, named: "a", with: nil), as: UTF8.self)
                == "# note\n\(other.line)\n")
    }

    @Test(arguments: ["", "a:b", "a\nroot", "#a", " a", "a\u{202E}", String(repeating: "a", count: 129)])
    func namesThatCouldForgeALine(name: String) {
        #expect(throws: Credential.Invalid.self) { try Credential.newToken(name, role: .read) }
    }

    @Test(arguments: ["", "eleven char", "long enough\0b", String(repeating: "a", count: 73)])
    func passwordsThatAreShortOrThatBcryptWouldShorten(password: String) {
        #expect(throws: Credential.Invalid.self) { try Credential.user("a", password: password, role: .read) }
    }

    @Test func secrets() throws {
        let first = String(repeating: "a", count: 16)
        let second = String(repeating: "b", count: 64)
        #expect(
            try Secret.list(in: [0xEF, 0xBB, 0xBF] + " \(first) \r\n\r\n\(second)".utf8).map(\.text) == [first, second])
        for text in ["", "\n", "short", "\(first) \(first)", "\(first)\nshort"] {
            #expect(throws: Secret.Malformed.self) { try Secret.list(in: Array(text.utf8)) }
        }
    }
}
