// The checks that need all ports: discovery, and everything that compares the ends of links or the members of groups.

internal import Bytes
package import NetworkTopology
internal import ShardEngine

package struct FabricSurvey: Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    package let time: Int64
    /// Whether all shards responded. Otherwise it has the last known state of their agents.
    package let isComplete: Bool
    package internal(set) var inventory: Inventory
    package let topology: Topology
    let discovered: [FabricLink]
    let differences: [TopologyDifference]
    /// The configured links, or the discovered ones if none are configured.
    let links: [FabricLink]
    /// The index in `links` for each end and each member of an end.
    private(set) var linkAt: [Endpoint: Int] = [:]
    private(set) var peers: [Endpoint: Endpoint] = [:]
    /// The ports of links that are not up.
    private(set) var portsDown: [Endpoint] = []
    /// By the receiving end.
    private(set) var lossWindows: [Endpoint: [LossWindow]] = [:]
    /// The last window that showed loss, by the receiving port.
    private var losses: [FabricProblem.Location: LossWindow] = [:]
    package private(set) var groups: [LoadSharingGroup] = []
    private(set) var problems: [FabricProblem] = []
    package let portCount: Int

    /// How long a loss that was shown stays a problem while the counters suggest but do not prove it. Unit: nanoseconds.
    private static let lossHold: Int64 = 600_000_000_000

    init(
        _ devices: [DeviceState], isComplete: Bool, topology: Topology, reported: [ReportedNeighbor], after previous: FabricSurvey?,
        at now: Int64
    ) {
        time = now
        self.isComplete = isComplete
        self.topology = topology
        inventory = Inventory(devices)
        portCount = devices.reduce(0) { $0 + $1.ports.count }
        discovered = LinkDiscovery(inventory: inventory, now: now).links(reported: reported)
        differences = inventory.differences(discovered, from: topology)
        links = topology.links.isEmpty ? discovered : inventory.configuredLinks(topology)
        for (index, link) in links.enumerated() {
            for end in link.ends { for port in [end] + (inventory.lags[end] ?? []) { linkAt[port] = index } }
            if link.ends.count == 2 { (peers[link.ends[0]], peers[link.ends[1]]) = (link.ends[1], link.ends[0]) }
        }
        portsDown = links.flatMap { $0.ends.flatMap(inventory.physicalPorts) }.filter {
            [.down, .disabled].contains(inventory.counters($0)?.status)
        }
        findLoss(after: previous)
        groups = inventory.loadSharingGroups(peers: peers, at: now)
        problems += groups.compactMap(\.problem)
        if !topology.links.isEmpty { problems += differences.compactMap { inventory.miscablingProblem($0, at: now) } }
        let starts = Dictionary((previous?.problems ?? []).map { ($0.id, $0.start) }, uniquingKeysWith: min)
        for index in problems.indices { problems[index].start = starts[problems[index].id] ?? problems[index].start }
    }

    private mutating func findLoss(after previous: FabricSurvey?) {
        let miscabled = Set(differences.flatMap { $0.discovered.ends.flatMap(inventory.configuredLinkNames) })
        for link in links where link.ends.count == 2 && !miscabled.contains(link.name) {
            guard !link.ends.contains(where: { inventory.devices[$0.device].isSilent(at: time) }) else { continue }
            for (sender, receiver) in [(link.ends[0], link.ends[1]), (link.ends[1], link.ends[0])] {
                let windows = inventory.lossWindows(from: sender, to: receiver)
                guard let recent = windows.first else { continue }
                lossWindows[receiver] = windows
                var loss = windows.loss
                if loss == nil, previous?.losses.isEmpty == false, let shown = previous?.losses[inventory.location(receiver)],
                    time - shown.end < FabricSurvey.lossHold, recent.lost > shown.lost / shown.sent / 2 * recent.sent
                {
                    loss = shown
                }
                guard let loss else { continue }
                losses[inventory.location(receiver)] = loss
                problems.append(inventory.lossProblem(loss, from: sender, to: receiver, link: link.name))
            }
        }
    }

    /// Releases the packet counts, which a shard in this process would otherwise have to copy at its next poll.
    mutating func removeSeries() {
        for device in inventory.devices.indices { inventory.devices[device].series = [] }
    }

    /// `configured`, `discovered` or `none`.
    package var topologySource: String { !topology.links.isEmpty ? "configured" : discovered.isEmpty ? "none" : "discovered" }

    func endpoint(agent: IPAddress, ifIndex: UInt32) -> Endpoint? {
        inventory.indexOfAgent[agent].map { Endpoint(device: $0, ifIndex: ifIndex) }
    }

    /// The link at a port or at its LAG, and the other end.
    func link(at port: Endpoint) -> (name: String, peer: Endpoint?)? {
        linkAt[port].map { index in
            let ends = links[index].ends
            return (links[index].name, peers[port] ?? ends.first { $0.device != port.device })
        }
    }
}
