// The checks that read the whole graph: everything that compares the ends of links or the members of groups.

internal import Bytes
// Reports consist of the model's types, so whoever reads one needs their members too.
@_exported public import NetworkModel
package import NetworkTopology
internal import ShardEngine

package struct FabricSurvey: Sendable {
    /// When the counters of all ports were read. Unit: nanoseconds since the Unix epoch.
    package let time: Int64
    /// Whether all shards responded. Otherwise it has the last known state of their agents.
    package let isComplete: Bool
    package internal(set) var graph: NetworkGraph
    let differences: [TopologyDifference]
    /// The ports of links that are not up, and other ports that were in use and are down.
    private(set) var portsDown: [Endpoint] = []
    /// By the receiving end.
    private(set) var lossWindows: [Endpoint: [LossWindow]] = [:]
    /// By the receiving port.
    private var losses: [FabricProblem.Location: LossHistory] = [:]
    package private(set) var groups: [LoadSharingGroup] = []
    private(set) var problems: [FabricProblem] = []
    package let portCount: Int
    package let hasRDMA: Bool
    private(set) var rails = RailCabling()

    package var inventory: Inventory { graph.inventory }
    package var topology: Topology { graph.topology }
    var links: [FabricLink] { graph.links }
    var discovered: [FabricLink] { graph.discovered }
    var linkAt: [Endpoint: Int] { graph.linkAt }
    var peers: [Endpoint: Endpoint] { graph.peers }
    var linksOfSwitch: [IPAddress: [Int]] { graph.linksOfSwitch }

    /// - Parameter hasCounters: whether all counters are new. Otherwise the previous comparisons of them remain.
    init(_ graph: NetworkGraph, isComplete: Bool, hasCounters: Bool, after previous: FabricSurvey?) {
        let now = graph.time
        let inventory = graph.inventory
        time = hasCounters ? now : previous?.time ?? now
        self.isComplete = isComplete
        self.graph = graph
        portCount = inventory.devices.reduce(0) { $0 + $1.ports.count }
        hasRDMA = inventory.devices.contains { device in
            device.ports.indices.contains { device.ports[$0].frames.traits.contains(.rdma) }
        }
        differences = inventory.differences(graph.confirmed, from: graph.topology)
        portsDown = links.flatMap { $0.ends.flatMap(inventory.physicalPorts) }.filter {
            [.down, .disabled].contains(inventory.counters($0)?.status)
        }
        portsDown += usedPortsDown
        if let previous, !hasCounters {
            retainComparisons(of: previous)
        } else {
            findLoss(after: previous)
            groups = inventory.loadSharingGroups(peers: peers, at: now)
        }
        problems += groups.compactMap(\.problem)
        if !topology.links.isEmpty { problems += differences.compactMap { inventory.miscablingProblem($0, at: now) } }
        if hasRDMA { rails = RailCabling(self) }
        problems += rails.problems
        let starts = Dictionary((previous?.problems ?? []).map { ($0.id, $0.start) }, uniquingKeysWith: min)
        for index in problems.indices { problems[index].start = starts[problems[index].id] ?? problems[index].start }
    }

    /// As far as their ports and links are still the same.
    private mutating func retainComparisons(of previous: FabricSurvey) {
        let inventory = inventory
        func current(_ end: Endpoint) -> Endpoint? {
            inventory.endpoint(previous.inventory.devices[end.device].agent, end.ifIndex)
        }
        func exists(_ location: FabricProblem.Location) -> Bool {
            guard let agent = location.agent, let ifIndex = location.ifIndex else { return false }
            return inventory.endpoint(agent, ifIndex).map(inventory.location) == location
        }
        losses = previous.losses
        for (old, windows) in previous.lossWindows {
            if let end = current(old), peers[end] == previous.peers[old].flatMap(current) { lossWindows[end] = windows }
        }
        problems = previous.problems.filter { $0.kind == .silentLoss && exists($0.location) }
        groups = previous.groups.filter { exists($0.busiest.location) }
    }

    /// Those that a shard has not seen going down.
    private var usedPortsDown: [Endpoint] {
        var found: [Endpoint] = []
        for (index, device) in inventory.devices.enumerated() {
            guard let used = graph.usedPorts[device.agent] else { continue }
            for port in device.ports.indices
            where device.ports[port].counters.status == .down && !device.ports[port].counters.hasChanged {
                let end = Endpoint(device: index, ifIndex: device.ports[port].ifIndex)
                if used.contains(end.ifIndex), linkAt[end] == nil { found.append(end) }
            }
        }
        return found
    }

    /// Whether a link is known to have been there since its ports came up. Otherwise its cable may have been moved.
    /// A link that rests on equal counters cannot show a loss.
    private func isVerified(_ link: FabricLink) -> Bool {
        guard let seen = link.evidence.map(\.seen).max() else { return true }
        let changes = link.ends.flatMap(inventory.physicalPorts).compactMap(inventory.counters).filter {
            $0.hasChanged && $0.status == .up
        }
        return ![.inventory, .counters].contains(link.evidence[0].kind) && changes.allSatisfy { $0.statusSince <= seen }
    }

    private mutating func findLoss(after previous: FabricSurvey?) {
        losses = previous?.losses ?? [:]
        defer { losses = losses.filter { $0.value.isRelevant(at: time) } }
        let miscabled = Set(differences.flatMap { $0.discovered.ends.flatMap(inventory.configuredLinkNames) })
        for link in links where link.ends.count == 2 && !miscabled.contains(link.name) && isVerified(link) {
            guard !link.ends.contains(where: { inventory.devices[$0.device].isSilent(at: time) }) else { continue }
            for (sender, receiver) in [(link.ends[0], link.ends[1]), (link.ends[1], link.ends[0])] {
                let windows = inventory.lossWindows(from: sender, to: receiver)
                guard !windows.isEmpty else { continue }
                lossWindows[receiver] = windows
                guard windows.loss != nil || !losses.isEmpty,
                    let loss = losses[inventory.location(receiver), default: LossHistory()].update(windows, at: time)
                else { continue }
                problems.append(inventory.lossProblem(loss, from: sender, to: receiver, link: link.name))
            }
        }
    }

    /// `configured`, `discovered` or `none`.
    package var topologySource: String {
        !topology.links.isEmpty ? "configured" : links.isEmpty ? "none" : "discovered"
    }

    func link(at port: Endpoint) -> (name: String, peer: Endpoint?)? { graph.link(at: port) }
    func confirmedLink(at port: Endpoint) -> FabricLink? { graph.confirmedLink(at: port) }
}
