// The ingest nodes of a cluster: those that receive, and those that are missing.
//
// Weir cannot tell which agents send to which node. So a node that stops receiving is missing until it is back, another
// one has replaced it, or all switches have been heard without it.

internal import AgentCoverage
internal import Bytes

struct IngestNodes: Sendable {
    private enum Departure {
        /// The node has left the cluster, as in a scale-down, or has not yet registered with a new leader.
        case deregistered
        /// The node is still registered, but does not receive.
        case failed
    }

    private struct MissingNode {
        let since: Int64
        let departure: Departure
        /// The number of ingest nodes before it went missing. When as many receive again, it has been replaced.
        let formerCount: Int
    }

    private var receiving: Set<String> = []
    private var missing: [String: MissingNode] = [:]

    var isAnyReceiving: Bool { !receiving.isEmpty }
    var isAnyMissing: Bool { !missing.isEmpty }
    /// When the last of the missing nodes was lost; nil if none is missing.
    var latestLoss: Int64? { missing.values.map(\.since).max() }
    /// The nodes that receive or are missing, in order.
    var expectedNames: [String] { receiving.union(missing.keys).ordered() }

    /// Counts the nodes of the previous leader as missing until they receive.
    mutating func expect(_ names: [String], at now: Int64) {
        for name in names where !receiving.contains(name) {
            missing[name] = MissingNode(since: now, departure: .deregistered, formerCount: names.count)
        }
    }

    /// - Parameter registered: nil in a single server, which misses no node even if its data are those of a cluster.
    mutating func update(_ registered: [CollectorStatus.IngestNode]?, _ liveness: Liveness, at now: Int64) {
        guard let registered else {
            missing = [:]
            return
        }
        let current: Set<String> = Set(registered.filter(\.isReceiving).map(\.name))
        let formerCount: Int = receiving.union(missing.keys).count
        for name in receiving.subtracting(current) {
            let isRegistered: Bool = registered.contains { $0.name == name }
            let departure: Departure = isRegistered ? .failed : .deregistered
            missing[name] = MissingNode(since: now, departure: departure, formerCount: formerCount)
        }
        receiving = current
        missing = missing.filter { isStillMissing($0.key, $0.value, liveness, at: now) }
    }

    private func isStillMissing(_ name: String, _ node: MissingNode, _ liveness: Liveness, at now: Int64) -> Bool {
        let isBack: Bool = receiving.contains(name)
        let isReplaced: Bool = receiving.count >= node.formerCount
        if isBack || isReplaced { return false }
        if receiving.isEmpty { return true }
        // The clock may have been set back.
        return liveness.unheardCount(since: min(node.since, now)) > 0
    }

    /// Notes an outage if no node receives, or if missing nodes cost datagrams.
    /// - Parameter previous: the status of the previous poll.
    func noteOutage(in outages: inout OutageLog, _ liveness: Liveness, previous: CollectorStatus, at now: Int64) {
        let hasFailure: Bool = missing.values.contains { $0.departure == .failed }
        guard isAnyReceiving else {
            // A new leader has no ingest nodes until they have found it, but they receive meanwhile.
            let hadRegisteredNodes: Bool = !(previous.ingestNodes ?? []).isEmpty
            let hasLostData: Bool = hasFailure || hadRegisteredNodes
            outages.note(.noIngestNode(missing: missing.keys.ordered(), hasLostData: hasLostData), at: now)
            return
        }
        guard let since = missing.values.map(\.since).min() else { return }
        // A scale-down is an outage only if switches keep sending to the nodes that have left.
        guard hasFailure || liveness.unheardCount(since: since, overdueAt: now) > 0 else { return }
        let cause: OutageCause = .missingIngestNodes(
            missing.keys.ordered(), hasFailure: hasFailure, unheardCount: liveness.unheardCount(since: since))
        outages.note(cause, since: since, at: now)
    }
}
