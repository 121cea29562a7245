// What samples and drop notifications add to the discard counters: why and when the packets were dropped.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import QueryDistribution
internal import QueryScope

struct ReportedDrops {
    let history: HistoryCoordinator
    let report: FabricReport

    private static let policyReasons: Set<String> = ["acl", "bgp_flowspec", "comm_admin_prohibited"]
    /// A port has accepted the frames whose packets are dropped for these. Control frames cause the other reasons of
    /// layer 3 too, such as `non_routable_packet`, `sip_is_unspecified` and `unknown_l3`.
    private static let routingReasons: Set<String> = [
        "blackhole_route", "blackhole_nexthop", "blackhole_arp_neigh", "unresolved_neigh", "net_unreachable",
        "host_unreachable", "ttl_exceeded", "pkt_too_big", "frag_needed", "dst_net_unknown", "dst_net_prohibited",
        "dst_host_unknown", "dst_host_prohibited", "dst_net_tos_unreachable", "dst_host_tos_unreacheable",
        "src_route_failed",
        "src_host_isolated", "host_precedence_violation", "precedence_cutoff", "unknown_l3_exception",
        "reverse_path_forwarding", "uc_reverse_path_forwarding", "decap_error",
    ]
    /// A full queue counts at the output port.
    private static let queueReasons: Set<String> = ["no_buffer_space", "red"]
    /// The share of a port's dropped packets that one kind of reason must explain.
    private static let shareMin = 0.9
    /// A few denied packets must not hide a flood of discards. But the counter may cover only a part of the window.
    private static let reportedShareMin = 0.1
    /// Unit: nanoseconds.
    private static let window: Int64 = 60_000_000_000

    /// The ports whose input discards are intended, and those whose discards occur in routing.
    func explainedPorts() async throws -> (filtering: Set<SwitchPort>, routing: Set<SwitchPort>) {
        let counted = report.inputDiscards
        var drops: [SwitchPort: (denied: Double, routed: Double, all: Double)] = [:]
        for isNotification in [true, false] {
            let rows = try await read(by: .inputPort, at: counted.keys.map(\.agent), isNotification: isNotification)
            for (port, reason, flow) in rows where !Self.queueReasons.contains(reason) {
                drops[port, default: (0, 0, 0)].all += flow.total
                if Self.policyReasons.contains(reason) { drops[port]?.denied += flow.total }
                if Self.routingReasons.contains(reason) { drops[port]?.routed += flow.total }
            }
        }
        let seconds = Double(Self.window) / 1e9
        let filtering = drops.filter { port, drops in
            guard let rate = counted[port], drops.denied >= Self.reportedShareMin * seconds * rate else { return false }
            return drops.denied >= Self.shareMin * drops.all
        }
        let routing = drops.filter { $1.routed >= Self.shareMin * $1.all }
        return (Set(filtering.keys), Set(routing.keys))
    }

    /// The time of the latest notification for each output port.
    func latestDrops() async throws -> [SwitchPort: Int64] {
        let rows = try await read(by: .outputPort, at: report.agentsWithNewOutputDiscards, isNotification: true)
        return Dictionary(rows.map { ($0.port, $0.flow.lastArrival) }, uniquingKeysWith: max)
    }

    private func read(by port: SampleKey<SampledPort>, at agents: [IPAddress], isNotification: Bool) async throws
        -> [(port: SwitchPort, reason: String, flow: HistoryFlow)]
    {
        let grouping = Grouping(port, .dropReason) { (port: $0, reason: $1) }
        var query = GroupedQuery(
            by: grouping, where: isNotification ? SampleKey.isHostDrop.equals(false) : nil, dropped: isNotification,
            in: max(0, report.time - Self.window)..<report.time + 1)
        query.usesCurrentPorts = true
        query.mode = .ports
        // What a server reports has happened behind its port, and does not explain the port's counters.
        let servers: Set<IPAddress> = agents.isEmpty ? [] : report.survey.servers
        let switches: [IPAddress] = agents.filter { !servers.contains($0) }
        return try await history.allRows(of: query, at: switches).compactMap { key, flow in
            guard let ifIndex = key.port.ifIndex, let agent = flow.place?.agent else { return nil }
            return (SwitchPort(agent, ifIndex), key.reason, flow)
        }
    }
}
