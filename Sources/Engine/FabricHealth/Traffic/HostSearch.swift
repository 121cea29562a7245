// Picks a host's switch port among all ports that have received its packets. Links are only one clue, so no topology is
// needed.

package import Bytes
package import JSON
internal import ShardEngine

/// Packets from a host that a port has received.
package struct HostObservation: Sendable {
    package let agent: IPAddress
    /// The ifIndex of the data source.
    let source: UInt32
    /// 0 if unknown.
    package let input: UInt32
    package let mac: MACAddress
    /// Unit: nanoseconds since the Unix epoch.
    package let seen: Int64
    package var vlan: UInt16?, isTagged = false
    package var address: IPAddress?
    /// nil for ARP, or if unknown.
    package var ttl: Int?
    /// The number of samples, and of the packets that they stand for.
    package var samples = 1, packets = 1.0

    package init(agent: IPAddress, source: UInt32, input: UInt32, mac: MACAddress, seen: Int64) {
        self.agent = agent
        self.source = source
        self.input = input
        self.mac = mac
        self.seen = seen
    }

    /// Whether the packets have passed a router, whose MAC address `mac` then is.
    fileprivate var isRouted: Bool { ttl.map { $0 != 255 && $0.nonzeroBitCount > 1 } ?? false }
    fileprivate var samplingRate: Double { packets / Double(max(samples, 1)) }
}

package struct HostSearch {
    private let survey: FabricSurvey
    /// Whether a MAC address is searched. Routed packets then show a router's own port.
    private let byMAC: Bool
    private var inventory: Inventory { survey.inventory }

    /// If the former port had received the same packets, it would have sampled none of them with a probability of
    /// 0.4 %.
    private static let samplesAfterMove = 8.0

    package init(_ survey: FabricSurvey, byMAC: Bool) {
        self.survey = survey
        self.byMAC = byMAC
    }

    /// pmacct has one data source for all interfaces, which has an ifIndex but no counters.
    private func port(_ observation: HostObservation) -> Endpoint? {
        guard let source = inventory.endpoint(observation.agent, observation.source) else { return nil }
        let isPolled = inventory.counters(source)?.polled ?? 0 > 0
        return isPolled || observation.input == 0 ? source : Endpoint(device: source.device, ifIndex: observation.input)
    }

    /// 0 for packets that no router has forwarded, at a port that does not lead to a switch. nil at a server.
    private func distance(_ observation: HostObservation) -> Int? {
        guard let end = port(observation), !inventory.devices[end.device].isHost else { return nil }
        let leadsToSwitch = survey.link(at: end)?.peer.map { !inventory.devices[$0.device].isHost } ?? false
        return (observation.isRouted && !byMAC ? 2 : 0) + (leadsToSwitch ? 1 : 0)
    }

    /// Those at ports where the host may be attached.
    package func attachments(among observations: [HostObservation]) -> [HostObservation] {
        observations.filter { distance($0) == 0 }
    }

    /// Those that are closest to the host.
    package func nearest(_ observations: [HostObservation]) -> [HostObservation] {
        guard let least = observations.compactMap(distance).min() else { return [] }
        return observations.filter { distance($0) == least }
    }

    /// The ports at which the host was attached most recently.
    func accessPorts(_ observations: [HostObservation]) -> [Endpoint] {
        let attached = attachments(among: observations)
        let last = attached.map(\.seen).max() ?? 0
        return Set(attached.filter { last - $0.seen < 60 * second }.compactMap(port)).ordered()
    }

    package func portCount(_ observations: [HostObservation]) -> Int { Set(observations.map(port)).count }

    /// For each port with many more source MAC addresses than another of the host's ports, some of those addresses.
    /// - Parameter sourceMACs: the source MAC addresses at these ports.
    package func crowdedPorts(_ observations: [HostObservation], sourceMACs: [HostObservation]) -> [HostObservation] {
        let sourceMACs = Dictionary(grouping: sourceMACs, by: port)
        let own = Dictionary(grouping: observations, by: port)
        var counts: [Endpoint?: Int] = [:]
        for (port, here) in own {
            let macs = Set(here.map(\.mac))
            let seen = here.map(\.seen).max() ?? 0
            let others = sourceMACs[port, default: []].filter { !macs.contains($0.mac) }
            let count = Set(others.map(\.mac)).count
            // A single host that has long been quiet was plugged in before this one.
            counts[port] = count == 1 && others.allSatisfy { $0.seen < seen - 60 * second } ? 1 : 1 + count
        }
        // The ports of a multihomed hypervisor have about the same number.
        let fewest = counts.values.min() ?? 1
        let hostMACs = Set(observations.map(\.mac))
        return counts.filter { $0.value >= 2 * fewest }.flatMap { port, _ in
            sourceMACs[port, default: []].filter { !hostMACs.contains($0.mac) }.ordered { $0.mac.bits < $1.mac.bits }
                .prefix(8)
        }
    }

    /// A trunk receives the frames of other ports. Most addresses of a hypervisor with local traffic are at no other
    /// port.
    /// - Parameters:
    ///   - crowded: see ``crowdedPorts(_:sourceMACs:)``.
    ///   - receivers: their MAC addresses at all ports.
    package func withoutTrunks(
        _ observations: [HostObservation], crowded: [HostObservation], receivers: [HostObservation]
    )
        -> [HostObservation]
    {
        let receivers = Dictionary(grouping: receivers, by: \.mac)
        let trunks = Dictionary(grouping: crowded, by: port).filter { here, sourceMACs in
            2 * sourceMACs.count { receivers[$0.mac, default: []].contains { distance($0) != nil && port($0) != here } }
                >= sourceMACs.count
        }
        return observations.filter { trunks[port($0)] == nil }
    }

    /// Those that have so many samples that the former ports would have had some too.
    /// - Parameter later: from after the last of `former`.
    package func moves(_ later: [HostObservation], from former: [HostObservation]) -> [HostObservation] {
        let rate = former.map(\.samplingRate).max() ?? 1
        return later.filter { $0.packets >= HostSearch.samplesAfterMove * max(rate, $0.samplingRate) }
    }

    /// The latest first. There are several for a multihomed host, or for one that has moved.
    package func json(_ observations: [HostObservation]) -> JSONValue {
        // Of ports that receive the host at about the same time, one with tagged frames is more likely a trunk.
        func recency(_ observation: HostObservation) -> Int64 {
            observation.seen - (observation.isTagged ? 20 * second : 0)
        }
        var listed: Set<[String]> = []
        let found = observations.compactMap { observation in
            port(observation).map { (observation: observation, port: $0) }
        }
        .ordered { (recency($1.observation), $0.port) < (recency($0.observation), $1.port) }
        .filter { listed.insert(["\($1.device)", "\($1.ifIndex)", $0.mac.description, "\($0.vlan ?? 0)"]).inserted }
        return .array(found.prefix(100).map { json($0.observation, at: $0.port) })
    }

    private func json(_ observation: HostObservation, at end: Endpoint) -> JSONValue {
        let isOwnMAC = byMAC || !observation.isRouted
        let address = byMAC && observation.isRouted ? nil : observation.address
        let owner = inventory.devices.first { device in
            device.agent == address || isOwnMAC && device.adapters.contains { $0.mac == observation.mac }
        }
        let isAttached = distance(observation) == 0
        let frames = inventory[end]?.frames
        let isShared = frames.map { $0.previous.remote.bits != 0 && $0.previous.remote != $0.pair.remote } ?? false
        return .members([
            "location": inventory.location(end).json, "attached": .bool(isAttached),
            (isOwnMAC ? "mac" : "routerMac"): .string(observation.mac.description),
            "vlan": observation.vlan.map { .count(Int($0)) },
            "address": address.map { .string($0.description) },
            "name": (owner?.hostName ?? (isAttached && !isShared ? inventory[end]?.lldp?.systemName : nil)).map(
                JSONValue.string),
            "lastSeen": .time(observation.seen),
        ])
    }
}
