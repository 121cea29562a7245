// Addresses of sFlow-RT's two browsing applications, as people have them in bookmarks and dashboards: they lead to the
// pages Flows and Metrics with the same question, where the application itself is not installed.

enum LegacyRedirects {
    /// Where the page of an application leads, relative to `/app/APPLICATION/html/`; nil when it has no counterpart.
    /// - Parameter query: as it stands in the address. Its values stay encoded as they are.
    static func target(of application: String, query: String?) -> String? {
        let pairs = (query ?? "").split(separator: "&").map { pair in
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            return (String(parts[0]), parts.count > 1 ? String(parts[1]) : "")
        }
        let given = Dictionary(pairs, uniquingKeysWith: { first, _ in first })
        switch application {
        case "browse-flows":
            let units = ["bps": "bits", "Bps": "bytes", "fps": "frames"]
            return address(
                "flows.html",
                [
                    ("keys", given["keys"]), ("unit", given["value"].map { units[$0] ?? $0 }),
                    ("filter", given["filter"]),
                ])
        case "browse-metrics":
            // One data source is asked for by its name before the metric's.
            let source = given["datasource"].flatMap { $0 == "ALL" ? nil : "\($0)." } ?? ""
            let statistic = given["aggregation"].flatMap { $0 == "any" ? nil : $0 }
            return address(
                "metrics.html",
                [("metric", given["metric"].map { source + $0 }), ("statistic", statistic), ("agents", given["agent"])])
        default: return nil
        }
    }

    private static func address(_ page: String, _ query: [(String, String?)]) -> String {
        let text = query.compactMap { name, value in value.flatMap { $0.isEmpty ? nil : "\(name)=\($0)" } }.joined(
            separator: "&")
        return "../../../html/\(page)" + (text.isEmpty ? "" : "?\(text)")
    }
}
