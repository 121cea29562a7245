// A route: a path, its handler and its documentation. The server answers from the same list that the API's description
// (/api-docs) is made from, so the description lists exactly what exists.

package import JSON
package import Transport

package struct Route: Sendable {
    package typealias Handler = @Sendable (RouteRequest) async throws -> HTTPResponse
    package typealias State = @Sendable (RouteRequest) -> JSONValue

    package enum Method: String, Sendable { case get = "GET", put = "PUT", post = "POST", delete = "DELETE" }

    package struct Parameter: Sendable {
        package let name: String
        package let help: String
        /// Shown in the documentation.
        package let example: String?
        /// Whether a request without this query parameter is refused.
        package let isRequired: Bool
        package let isRepeatable: Bool
        /// Whether an empty value counts as missing. False for a selector, which would then select everything.
        package var allowsEmpty: Bool

        /// Stands for the whole label selector. A route with `{agents}` in its path has it implicitly.
        package static let label = Parameter(
            "label.site",
            "Only switches and ports with this value; likewise for any other label. May be repeated, and `*` matches any text.")

        package init(
            _ name: String, _ help: String, example: String? = nil, isRequired: Bool = false, isRepeatable: Bool = false,
            allowsEmpty: Bool = true
        ) {
            self.isRequired = isRequired
            self.isRepeatable = isRepeatable
            self.allowsEmpty = allowsEmpty
            self.name = name
            self.help = help
            self.example = example
        }

        package var refusingEmpty: Parameter {
            var parameter = self
            parameter.allowsEmpty = false
            return parameter
        }
    }

    /// The kind of answer a route gives.
    package enum Answer: Sendable {
        /// JSON with this schema, an OpenAPI schema object as text.
        case json(schema: String)
        case text(example: String)
        case html
        /// A file of any type.
        case file
        case redirect
        /// Status 204: done, without a body.
        case nothing
    }

    package let method: Method
    /// Segments separated by `/`; `{name}` stands for one segment, `{name*}` at the end for one or more, which stay encoded.
    package let path: String
    package let permission: Permission
    /// Group in the documentation.
    package let group: String
    package let summary: String
    package let details: String
    package let pathParameters: [Parameter]
    package let queryParameters: [Parameter]
    /// Whether other query parameters are filters on metrics.
    package let takesFilters: Bool
    /// Schema of the JSON that the request brings, an OpenAPI schema object as text; nil when it brings nothing.
    package let requestSchema: String?
    package let answer: Answer
    /// Statuses other than the answer's, with their meanings.
    package let problems: [Int: String]
    /// For the audit log: the current value of what the request changes, without secrets; null if it does not exist.
    package let state: State?
    package var handler: Handler

    package var takesLabels: Bool { queryParameters.contains { $0.name == Parameter.label.name } }

    /// Whether a browser shows the response as a page, or is led to one.
    package var isPage: Bool {
        switch answer {
        case .html, .redirect: true
        case .json, .text, .file, .nothing: false
        }
    }

    /// Whether the server reads the query. The query of a web page belongs to the page's own script.
    var readsQuery: Bool {
        switch answer {
        case .html, .redirect: false
        case .file: !queryParameters.isEmpty
        case .json, .text, .nothing: true
        }
    }

    package init(
        _ method: Method = .get, _ path: String, needs permission: Permission, group: String, summary: String, details: String = "",
        pathParameters: [Parameter] = [], queryParameters: [Parameter] = [], takesFilters: Bool = false,
        requestSchema: String? = nil, answer: Answer, problems: [Int: String] = [:], state: State? = nil, handler: @escaping Handler
    ) {
        self.method = method
        self.path = path
        self.permission = permission
        self.state = state
        self.group = group
        self.summary = summary
        self.details = details
        self.pathParameters = pathParameters
        self.queryParameters = queryParameters + (pathParameters.contains { $0.name == "agents" } ? [.label] : [])
        self.takesFilters = takesFilters
        self.requestSchema = requestSchema
        self.answer = answer
        self.problems = problems
        self.handler = handler
    }
}
