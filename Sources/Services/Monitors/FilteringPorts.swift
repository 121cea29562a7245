// Finds the ports whose input discards are intended. Counters have no reasons, but samples and drop notifications do.

internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import Queries
internal import QueryDistribution
internal import ShardEngine

struct FilteringPorts {
    let history: HistoryCoordinator
    let report: FabricReport

    private static let policyReasons: Set<Substring> = ["acl", "bgp_flowspec"]
    /// A full queue counts at the output port.
    private static let queueReasons: Set<Substring> = ["no_buffer_space", "red"]
    /// The share of a port's dropped packets that must have such a reason.
    private static let shareMin = 0.9
    /// A few denied packets must not excuse a flood of discards. But the counter may cover only a part of the window.
    private static let reportedShareMin = 0.1
    /// Unit: nanoseconds.
    private static let window: Int64 = 60_000_000_000

    func read() async throws -> Set<SwitchPort> {
        let counted = report.inputDiscards
        let agents = Set(Set(counted.keys.map(\.agent)).ordered().prefix(QueryLimits.agentsMax))
        guard !agents.isEmpty else { return [] }
        var drops: [SwitchPort: (denied: Double, all: Double)] = [:]
        for isNotification in [true, false] {
            let definition = FlowDefinition(
                keys: ["inputifindex", "reason"], value: "frames", filter: nil, dropped: isNotification)
            var query = HistoryFlowsQuery(
                definition, agents: .listed(addresses: agents, names: []),
                interval: max(0, report.time - FilteringPorts.window)..<report.time + 1)
            query.mode = .ports
            query.count = HistoryFlowsQuery.countMax
            for flow in try await history.flows(query).flows {
                let fields = flow.key.split(separator: ",")
                guard fields.count == 2, let ifIndex = UInt32(fields[0]), let agent = flow.place?.agent else {
                    continue
                }
                guard !FilteringPorts.queueReasons.contains(fields[1]) else { continue }
                let port = SwitchPort(agent, ifIndex)
                drops[port, default: (0, 0)].all += flow.total
                if FilteringPorts.policyReasons.contains(fields[1]) { drops[port]?.denied += flow.total }
            }
        }
        let seconds = Double(FilteringPorts.window) / 1e9
        let filtering = drops.filter { port, drops in
            let explainsCounter = drops.denied >= FilteringPorts.reportedShareMin * seconds * counted[port, default: 0]
            return explainsCounter && drops.denied >= FilteringPorts.shareMin * drops.all
        }
        return Set(filtering.keys)
    }
}
