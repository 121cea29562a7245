// Finds and replaces the keys of a definition. Only the compiler can tell them from values and the names of labels.

/// One use of a key.
package struct KeyMention: Sendable {
    enum Role { case key, subject, argument }

    package let name: String
    let part: FlowSyntaxError.Part
    /// Unit: bytes from the start of the attribute.
    let position: Int
    let role: Role

    /// Whether flows are grouped by it.
    var isKey: Bool { role == .key }
}

extension FlowDefinition {
    /// Empty if it is invalid.
    package var mentions: [KeyMention] { (try? Compiler.compile(self, seed: 0))?.mentions ?? [] }

    /// An attribute that is invalid remains as it is.
    /// - Parameter replacement: a key or a function; nil retains the key.
    package func replacingKeys(_ replacement: (KeyMention) -> String?) -> FlowDefinition {
        func replaced(_ text: String, as part: FlowSyntaxError.Part, in alone: FlowDefinition) -> String {
            var bytes = Array(text.utf8)
            for mention in alone.mentions.filter({ $0.part == part }).sorted(by: { $0.position > $1.position }) {
                guard bytes[mention.position...].starts(with: mention.name.utf8) else { continue }
                guard let new = replacement(mention) else { continue }
                let needsBrackets = mention.role == .argument && new.utf8.contains(UInt8(ascii: ":"))
                let range = mention.position..<mention.position + mention.name.utf8.count
                bytes.replaceSubrange(range, with: (needsBrackets ? "[\(new)]" : new).utf8)
            }
            return String(decoding: bytes, as: UTF8.self)
        }
        var result = self
        result.keys = keys.map { replaced($0, as: .keys, in: FlowDefinition(keys: [$0], value: "frames")) }
        result.value = replaced(value, as: .value, in: FlowDefinition(value: value))
        result.values = values.map { replaced($0, as: .value, in: FlowDefinition(value: $0)) }
        result.filter = filter.map { replaced($0, as: .filter, in: FlowDefinition(value: "frames", filter: $0)) }
        return result
    }
}
