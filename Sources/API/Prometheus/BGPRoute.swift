// Metrics of BGP for Prometheus. In a cluster each coordinator has sessions of its own, and answers for those.

internal import BGP
package import BGPSpeaker
package import HTTPRouter
internal import Queries

package enum BGPRoute {
    /// - Parameter speaker: nil when BGP is off.
    package static func route(_ speaker: Speaker?) -> Route {
        Route(
            .get, "/prometheus/bgp/txt", needs: .read, group: "Prometheus",
            summary: "BGP session, route and rule metrics",
            details: """
                The session state of `/bgp/neighbor/json`, as `sflow_bgp_neighbor_…` with the label `neighbor`. \
                In a cluster each coordinator has its own sessions: scrape all of them. Empty when BGP is disabled.
                """,
            answer: .text(example: #"sflow_bgp_neighbor_up{neighbor="edge1"} 1"#)
        ) { _ in
            guard let speaker else { return .text("") }
            var text = BGPText()
            text.add("routes", "Routes that are announced.", await speaker.offerCount(flowSpec: false))
            text.add("rules", "FlowSpec rules that are announced.", await speaker.offerCount(flowSpec: true))
            text.add(await speaker.statuses)
            return .text(text.text)
        }
    }
}

private struct BGPText {
    typealias Named = (name: String, status: NeighborStatus)

    private(set) var text = ""

    mutating func add(_ name: String, _ help: String, _ value: Int) {
        text += PrometheusText.family("sflow_bgp_\(name)", help: help, type: "gauge") + "sflow_bgp_\(name) \(value)\n"
    }

    mutating func add(_ neighbors: [Named]) {
        guard !neighbors.isEmpty else { return }
        add("up", "1 while the session is established.", of: neighbors) { $0.isUp ? 1 : 0 }
        add("state_seconds", "Time since the session last went up or down, seconds.", of: neighbors) { $0.seconds }
        add("sessions_total", "Sessions established.", "counter", of: neighbors) { Double($0.sessionCount) }
        add("routes_sent", "Routes advertised to the neighbor.", of: neighbors) { Double($0.advertisedRoutes) }
        add("rules_sent", "FlowSpec rules advertised to the neighbor.", of: neighbors) { Double($0.advertisedRules) }
        add(
            "refused",
            """
            Routes and rules not advertised: over the neighbor's limits, of a family that was not negotiated, or held \
            back.
            """,
            of: neighbors
        ) {
            Double($0.refusedCount)
        }
        add("received_total", "Prefixes and rules received in this session.", "counter", of: neighbors) {
            Double($0.announcedCount)
        }
        add(
            "withdrawn_total", "Prefixes and rules withdrawn by the neighbor in this session.", "counter", of: neighbors
        ) {
            Double($0.withdrawnCount)
        }
        addTables(of: neighbors)
    }

    private mutating func addTables(of neighbors: [Named]) {
        let neighbors = neighbors.filter { $0.status.table != nil }
        guard !neighbors.isEmpty else { return }
        add("prefixes", "Prefixes in the Adj-RIB-In.", of: neighbors) { Double($0.table?.count ?? 0) }
        add("prefixes_refused_total", "Prefixes rejected because the Adj-RIB-In was full.", "counter", of: neighbors) {
            Double($0.table?.refusedCount ?? 0)
        }
    }

    private mutating func add(
        _ name: String, _ help: String, _ type: String = "gauge", of neighbors: [Named],
        _ value: (NeighborStatus) -> Double
    ) {
        text += PrometheusText.family("sflow_bgp_neighbor_\(name)", help: help, type: type)
        for neighbor in neighbors {
            text +=
                """
                sflow_bgp_neighbor_\(name){\(PrometheusText.labels([("neighbor", neighbor.name)]))} \
                \(value(neighbor.status))\n
                """
        }
    }
}
