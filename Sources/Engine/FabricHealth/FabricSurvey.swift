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
    /// The links for which there is evidence now, and the other links of the stored inventory.
    let confirmed: [FabricLink]
    private(set) var remembered: [FabricLink] = []
    private var confirmedAt: [Endpoint: Int] = [:]
    /// Evidence vanishes while a link is down. One that is up without evidence may lead elsewhere by now.
    private(set) var discovered: [FabricLink] = []
    /// The switches of the configured topology, also those that do not report.
    let agentOfNode: [String: IPAddress]
    let differences: [TopologyDifference]
    /// The configured links, or the discovered ones if none are configured.
    private(set) var links: [FabricLink] = []
    /// The index in `links` for each end and each member of an end.
    private(set) var linkAt: [Endpoint: Int] = [:]
    private(set) var peers: [Endpoint: Endpoint] = [:]
    /// The ports of links that are not up, and other ports that were in use and are down.
    private(set) var portsDown: [Endpoint] = []
    /// By the receiving end.
    private(set) var lossWindows: [Endpoint: [LossWindow]] = [:]
    /// By the receiving port.
    private var losses: [FabricProblem.Location: LossHistory] = [:]
    package private(set) var groups: [LoadSharingGroup] = []
    /// Indices in `links`.
    private(set) var linksOfSwitch: [IPAddress: [Int]] = [:]
    private(set) var problems: [FabricProblem] = []
    package let portCount: Int
    package let hasRDMA: Bool
    private(set) var rails = RailCabling()

    init(
        _ devices: [DeviceState], isComplete: Bool, topology: Topology, reported: [PolledDevice],
        stored: StoredInventory,
        after previous: FabricSurvey?,
        at now: Int64
    ) {
        time = now
        self.isComplete = isComplete
        self.topology = topology
        let inventory = Inventory(devices, stored: stored)
        self.inventory = inventory
        portCount = devices.reduce(0) { $0 + $1.ports.count }
        hasRDMA = devices.contains { device in
            device.ports.indices.contains { device.ports[$0].frames.traits.contains(.rdma) }
        }
        agentOfNode = Dictionary(
            stored.switches.compactMap { agent, record in record.node.map { ($0, agent) } }, uniquingKeysWith: min)
        confirmed = LinkDiscovery(inventory: inventory, stored: stored, now: now).links(reported: reported).filter {
            link in
            !stored.hasLAGLink(containing: link, inventory)
                && !link.ends.contains { end in
                    inventory.physicalPorts(end).allSatisfy { stored.isRetired(devices[end.device].agent, $0.ifIndex) }
                }
        }
        differences = inventory.differences(confirmed, from: topology)
        addRememberedLinks(of: stored)
        links =
            topology.links.isEmpty
            ? (confirmed + remembered).ordered { $0.ends[0] < $1.ends[0] } : inventory.configuredLinks(topology)
        for (index, link) in links.enumerated() {
            for end in link.ends { for port in [end] + (inventory.lags[end] ?? []) { linkAt[port] = index } }
            for end in link.ends { linksOfSwitch[devices[end.device].agent, default: []].append(index) }
            if link.ends.count == 2 { (peers[link.ends[0]], peers[link.ends[1]]) = (link.ends[1], link.ends[0]) }
        }
        portsDown = links.flatMap { $0.ends.flatMap(inventory.physicalPorts) }.filter {
            [.down, .disabled].contains(inventory.counters($0)?.status)
        }
        portsDown += usedPortsDown(of: stored)
        findLoss(after: previous)
        groups = inventory.loadSharingGroups(peers: peers, at: now)
        problems += groups.compactMap(\.problem)
        if !topology.links.isEmpty { problems += differences.compactMap { inventory.miscablingProblem($0, at: now) } }
        if hasRDMA { rails = RailCabling(self) }
        problems += rails.problems
        let starts = Dictionary((previous?.problems ?? []).map { ($0.id, $0.start) }, uniquingKeysWith: min)
        for index in problems.indices { problems[index].start = starts[problems[index].id] ?? problems[index].start }
    }

    private mutating func addRememberedLinks(of stored: StoredInventory) {
        for (index, link) in confirmed.enumerated() {
            for end in link.ends { for port in [end] + (inventory.lags[end] ?? []) { confirmedAt[port] = index } }
        }
        for (agent, record) in stored.switches {
            for (ifIndex, link) in record.links {
                let ends = [inventory.endpoint(agent, ifIndex), inventory.endpoint(link.peer, link.peerIfIndex)]
                    .compactMap(\.self)
                guard ends.count == 2,
                    ends.allSatisfy({ end in
                        ([end] + inventory.physicalPorts(end)).allSatisfy { confirmedAt[$0] == nil }
                    })
                else { continue }
                let evidence = [LinkEvidence(kind: .inventory, seen: link.lastSeen)]
                remembered.append(
                    FabricLink(name: FabricLink.name(ends.map(inventory.location)), ends: ends, evidence: evidence))
            }
        }
        let down = remembered.filter {
            $0.ends.flatMap(inventory.physicalPorts).contains { inventory.counters($0)?.status != .up }
        }
        discovered = down.isEmpty ? confirmed : (confirmed + down).ordered { $0.ends[0] < $1.ends[0] }
    }

    /// Those that a shard has not seen going down.
    private func usedPortsDown(of stored: StoredInventory) -> [Endpoint] {
        var found: [Endpoint] = []
        for (index, device) in inventory.devices.enumerated() {
            guard let used = stored.switches[device.agent]?.usedPorts else { continue }
            for port in device.ports.indices
            where device.ports[port].counters.status == .down && !device.ports[port].counters.hasChanged {
                let end = Endpoint(device: index, ifIndex: device.ports[port].ifIndex)
                if used.contains(end.ifIndex), linkAt[end] == nil { found.append(end) }
            }
        }
        return found
    }

    func confirmedLink(at port: Endpoint) -> FabricLink? { confirmedAt[port].map { confirmed[$0] } }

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

    /// Releases the packet counts, which a shard in this process would otherwise have to copy at its next poll.
    mutating func removeSeries() {
        for device in inventory.devices.indices { inventory.devices[device].series = [] }
    }

    /// `configured`, `discovered` or `none`.
    package var topologySource: String {
        !topology.links.isEmpty ? "configured" : links.isEmpty ? "none" : "discovered"
    }

    /// The link at a port or at its LAG, and the other end.
    func link(at port: Endpoint) -> (name: String, peer: Endpoint?)? {
        linkAt[port].map { index in
            let ends = links[index].ends
            return (links[index].name, peers[port] ?? ends.first { $0.device != port.device })
        }
    }
}
