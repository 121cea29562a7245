// The `/html` forms of routes, which sFlow-RT served up to version 2. They lead to the console page that shows the
// same.

internal import Bytes
internal import HTTPRouter
internal import Transport

enum LegacyPages {
    static var routes: [Route] {
        [
            page("/analyzer/html", "health"), page("/metrics/html", "metrics"), page("/flow/html", "flows"),
            page("/flowkeys/html", "flows"),
            page("/flows/html", "flows") { [("name", $0.values("name").first)] },
            page("/flow/{name}/html", "flows") { [("name", $0.parameter("name"))] },
            page("/activeflows/{agents}/{name}/html", "flows") {
                [
                    ("name", $0.parameter("name")), ("agents", $0.parameter("agents")),
                    ("mode", $0.values("aggMode").first?.lowercased()),
                ]
            },
            page("/agents/html", "agents") { [("agent", $0.values("agent").first)] },
            page("/metric/{agents}/html", "agents") { [("agent", $0.parameter("agents"))] },
            page("/metric/{agents}/{metrics}/html", "metrics", query: metricQuery),
            page("/table/{agents}/{metrics}/html", "metrics", query: metricQuery),
            page("/dump/{agents}/{metrics}/html", "metrics", query: metricQuery),
            page("/threshold/html", "settings"),
            page("/threshold/{name}/html", "incidents") { [("threshold", $0.parameter("name"))] },
            page("/events/html", "incidents") { [("events", "true"), ("threshold", $0.values("thresholdID").first)] },
            page("/topology/html", "topology"), page("/apps/html", "applications"),
            page("/scripts/html", "applications"),
        ]
    }

    private static let parameters = [
        Route.Parameter("agents", "Agents, as for the JSON form.", example: "ALL"),
        Route.Parameter("metrics", "Metrics, as for the JSON form; the first is shown.", example: "ifinoctets"),
        Route.Parameter("name", "Name of the definition.", example: "tcp"),
    ]

    private static func page(
        _ path: String, _ name: String, query: @escaping @Sendable (RouteRequest) -> [(String, String?)] = { _ in [] }
    )
        -> Route
    {
        // Relative, because a proxy may serve Weir below a prefix.
        let target = String(repeating: "../", count: path.count { $0 == "/" } - 1) + "html/\(name).html"
        return Route(
            .get, path, needs: .read, group: "Pages", summary: "Redirect to \(name).html",
            pathParameters: parameters.filter { path.split(separator: "/").contains("{\($0.name)}") }, answer: .redirect
        ) { request in
            let pairs = query(request).compactMap { name, value in value.map { "\(name)=\(PercentCoding.encode($0))" } }
            let location = target + (pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&"))
            return HTTPResponse(status: 302, headers: ["location": location, "cache-control": "no-cache"])
        }
    }

    private static let statistics = ["min", "sum", "avg", "var", "sdev", "med", "q1", "q3", "iqr"]

    /// A metric is written `NAME`, `STATISTIC:NAME`, or in tables `null:NAME` and `sort:NAME:COUNT`.
    @Sendable private static func metricQuery(_ request: RouteRequest) -> [(String, String?)] {
        let parts = request.parameter("metrics").prefix { $0 != "," && $0 != ";" }.split(separator: ":").map(
            String.init)
        let metric = parts.count > 1 ? parts[1] : parts.first
        let statistic = parts.count > 1 && statistics.contains(parts[0]) ? parts[0] : "max"
        return [
            ("metric", metric == "ALL" ? nil : metric), ("statistic", statistic),
            ("agents", request.parameter("agents")),
            ("filter", request.http.query),
        ]
    }
}
