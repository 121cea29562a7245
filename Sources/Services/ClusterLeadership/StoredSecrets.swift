// Encrypts the secret members of definitions in the stored document. The kinds that have such members move to its first
// line:
//
//     {"encryptedSecrets":{"neighbors":{"edge1":{"address":"…","password":{"ciphertext":"…"}}},"notifications":{…}},
//     "version":7,"flows":{…},…}
//
// Secrets thus change atomically with the other definitions, and a lost key costs only the secrets.

internal import Bytes
internal import ClusterStore
internal import Definitions
internal import JSON

/// How the secrets of one revision of the document are stored.
struct StoredSecrets: Sendable {
    /// Where a secret belongs.
    struct Location: Hashable, Sendable {
        let kind: DefinitionKind
        let name: String
        let member: String

        fileprivate var context: String { "\(kind.member)/\(member)/\(name)" }
    }

    /// A secret whose key is lost. Its definition stays active with a placeholder, so that everything that refers to it
    /// remains valid, and users can see, replace and delete it. Until they do, the ciphertext is stored again.
    struct Unreadable: Sendable {
        let ciphertext: String
        let placeholder: String
    }

    static let kinds = DefinitionKind.allCases.filter { !$0.secrets.isEmpty }
    private static let start = Array(#"{"encryptedSecrets":"#.utf8)
    private static let end = Array(",\n".utf8)

    /// The keys of the readable secrets; nil stands for clear text.
    private(set) var keys: Set<EncryptionKey?> = []
    private(set) var unreadable: [Location: Unreadable] = [:]

    static func isEncrypted(_ document: [UInt8]) -> Bool { document.starts(with: start) }

    /// Whether all readable secrets are stored with this key.
    func use(_ key: EncryptionKey?) -> Bool { keys.isSubset(of: [key]) }

    func canRecover(with keys: [EncryptionKey]) -> Bool {
        unreadable.contains { location, secret in
            keys.contains { $0.decrypt(secret.ciphertext, context: location.context) != nil }
        }
    }

    /// The first few definitions with unreadable secrets, for messages; nil if there are none.
    var unreadableSummary: String? {
        let names = Set(unreadable.keys.map { "\($0.kind.name) \($0.name)" }).ordered()
        let shownMax = 3
        guard !names.isEmpty else { return nil }
        return names.prefix(shownMax).joined(separator: ", ")
            + (names.count > shownMax ? " and \(names.count - shownMax) more" : "")
    }

    /// The revision after this one, and the first line of its document; nil if nothing is encrypted.
    func encrypting(_ set: DefinitionSet, with key: EncryptionKey?) -> (secrets: StoredSecrets, firstLine: [UInt8]?) {
        var next = StoredSecrets()
        var isEncrypted = false
        let clear = set.document(kinds: StoredSecrets.kinds).object?.without("version") ?? JSONObject()
        let stored = StoredSecrets.mapSecrets(in: clear) { value, location, _ in
            guard case .string(let text) = value else { return value }
            var wrapper = JSONObject()
            if let secret = unreadable[location], secret.placeholder == text {
                next.unreadable[location] = secret
                wrapper.set("ciphertext", .string(secret.ciphertext))
            } else {
                next.keys.insert(key)
                guard let key else { return value }
                wrapper.set("ciphertext", .string(key.encrypt(text, context: location.context)))
            }
            isEncrypted = true
            return .object(wrapper)
        }
        return (
            next,
            isEncrypted ? StoredSecrets.start + JSONValue.object(stored).bytes(indent: 0) + StoredSecrets.end : nil
        )
    }

    /// The revision after this one, and its document in the format of `--define`. Parses only the first line.
    func decrypting(_ document: [UInt8], with keys: [EncryptionKey]) throws(StoreFault) -> (
        secrets: StoredSecrets, document: [UInt8]
    ) {
        var next = StoredSecrets()
        guard StoredSecrets.isEncrypted(document) else { return (next, document) }
        let line = document.prefix { $0 != UInt8(ascii: "\n") }
        let json = Array(line.dropFirst(StoredSecrets.start.count).dropLast())
        guard let stored = (try? RelaxedJSON.parse(json, sizeMax: json.count))?.object, !stored.isEmpty else {
            throw StoreFault(.damaged, "the encrypted definitions are not a JSON object")
        }
        let clear = StoredSecrets.mapSecrets(in: stored) { value, location, definition in
            guard case .string(let ciphertext)? = value.object?["ciphertext"] else {
                next.keys.insert(nil)
                return value
            }
            for key in keys {
                guard let text = key.decrypt(ciphertext, context: location.context) else { continue }
                next.keys.insert(key)
                return .string(text)
            }
            let placeholder = unreadable[location]?.placeholder ?? StoredSecrets.placeholder(in: definition)
            next.unreadable[location] = Unreadable(ciphertext: ciphertext, placeholder: placeholder)
            return .string(placeholder)
        }
        return (
            next,
            JSONValue.object(clear).bytes(indent: 0).dropLast() + [UInt8(ascii: ",")]
                + document.dropFirst(line.count + 1)
        )
    }

    /// Valid as any secret of the definition, and useless: as a URL it never resolves (RFC 6761), and as a password
    /// nobody knows it.
    private static func placeholder(in definition: JSONObject) -> String {
        let format = NotificationDefinition.Format.allCases.first { definition["format"] == .string($0.rawValue) }
        let scheme = (format ?? .json).schemes[0]
        return "\(scheme)://undecryptable-secret-\(String(UInt64.random(in: .min ... .max), radix: 16)).invalid."
    }

    private static func mapSecrets(
        in document: JSONObject, _ transform: (JSONValue, Location, _ definition: JSONObject) -> JSONValue
    ) -> JSONObject {
        var document = document
        for kind in kinds {
            guard var definitions = document[kind.member]?.object else { continue }
            for entry in definitions.members {
                guard var definition = entry.value.object else { continue }
                for member in kind.secrets.keys {
                    guard let value = definition[member] else { continue }
                    definition.set(
                        member, transform(value, Location(kind: kind, name: entry.name, member: member), definition))
                }
                definitions.set(entry.name, .object(definition))
            }
            document.set(kind.member, .object(definitions))
        }
        return document
    }
}
