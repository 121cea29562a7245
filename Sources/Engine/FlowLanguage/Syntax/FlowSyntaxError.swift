// Errors in definitions, with an explanation for their authors.

/// A probable mistake: something that does not exist, or a comparison that can never be true. The definition is valid
/// nevertheless.
package struct FlowWarning: Hashable, Sendable {
    package let error: FlowSyntaxError
    /// The name of a key that is in no table; it may be a field of custom flows.
    package var unknownKey: String?
}

/// The first error in a flow definition.
package struct FlowSyntaxError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The attribute with the error.
    package enum Part: String, Sendable, CaseIterable {
        case keys, value, values, filter, fs, aggMode
    }

    package let part: Part
    /// Position in characters, from 0. For `keys` and `values` given as arrays: in their elements joined with commas.
    package let position: Int
    /// What is expected at the position.
    package let expected: String
    /// Replaces "expected …" in the message where naming the problem is clearer.
    package var problem: String?

    package init(part: Part, position: Int, expected: String) {
        self.part = part
        self.position = position
        self.expected = expected
    }

    /// The error without its position.
    package var message: String { problem ?? "expected \(expected)" }

    /// For the user: "filter, character 12: expected a value".
    package var description: String { "\(part.rawValue), character \(position): \(message)" }
}
