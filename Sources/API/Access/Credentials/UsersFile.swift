// The contents of the users file. Comments and malformed lines survive an edit.

internal import Bytes

package struct UsersFile: Sendable {
    /// Enough for 10,000 users.
    static let bytesMax = 1 << 20

    private var entries: [(line: String, credential: Credential?)] = []
    private var users: [String: Credential] = [:]
    private var tokensByHash: [String: Credential] = [:]
    /// One message for each line that grants nothing because it is malformed.
    package private(set) var problems: [String] = []

    init() {}

    package init(_ bytes: [UInt8]) throws {
        var tokenNames: Set<String> = []
        for (index, bytes) in lines(of: try utf8Text(bytes)).enumerated() {
            let line = String(decoding: bytes, as: UTF8.self)
            let content = String(line.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
            entries.append((line, nil))
            if content.isEmpty || content.unicodeScalars.first == "#" { continue }
            do throws(Credential.Invalid) {
                let credential = try Credential(line: content)
                entries[index].credential = credential
                guard
                    credential.kind == .user
                        ? users[credential.name] == nil : tokenNames.insert(credential.name).inserted
                else {
                    throw Credential.Invalid(
                        description: "the \(credential.kind.rawValue) \(credential.name) is already defined")
                }
                if credential.kind == .user {
                    users[credential.name] = credential
                } else {
                    tokensByHash[credential.hash] = credential
                }
            } catch {
                problems.append("line \(index + 1): \(error)")
            }
        }
    }

    /// Users and tokens, by name.
    package var credentials: [Credential] {
        (Array(users.values) + tokensByHash.values).ordered {
            ($0.name, $0.kind.rawValue) < ($1.name, $1.kind.rawValue)
        }
    }

    func user(_ name: String) -> Credential? { users[name] }

    func token(_ token: String) -> Credential? { tokensByHash[Credential.hash(ofToken: token)] }

    /// A hash to verify against when the user is unknown, so that the response time does not reveal which names exist.
    /// It has the highest cost, which follows the algorithm's four characters.
    var decoyHash: String? { users.values.map(\.hash).max { $0.dropFirst(4) < $1.dropFirst(4) } }

    func credential(_ kind: Credential.Kind, named name: String) -> Credential? {
        kind == .user ? users[name] : tokensByHash.values.first { $0.name == name }
    }

    package func contains(_ kind: Credential.Kind, named name: String) -> Bool {
        entries.contains { $0.credential?.kind == kind && $0.credential?.name == name }
    }

    /// The file without the credential of this kind and name, and with its replacement, if any.
    package func bytes(replacing kind: Credential.Kind, named name: String, with replacement: Credential?) -> [UInt8] {
        let others = entries.filter { $0.credential?.kind != kind || $0.credential?.name != name }.map(\.line)
        let bytes = Array((others + [replacement?.line].compactMap { $0 }).map { $0 + "\n" }.joined().utf8)
        // A line that has become the first must not lose a character, and so grant something else.
        return withoutByteOrderMark(bytes) == bytes ? bytes : Array("\n".utf8) + bytes
    }
}
