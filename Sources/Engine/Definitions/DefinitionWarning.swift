// Probable mistakes in a definition that is valid in itself: a key that no packet has, an unknown member.

package import JSON

/// A probable mistake. Some are reasons to refuse a new definition. A definition that was accepted earlier, and comes
/// from a file or a store, stays active in any case, and the operator is warned.
package struct DefinitionWarning: Hashable, Sendable {
    package let error: DefinitionError
    /// Whether a new definition is refused because of it.
    package let isRefusal: Bool
    /// The name that would have to exist for this to be correct: a field of custom flows, or a custom metric.
    package let missing: String?

    package init(_ error: DefinitionError, isRefusal: Bool, missing: String? = nil) {
        self.error = error
        self.isRefusal = isRefusal
        self.missing = missing
    }

    /// Limit per definition: searching for the intended name takes time.
    static let countMax = 32
}

extension [DefinitionWarning] {
    /// The reason for refusing a new definition, if there is one.
    /// - Parameter there: names that have occurred in received data, though no table lists them.
    package func refusal(knowing there: Set<String> = []) -> DefinitionError? {
        first { $0.isRefusal && !($0.missing.map(there.contains) ?? false) }?.error
    }
}

/// Parses a new definition, which is refused for probable mistakes.
private func strictly<Value>(_ read: (inout [DefinitionWarning]) throws(DefinitionError) -> Value)
    throws(DefinitionError) -> Value
{
    var warnings: [DefinitionWarning] = []
    let value = try read(&warnings)
    if let refusal = warnings.refusal() { throw refusal }
    return value
}

extension Definition {
    /// Parses the body of a PUT, and refuses probable mistakes.
    package init(_ kind: DefinitionKind, json: JSONValue) throws(DefinitionError) {
        self = try strictly { warnings throws(DefinitionError) in try Definition(kind, json: json, &warnings) }
    }
}

extension DefinitionValue {
    package init(json: JSONValue) throws(DefinitionError) {
        self = try strictly { warnings throws(DefinitionError) in try Self(json: json, &warnings) }
    }
}
