// The machine-readable form of an error or a warning: a stable code, and the values that its text mentions.

internal import Bytes
package import JSON

/// A catalogue of codes.
package protocol ResponseCode: RawRepresentable<String>, CaseIterable, Sendable {
    /// The parameters that may accompany the code.
    var parameterNames: [String] { get }
}

/// A text or a number.
package protocol CodeParameter {
    var parameterJSON: JSONValue { get }
}

extension String: CodeParameter {
    package var parameterJSON: JSONValue { .string(self) }
}

extension Int: CodeParameter {
    package var parameterJSON: JSONValue { .number(Double(self)) }
}

extension Double: CodeParameter {
    package var parameterJSON: JSONValue { .number(self) }
}

/// A parameter whose value is nil is omitted.
package typealias CodeParameters = KeyValuePairs<String, (any CodeParameter)?>

extension ResponseCode {
    /// Such as `{"code":"unknown_parameter","parameter":"agents"}`.
    package func json(with parameters: CodeParameters) -> JSONObject {
        var object = JSONObject()
        object.set("code", .string(rawValue))
        for (name, value) in parameters {
            assertInvariant(parameterNames.contains(name), "the code \(rawValue) has no parameter \(name)")
            if let value { object.set(name, value.parameterJSON) }
        }
        return object
    }
}
