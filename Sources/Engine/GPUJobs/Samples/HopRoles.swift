// Decides at which switch a packet counts: at the first for rates, and at the last for ECN, where most marks are
// visible.
//
// Both are chosen for a NIC and not for a connection. A connection with a single sample would otherwise count wherever
// it was seen. The network model says where a NIC's packets enter.

internal import Bytes
internal import FabricHealth

struct HopRoles {
    /// By flow.
    private(set) var isFirst: [Bool], isLast: [Bool]
    /// By address: the ports to which it is cabled, as far as they sample.
    private(set) var attachments: [[SwitchPort]]

    init(_ set: FlowSet, _ survey: FabricSurvey, _ hosts: GPUHosts) {
        isFirst = Array(repeating: false, count: set.flows.count)
        isLast = isFirst
        attachments = Array(repeating: [], count: set.nicCount)
        let bySource = partition(set.flows.indices, inGroups: set.nicCount) { set.flows[$0].source }
        func point(_ flow: Int) -> Int { Int(set.flows[flow].key.point) }
        var sourceCounts = [Int](repeating: 0, count: set.window.points.values.count)
        for flows in bySource {
            for point in Set(flows.map(point)) { sourceCounts[point] += 1 }
        }
        let points = zip(set.window.points.values, sourceCounts).map {
            EntryPoints.Point(
                input: SwitchPort($0.agent, $0.input), distance: Int($0.distance), isIngress: $0.isIngress,
                sourceCount: $1)
        }
        let entries = EntryPoints(points) {
            survey.link(at: $0) != nil || survey.hasDiscoveredLink($0.agent, $0.ifIndex)
        }
        for (nic, flows) in bySource.enumerated() {
            func sampled(at points: Set<Int>) -> [Int] { flows.filter { points.contains(point($0)) } }
            let samples = flows.reduce(0) { $0 + set.flows[$1].samples }
            let known = hosts.port(ofNIC: nic, in: set.window)
            let entering: [Int]
            switch entries.entry(ofSourceAt: Set(flows.map(point)), samples: samples, knownPort: known) {
            case .known(let port, let points):
                entering = sampled(at: points)
                attachments[nic] = [port]
            case .edge(let points):
                entering = HopRoles.withoutRepeats(sampled(at: points), in: set)
                attachments[nic] = Set(entering.map { set.input(of: set.flows[$0]) }).ordered()
            case .transit(let points): entering = sampled(at: points)
            case .unknown: entering = []
            }
            for flow in entering { isFirst[flow] = true }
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
