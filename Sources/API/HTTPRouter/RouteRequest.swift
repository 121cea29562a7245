// A request as a handler sees it: path and query decoded.

internal import Bytes
internal import Labels
package import QueryScope
internal import ResponseCodes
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
        let pairs = try RouteRequest.parse(http.query ?? "")
        query = pairs.filter { LabelSelector.labelName(in: $0.name) == nil }
        // `**` is any value or none, which is no condition. Dashboards need a single value for that.
        let unrestricted = Set(pairs.filter { $0.value == "**" }.map(\.name))
        labelParameters = pairs.filter { LabelSelector.labelName(in: $0.name) != nil && !unrestricted.contains($0.name) }
    }

    /// The decoded value of a path parameter of this route.
    package func parameter(_ name: String) -> String { parameters[name] ?? "" }

    /// All values of a query parameter.
    package func values(_ name: String) -> [String] { query.filter { $0.name == name }.map(\.value) }

    /// Unlike other unknown parameters, a selector is refused: the response would pass for that of the selection.
    func refuseLabels(unlessTakenBy route: Route) throws(HTTPProblem) {
        // Pages and scripts read their query themselves.
        guard let first = labelParameters.first, !route.takesLabels, route.readsQuery, !route.takesFilters else { return }
        throw .invalidParameter(first.name, "\(first.name): this endpoint cannot select by labels")
    }

    /// Reports query parameters that the route does not have. They are ignored, not refused, because published monitors send
    /// some; the warning makes a misspelt one noticeable.
    func warnAboutUnknownParameters(of route: Route) {
        guard route.readsQuery, !route.takesFilters else { return }
        let known = route.queryParameters.map(\.name).filter { $0 != Route.Parameter.label.name }
        for (name, _) in query where !known.contains(name) {
            let hint =
                slip(of: name, among: known).map { didYouMean([$0]) }
                ?? (known.isEmpty ? "; this endpoint takes no parameters" : "; valid parameters: \(known.joined(separator: ", "))")
            warnings.add(.unknownParameter, "unknown parameter '\(name)' is ignored\(hint)", ["parameter": name])
        }
    }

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
