// The parts of the OpenAPI document that describe the codes of errors and warnings.

internal import JSON
internal import ResponseCodes

enum CodeSchemas {
    static let errorHeaders: String = ##"{"Weir-Error":{"$ref":"#/components/headers/Weir-Error"}}"##
    static let warningHeaders: String = ##"{"Weir-Warning":{"$ref":"#/components/headers/Weir-Warning"}}"##

    static let headers: String = """
        {"Weir-Error":{"description":"A JSON object with a `code` from ErrorCode, and its parameters.",\
        "schema":{"type":"string"}},\
        "Weir-Warning":{"description":"For each `Warning` header, a JSON object with a `code` from WarningCode, and \
        its parameters.","schema":{"type":"string"}}}
        """

    /// The codes of a catalogue. `x-parameters` has the names of the parameters of each.
    static func schema<Code: ResponseCode>(of _: Code.Type) -> JSONValue {
        var parameters = JSONObject()
        for code in Code.allCases { parameters.set(code.rawValue, .array(code.parameterNames.map(JSONValue.string))) }
        var schema = JSONObject()
        schema.set("type", .string("string"))
        schema.set("enum", .array(Code.allCases.map { .string($0.rawValue) }))
        schema.set("x-parameters", .object(parameters))
        return .object(schema)
    }
}
