// The metrics of a cluster that a coordinator has even without a leader: coordinators, the store and refused nodes.

internal import ClusterLeadership
internal import ClusterRPC
internal import Queries

extension ClusterRoute {
    private typealias Series = (labels: [(name: String, value: String)], value: Int)

    static func coordinatorText(_ view: ClusterView) -> String {
        let coordinators = view.coordinators
        let store = view.election.store
        let states: [CoordinatorStatus.State] = [.up, .unknown, .gone]
        let identity: [(name: String, value: String)] = [
            ("cluster_id", view.clusterID ?? ""), ("cluster_name", view.clusterName),
        ]
        return [
            gauge("info", "The identity of the cluster, in the labels cluster_id and cluster_name.", [(identity, 1)]),
            gauge(
                "coordinators", "Registered coordinators by state: up, gone, or unknown without a leader.",
                states.map { state in ([("state", state.rawValue)], coordinators.count { $0.state == state }) }),
            gauge(
                "coordinator_up", "1 while a coordinator is up, 0 when it is gone; absent while that is unknown.",
                upSeries(of: coordinators)),
            gauge(
                "store_up", "1 while the leader can use the cluster store; without a leader, the scraped coordinator.",
                store.state == .unknown ? [] : [([], store.state == .available ? 1 : 0)]),
            gauge(
                "refused_nodes", "Nodes that have been refused for more than ten seconds, as those of another cluster.",
                [([], view.refusedPeers.count { $0.isPersistent })]),
        ].joined()
    }

    /// Coordinators can be given the same name, but series must not repeat.
    private static func upSeries(of coordinators: [CoordinatorStatus]) -> [Series] {
        let known = coordinators.filter { $0.state != .unknown }.map { ($0.name, $0.state == .up ? 1 : 0) }
        let byName = Dictionary(known, uniquingKeysWith: max)
        return byName.keys.sorted().map { ([("name", $0)], byName[$0] ?? 0) }
    }

    private static func gauge(_ name: String, _ help: String, _ series: [Series]) -> String {
        guard !series.isEmpty else { return "" }
        let lines = series.map { labels, value in
            let selector = labels.isEmpty ? "" : "{\(PrometheusText.labels(labels))}"
            return "sflow_cluster_\(name)\(selector) \(value)\n"
        }
        return PrometheusText.family("sflow_cluster_\(name)", help: help, type: "gauge") + lines.joined()
    }
}
