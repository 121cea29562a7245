// Why a definition is refused, in words for the person who wrote it.

package import FlowLanguage
internal import JSON

/// Why a definition is refused. The whole text is meant for the person who wrote the definition.
package struct DefinitionError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Bounded set: fit for a metric label.
    package enum Reason: String, CaseIterable, Sendable {
        /// The text is not JSON.
        case syntax
        /// A required member is missing.
        case missing
        /// A member has the wrong type, such as a number instead of a text.
        case wrongType
        case badValue
        /// A route or rule that would match more than was probably meant.
        case ambiguous
        /// The name of the definition is invalid.
        case badName
        /// The name is taken by a counter metric.
        case reservedName
        case limitExceeded
        case unknownMember
    }

    package let reason: Reason
    /// The member that is wrong, such as `nodes.leaf1.ports.swp1.ifindex` or `keys[2]`; empty for the definition as a whole.
    package private(set) var place: String
    /// The expected value, or what to do instead.
    package let message: String
    /// The cause, if that is in the keys, the value or the filter of a flow.
    package internal(set) var expressionError: FlowSyntaxError?

    package init(_ reason: Reason, at place: String, _ message: String) {
        self.reason = reason
        self.place = place
        self.message = message
    }

    package var description: String { place.isEmpty ? message : "\(place): \(message)" }

    /// A copy of the error whose place is relative to the enclosing document.
    func inside(_ outer: String) -> DefinitionError {
        var error = self
        error.place = place.isEmpty ? outer : "\(outer): \(place)"
        return error
    }

    static func wrongType(at place: String, expected: String, found: JSONValue) -> DefinitionError {
        DefinitionError(.wrongType, at: place, "expected \(expected), found \(found.kind)")
    }
}

/// The path of a member for messages, such as `leaf1.ports`; long or unusual names are quoted and shortened.
func memberPlace(_ outer: String, _ name: String) -> String {
    let isPlain = !name.isEmpty && name.utf8.count <= 64 && name.utf8.allSatisfy { RelaxedJSON.isNameByte($0) && $0 < 0x80 }
    return (outer.isEmpty ? "" : outer + ".") + (isPlain ? name : shown(name))
}

/// Text from outside, made safe for messages.
func shown(_ text: String) -> String { JSONValue.quotedPrefix(of: text) }

extension String {
    /// The text without white space at both ends, including no-break spaces.
    var trimmed: String {
        let isBlank = { (scalar: Unicode.Scalar) in scalar.properties.isWhitespace }
        guard let first = unicodeScalars.firstIndex(where: { !isBlank($0) }),
            let last = unicodeScalars.lastIndex(where: { !isBlank($0) })
        else { return "" }
        return String(unicodeScalars[first...last])
    }
}
