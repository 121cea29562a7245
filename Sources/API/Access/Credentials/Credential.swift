// One line of the users file: `NAME:HASH[:ROLE]`. A user has a bcrypt hash, so the output of `htpasswd -B` is a valid
// line. A token has 256 random bits, which nobody can guess, so a fast hash is enough.

internal import Bytes
package import HTTPRouter

package struct Credential: Hashable, Sendable {
    package enum Kind: String, Sendable { case user, token }

    package struct Invalid: Error, CustomStringConvertible {
        package let description: String
    }

    package let kind: Kind
    package let name: String
    package let role: Role
    let hash: String

    private static let nameBytesMax = 128
    private static let passwordCharactersMin = 12
    /// bcrypt ignores the rest.
    private static let passwordBytesMax = 72
    /// About a quarter of a second per verification.
    private static let cost: UInt = 12
    /// Nobody can guess the 128 bits of a generated password, so a slow hash would only delay the start.
    private static let generatedCost: UInt = 4
    private static let generatedDigits = 32
    /// Above this, one login would take many seconds.
    private static let costs = 4...17
    private static let tokenHashPrefix = "$sha256$"
    /// It lets secret scanners recognize leaked tokens.
    private static let tokenPrefix = "weir_"

    package static func user(_ name: String, password: String, role: Role) throws(Invalid) -> Credential {
        try check(password: password)
        let isGenerated = password.count == generatedDigits && password.allSatisfy(\.isHexDigit)
        let cost = isGenerated ? generatedCost : Credential.cost
        guard let hash = Cryptography.bcryptSalt(cost: cost).flatMap({ Cryptography.bcrypt(password, setting: $0) })
        else {
            throw Invalid(
                description: "cannot hash the password: it contains a NUL byte, or libcrypt does not support bcrypt")
        }
        return Credential(kind: .user, name: try checked(name), role: role, hash: hash)
    }

    package static func newToken(_ name: String, role: Role) throws(Invalid) -> (credential: Credential, token: String)
    {
        let token = randomToken()
        return (try Credential.token(name, secret: token, role: role), token)
    }

    static func token(_ name: String, secret: String, role: Role) throws(Invalid) -> Credential {
        Credential(kind: .token, name: try checked(name), role: role, hash: hash(ofToken: secret))
    }

    static func randomToken() -> String { tokenPrefix + Cryptography.randomBytes(32).hexadecimal }

    static func isGeneratedToken(_ text: String) -> Bool { text.hasPrefix(tokenPrefix) }

    static func randomPassword() -> String { Cryptography.randomBytes(generatedDigits / 2).hexadecimal }

    static func check(password: String) throws(Invalid) {
        guard password.count >= passwordCharactersMin, password.utf8.count <= passwordBytesMax else {
            throw Invalid(
                description:
                    "a password must have at least \(passwordCharactersMin) characters and at most "
                    + "\(passwordBytesMax) bytes")
        }
    }

    /// Slow for a password, and not in constant time: for the operator's own files only.
    func matches(_ secret: String) -> Bool {
        hash == (kind == .token ? Credential.hash(ofToken: secret) : Cryptography.bcrypt(secret, setting: hash))
    }

    static func hash(ofToken token: String) -> String { tokenHashPrefix + Cryptography.sha256(token).hexadecimal }

    static func isName(_ name: String) -> Bool {
        (1...nameBytesMax).contains(name.utf8.count) && !["#", " "].contains(name.unicodeScalars.first)
            && name.unicodeScalars.last != " "
            && name.unicodeScalars.allSatisfy { $0 != ":" && $0.isPrintable }
    }

    private static func checked(_ name: String) throws(Invalid) -> String {
        guard isName(name) else {
            throw Invalid(
                description:
                    "a name must have 1 to \(nameBytesMax) bytes, no colon or control character, and not begin with #")
        }
        return name
    }

    var line: String { "\(name):\(hash):\(role.rawValue)" }
}

extension Credential {
    /// Errors never quote the line: it may hold a password that was pasted by mistake.
    init(line: String) throws(Invalid) {
        let fields = line.utf8.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false).map {
            String(Substring($0))
        }
        guard (2...3).contains(fields.count) else { throw Invalid(description: "expected NAME:HASH or NAME:HASH:ROLE") }
        guard let role = fields.count == 3 ? Role(rawValue: fields[2]) : .read else {
            throw Invalid(
                description: "unknown role; valid roles: \(Role.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        guard let kind = Credential.kind(ofHash: fields[1]) else {
            throw Invalid(
                description:
                    "expected a bcrypt hash with a cost of 4 to 17; use weir user add, weir token add or htpasswd -B")
        }
        self.init(kind: kind, name: try Credential.checked(fields[0]), role: role, hash: fields[1])
    }

    private static func kind(ofHash hash: String) -> Kind? {
        if hash.hasPrefix(tokenHashPrefix) { return hash.utf8.count == tokenHashPrefix.utf8.count + 64 ? .token : nil }
        let parts = hash.split(separator: "$", omittingEmptySubsequences: false)
        guard hash.utf8.count == 60, parts.count == 4, parts[0].isEmpty, ["2a", "2b", "2y"].contains(parts[1]),
            let cost = Int(parts[2]), costs.contains(cost)
        else { return nil }
        return .user
    }
}

extension Unicode.Scalar {
    /// False for characters that could forge a line in a log or reorder its text.
    var isPrintable: Bool {
        ![.control, .format, .lineSeparator, .paragraphSeparator].contains(properties.generalCategory)
    }
}
