// The route /api-docs: the description of the API (OpenAPI 3.1), generated from the routes themselves.

internal import APISupport
package import HTTPRouter
internal import JSON
internal import NIOCore
internal import ResponseCodes

package enum OpenAPIDocument {
    /// The route that describes `routes` and itself.
    package static func route(describing routes: [Route], version: String) -> Route {
        let route = { (handler: @escaping Route.Handler) in
            Route(
                .get, "/api-docs", needs: .read, group: "Server", summary: "Get this OpenAPI document", details: "OpenAPI 3.1.",
                answer: .json(schema: #"{"type":"object"}"#), handler: handler)
        }
        let unanswered = route { _ in throw HTTPProblem(500, "BUG: the description describes itself") }
        let document = StaticDocument(
            contentType: "application/json", ByteBuffer(string: text(routes + [unanswered], version: version)))
        return route { request in
            return document.response(to: request.http)
        }
    }

    static func text(_ routes: [Route], version: String) -> String {
        var json = JSONWriter(indent: 1)
        json.object { json in
            json.member("openapi", "3.1.0")
            json.member("info") { json in
                json.object { json in
                    json.member("title", "Weir")
                    json.member("version", version)
                    json.member("description", "Real-time network metrics and flows from sFlow.")
                }
            }
            // A relative URL is valid behind a proxy with any prefix.
            json.member("servers") { $0.array { $0.element { $0.object { $0.member("url", ".") } } } }
            // The empty alternative stands for the server's own Unix user, and for anonymous access.
            json.member("security") { $0.raw(#"[{"basic":[]},{"bearer":[]},{}]"#) }
            json.member("paths") { json in
                json.object { json in
                    let paths = Dictionary(grouping: routes, by: \.path)
                    for (path, operations) in paths.sorted(by: { $0.key < $1.key }) {
                        // OpenAPI knows no parameter for several segments.
                        json.member(path.replacing("*}", with: "}")) { json in
                            json.object { json in
                                for route in operations {
                                    json.member(route.method.rawValue.lowercased()) { write(route, &$0) }
                                }
                            }
                        }
                    }
                }
            }
            json.member("components") { writeComponents(&$0) }
        }
        json.finish()
        return String(decoding: json.take(), as: UTF8.self)
    }

    private static func write(_ route: Route, _ json: inout JSONWriter) {
        json.object { json in
            json.member("tags") { $0.array { $0.element { $0.string(route.group) } } }
            json.member("operationId", route.operationID)
            json.member("summary", route.summary)
            if !route.details.isEmpty { json.member("description", route.details) }
            json.member("x-role", route.permission.role?.rawValue ?? "none")
            if let condition = route.permission.protectCondition { json.member("x-role-protect-if", condition) }
            if route.permission.role == nil { json.member("security") { $0.raw("[]") } }
            if !(route.pathParameters.isEmpty && route.queryParameters.isEmpty && !route.takesFilters) {
                json.member("parameters") { json in
                    json.array { json in
                        for parameter in route.pathParameters { json.element { write(parameter, in: "path", &$0) } }
                        for parameter in route.queryParameters { json.element { write(parameter, in: "query", &$0) } }
                        // The names of parameters must be unique.
                        if route.takesFilters, !route.queryParameters.contains(where: { $0.name == "filter" }) {
                            json.element { $0.object { $0.member("$ref", "#/components/parameters/filter") } }
                        }
                    }
                }
            }
            if let schema = route.requestSchema {
                json.member("requestBody") { json in
                    json.object { json in
                        json.member("required", true)
                        let type = schema == APISchemas.file ? "application/octet-stream" : "application/json"
                        json.member("content") { content([type], schema: schema, &$0) }
                    }
                }
            }
            json.member("responses") { json in
                json.object { json in
                    writeAnswer(of: route, &json)
                    for (status, meaning) in problems(of: route).sorted(by: { $0.key < $1.key }) {
                        json.member(String(status)) { json in
                            json.object { json in
                                json.member("description", meaning)
                                json.member("headers") { $0.raw(CodeSchemas.errorHeaders) }
                                json.member("content") { content(["application/json"], schema: problemReference, &$0) }
                            }
                        }
                    }
                }
            }
        }
    }

    private static func problems(of route: Route) -> [Int: String] {
        guard let role = route.permission.role else { return route.problems }
        let denials = [401: "missing or invalid credentials", 403: "the caller lacks the role \(role.rawValue)"]
        return route.problems.merging(denials) { "\($1), or \($0)" }
    }

    private static func write(_ parameter: Route.Parameter, in place: String, _ json: inout JSONWriter) {
        json.object { json in
            json.member("name", parameter.name)
            json.member("in", place)
            json.member("required", place == "path" || parameter.isRequired)
            json.member("description", parameter.help)
            json.member("schema") { $0.object { $0.member("type", "string") } }
            if let example = parameter.example { json.member("example", example) }
        }
    }

    private static func writeAnswer(of route: Route, _ json: inout JSONWriter) {
        let (status, types, schema): (String, [String], String) =
            switch route.answer {
            case .json(let schema): ("200", ["application/json"], schema)
            case .text: ("200", [route.path.hasSuffix("/csv") ? "text/csv" : "text/plain"], #"{"type":"string"}"#)
            case .html: ("200", ["text/html"], #"{"type":"string"}"#)
            // The range covers the actual type, but generators return bytes only for the first.
            case .file: ("200", ["application/octet-stream", "*/*"], APISchemas.file)
            case .redirect: ("302", [], "")
            case .nothing: ("204", [], "")
            }
        json.member(status) { json in
            json.object { json in
                json.member("description", route.answer.meaning)
                json.member("headers") { $0.raw(CodeSchemas.warningHeaders) }
                if !types.isEmpty { json.member("content") { content(types, schema: schema, &$0) } }
            }
        }
    }

    private static func content(_ types: [String], schema: String, _ json: inout JSONWriter) {
        let schema = APISchemas.completed(schema)
        json.object { json in
            for type in types { json.member(type) { json in json.object { json in json.member("schema") { $0.raw(schema) } } } }
        }
    }

    private static let problemReference = ##"{"$ref":"#/components/schemas/Problem"}"##

    private static func writeComponents(_ json: inout JSONWriter) {
        json.object { json in
            json.member("parameters") { json in
                json.object { json in
                    json.member("filter") { json in
                        json.raw(
                            """
                            {"name":"filter","in":"query","required":false,"style":"form","explode":true,\
                            "description":"Filters on metrics of the same data source, as metric=pattern. * matches any \
                            characters. Patterns for one metric are ORed; different metrics are ANDed.",\
                            "schema":{"type":"object","additionalProperties":{"type":"string"}},\
                            "example":{"iftype":"ethernetCsmacd"}}
                            """)
                    }
                }
            }
            json.member("headers") { $0.raw(CodeSchemas.headers) }
            json.member("securitySchemes") { json in
                json.raw(#"{"basic":{"type":"http","scheme":"basic"},"bearer":{"type":"http","scheme":"bearer"}}"#)
            }
            json.member("schemas") { json in
                json.object { json in
                    json.member("ErrorCode") { $0.value(CodeSchemas.schema(of: ErrorCode.self)) }
                    json.member("WarningCode") { $0.value(CodeSchemas.schema(of: WarningCode.self)) }
                    json.member("Problem") { json in
                        json.raw(
                            """
                            {"type":"object","properties":{"error":{"type":"object","properties":{\
                            "status":{"type":"integer"},"message":{"type":"string"}}}}}
                            """)
                    }
                }
            }
        }
    }
}

extension Route.Answer {
    fileprivate var meaning: String {
        switch self {
        case .json, .text, .html, .file: "success"
        case .redirect: "elsewhere"
        case .nothing: "done"
        }
    }
}
