// A request as a handler sees it: path and query decoded.

internal import Bytes
internal import Labels
package import QueryScope
package import Transport

package struct RouteRequest: Sendable {
    package var http: HTTPRequest
    package let caller: Caller
    /// Values of the route's `{parameters}`.
    private let parameters: [String: String]
    /// The query's `name=value` pairs in order, except those of the label selector.
    package var query: [(name: String, value: String)]
    /// Those of the form `label.site=ams1`.
    package let labelParameters: [(name: String, value: String)]
    /// Notes for the client that accompany the answer.
    package let warnings: ResponseWarnings
    package let auditedParts: AuditedParts
    /// What the results of its queries lack.
    package let completeness = Completeness()

    init(_ http: HTTPRequest, caller: Caller, parameters: [String: String], warnings: ResponseWarnings) throws {
        self.http = http
        self.caller = caller
        self.parameters = parameters
        self.warnings = warnings
        auditedParts = AuditedParts(of: caller)
        // jQuery adds `_` to bypass caches.
        let pairs = try RouteRequest.parse(http.query ?? "").filter { $0.name != "_" }
        query = pairs.filter { LabelSelector.labelName(in: $0.name) == nil }
        // `**` is any value or none, which is no condition. Dashboards need a single value for that.
        let unrestricted = Set(pairs.filter { $0.value == "**" }.map(\.name))
        labelParameters = pairs.filter { LabelSelector.labelName(in: $0.name) != nil && !unrestricted.contains($0.name) }
    }

    /// The decoded value of a path parameter of this route.
    package func parameter(_ name: String) -> String { parameters[name] ?? "" }

    /// All values of a query parameter.
    package func values(_ name: String) -> [String] { query.filter { $0.name == name }.map(\.value) }

    private static func parse(_ text: String) throws -> [(name: String, value: String)] {
        try text.unicodeScalars.split(separator: "&").map { pair in
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(Substring.init)
            guard let name = PercentCoding.decode(parts[0], plusIsSpace: true),
                let value = PercentCoding.decode(parts.count > 1 ? parts[1] : "", plusIsSpace: true)
            else { throw HTTPProblem.badRequest("invalid percent-encoding in query parameter '\(String(pair))': encode % as %25") }
            return (name, value)
        }
    }
}
