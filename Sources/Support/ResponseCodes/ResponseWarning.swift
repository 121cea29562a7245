// A warning as a value, so that no client has to recognize it by its text.

package import JSON

/// What a client should know about a response that has succeeded.
package struct ResponseWarning: Equatable, Sendable {
    package let code: WarningCode
    /// The message for people.
    package var text: String
    /// The code and its parameters, for programs.
    package let json: JSONObject

    package init(_ code: WarningCode, _ text: String, _ parameters: CodeParameters = [:]) {
        self.code = code
        self.text = text
        json = code.json(with: parameters)
    }
}

extension [ResponseWarning] {
    /// The member `warnings` of a response's body.
    package var textsJSON: JSONValue { .array(map { .string($0.text) }) }

    /// The member `warningCodes` beside it; nil without warnings.
    package var codesJSON: JSONValue? { isEmpty ? nil : .array(map { .object($0.json) }) }
}
