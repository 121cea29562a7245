// Finds and replaces the keys of a definition. Only the compiler can tell them from values and the names of labels.

/// One use of a key.
package struct KeyMention: Sendable {
    enum Role { case key, subject, argument }

    package let name: String
    let part: FlowSyntaxError.Part
    /// Unit: bytes from the start of the attribute.
    let position: Int
    let role: Role
}

extension FlowDefinition {
    /// Empty if it is invalid.
    package var mentions: [KeyMention] { (try? Compiler.compile(self, seed: 0))?.mentions ?? [] }

    /// A filter that is invalid remains as it is.
    /// - Parameter replacement: a key or a function; nil retains the key.
    static func replacingKeys(inFilter filter: String, _ replacement: (KeyMention) -> String?) -> String {
        let mentions: [KeyMention] = FlowDefinition(value: "frames", filter: filter).mentions
        var bytes: [UInt8] = Array(filter.utf8)
        for mention in mentions.filter({ $0.part == .filter }).sorted(by: { $0.position > $1.position }) {
            guard bytes[mention.position...].starts(with: mention.name.utf8) else { continue }
            guard let new = replacement(mention) else { continue }
            let needsBrackets = mention.role == .argument && new.utf8.contains(UInt8(ascii: ":"))
            let range = mention.position..<mention.position + mention.name.utf8.count
            bytes.replaceSubrange(range, with: (needsBrackets ? "[\(new)]" : new).utf8)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
