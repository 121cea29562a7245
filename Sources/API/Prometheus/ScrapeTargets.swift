// Service discovery for Prometheus (`http_sd_configs`): divides the scrape of a large data centre into parts.

internal import APISupport
package import HTTPRouter
internal import JSON
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
package import TrafficQueries
internal import Transport

package enum ScrapeTargets {
    /// Number of data sources that a scrape should have at most. Nine metrics of so many are some 8 MB.
    private static let sourcesMax = 50_000

    package static func route(_ traffic: TrafficService, indent: Int) -> Route {
        Route(
            .get, "/prometheus/sd", needs: .read, group: "Prometheus",
            summary: "Get targets for Prometheus HTTP service discovery",
            details:
                """
                Returns one target or, from \(sourcesMax) data sources upward, several targets that each cover a \
                partition of the \
                agents. All use the address of this request and differ in their `instance` label. The number of \
                partitions is a power of \
                two and rarely changes, and an agent always stays in the same partition.
                """,
            answer: .json(schema: #"{"type":"array","items":{"type":"object"}}"#)
        ) { request in
            let agents = try await traffic.queries(for: request).gather(AgentQuery(agents: .all), at: traffic.now)
            let sources = agents.reduce(0) { $0 + max($1.flow.dataSources, $1.counter.dataSources) }
            let address = request.http.headers["host"] ?? "localhost"
            return .json(indent: indent) { json in
                json.array { json in
                    for part in parts(of: sources) {
                        json.element { json in
                            json.object { json in
                                json.member("targets") { $0.array { $0.element { $0.string(address) } } }
                                json.member("labels") { $0.object { labels(part, address, &$0) } }
                            }
                        }
                    }
                }
            }
        }
    }

    static func parts(of sources: Int) -> [AgentPart] {
        var count = 1
        while count * sourcesMax < sources, count < AgentPart.countMax { count *= 2 }
        return (1...count).compactMap { AgentPart($0, of: count) }
    }

    private static func labels(_ part: AgentPart, _ address: String, _ json: inout JSONWriter) {
        guard part.count > 1 else { return }
        json.member("__param_part", "\(part.number)/\(part.count)")
        json.member("instance", "\(address) \(part.number)/\(part.count)")
    }
}
