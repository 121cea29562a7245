// Decides at which switch a packet counts: at the first for rates, and at the last for ECN, where most marks are
// visible.
//
// Both are chosen for a NIC and not for a connection. A connection with a single sample would otherwise count wherever
// it was seen. The first hop is the NIC's port in the directory of hosts. Where that has none or several, as with
// tunnels, egress sampling and dual-homed NICs, the samples decide.

internal import Bytes
internal import FabricHealth

struct HopRoles {
    /// By flow.
    private(set) var isFirst: [Bool], isLast: [Bool]
    /// By address: the ports to which it is cabled, as far as they sample.
    private(set) var attachments: [[SwitchPort]]

    /// A NIC with so many samples, none of them from a first hop, is behind a switch that does not sample.
    private static let conclusiveSamples = 20

    init(_ set: FlowSet, _ survey: FabricSurvey, _ hosts: GPUHosts) {
        isFirst = Array(repeating: false, count: set.flows.count)
        isLast = isFirst
        attachments = Array(repeating: [], count: set.nicCount)
        let bySource = partition(set.flows.indices, inGroups: set.nicCount) { set.flows[$0].source }
        let points = set.window.points.values
        // Bridges leave the TTL as it is, but their links are known, or carry more sources than a NIC's port.
        let ranks = points.map { point in
            Int(point.distance) << 2 | (survey.link(at: SwitchPort(point.agent, point.input)) == nil ? 0 : 2)
                | (point.isIngress ? 0 : 1)
        }
        var sourceCounts = [Int](repeating: 0, count: points.count)
        for flows in bySource {
            for point in Set(flows.map { set.flows[$0].key.point }) { sourceCounts[Int(point)] += 1 }
        }
        let firstRank = ranks.min() ?? 0
        for (nic, flows) in bySource.enumerated() {
            func point(_ flow: Int) -> Int { Int(set.flows[flow].key.point) }
            if let port = hosts.port(ofNIC: nic, in: set.window) {
                let entering = flows.filter { ranks[point($0)] == 0 && set.input(of: set.flows[$0]) == port }
                // RDMA may take another port than the NIC's other packets.
                if !entering.isEmpty || flows.isEmpty {
                    attachments[nic] = [port]
                    for flow in entering { isFirst[flow] = true }
                    continue
                }
            }
            guard let rank = flows.lazy.map({ ranks[point($0)] }).min(),
                rank == firstRank || flows.reduce(0, { $0 + set.flows[$1].samples }) >= HopRoles.conclusiveSamples
            else { continue }
            var nearest = flows.filter { ranks[point($0)] == rank }
            if rank >> 1 == firstRank >> 1 {
                let fewest = nearest.lazy.map { sourceCounts[point($0)] }.min() ?? 0
                nearest = HopRoles.withoutRepeats(nearest.filter { sourceCounts[point($0)] < 2 * fewest }, in: set)
                attachments[nic] = Set(nearest.map { set.input(of: set.flows[$0]) }).ordered()
            }
            for flow in nearest { isFirst[flow] = true }
        }
        findLastHops(in: set)
    }

    /// The ports of a dual-homed NIC carry different connections. Switches that carry the same ones are on one path.
    private static func withoutRepeats(_ flows: [Int], in set: FlowSet) -> [Int] {
        let byAgent = Dictionary(grouping: flows) { set.point(of: set.flows[$0]).agent }
        guard byAgent.count > 1 else { return flows }
        var counted: [Int: ClosedRange<Int>] = [:]
        func connection(_ flow: FlowSet.Flow) -> Int { flow.destination << 16 | Int(flow.key.queuePair) }
        return byAgent.ordered { ($1.value.count, $0.key) < ($0.value.count, $1.key) }.flatMap { _, indices -> [Int] in
            let flows = indices.map { set.flows[$0] }
            // Sprayed connections have the queue pair 0 here. Others may have failed over to another port.
            let repeats = flows.count { flow in
                flow.key.queuePair != 0
                    && counted[connection(flow)]?.clamped(to: flow.first...flow.last).count ?? 0 > 2 * binsPerSecond
            }
            guard 2 * repeats <= flows.count(where: { $0.key.isData && $0.samples > 1 }) else { return [] }
            for flow in flows where flow.key.isData { counted[connection(flow)] = flow.first...flow.last }
            return indices
        }
    }

    private mutating func findLastHops(in set: FlowSet) {
        let byDestination = partition(set.flows.indices, inGroups: set.nicCount) {
            set.flows[$0].key.isData ? set.flows[$0].destination : -1
        }
        for (nic, flows) in byDestination.enumerated() {
            func point(_ flow: Int) -> SampleWindow.Point { set.point(of: set.flows[flow]) }
            var last = flows.filter { flow in attachments[nic].contains { $0.agent == point(flow).agent } }
            if attachments[nic].isEmpty {
                let farthest = Dictionary(
                    flows.map { (set.flows[$0].source, point($0).distance) }, uniquingKeysWith: max)
                last = flows.filter { farthest[set.flows[$0].source] == point($0).distance }
            }
            let hasEgress = last.contains { !point($0).isIngress }
            for flow in last where point(flow).isIngress != hasEgress { isLast[flow] = true }
        }
    }
}
