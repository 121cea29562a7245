// Maintains the discovered links. Discovery is repeated only around the devices whose evidence has changed.

internal import Bytes
internal import ShardEngine

struct DiscoveredLinks: Sendable {
    /// Ordered by their ends, and without names.
    private(set) var links: [FabricLink] = []
    /// Number of ports that the last update has examined.
    private(set) var examinedPorts = 0
    /// These are indexed like the inventory's `devices`.
    private var agents: [IPAddress] = [], evidence: [DeviceEvidence?] = []
    /// The devices with a port whose link only packet counts can decide.
    private var undecided: Set<IPAddress> = []

    /// - Parameter candidates: the devices that may have changed.
    /// - Returns: whether the links have changed.
    @discardableResult mutating func update(_ discovery: LinkDiscovery, candidates: [Int]) -> Bool {
        let devices = discovery.inventory.devices
        var changes = reindex(for: discovery.inventory)
        let contradicted = contradictedDevices(in: discovery.inventory)
        for index in candidates {
            let device = devices[index]
            let polled = discovery.polled[device.agent]
            let digest = DeviceEvidence.digest(of: device, polled: polled, in: discovery)
            let hasAwaitedCounts = !device.series.isEmpty && undecided.contains(device.agent)
            guard digest != evidence[index]?.digest || hasAwaitedCounts || contradicted.contains(index) else {
                continue
            }
            let current = DeviceEvidence(device, polled: polled, digest: digest)
            changes += [evidence[index], current].compactMap(\.self)
            evidence[index] = current
        }
        examinedPorts = 0
        return !changes.isEmpty && rediscover(around: related(to: changes), discovery)
    }

    /// A link that appears or vanishes can displace or release another at its far end, so the area grows until all
    /// differences lie within it.
    private mutating func rediscover(around start: Set<Int>, _ whole: LinkDiscovery) -> Bool {
        var discovery = whole
        var area = start
        func touchesArea(_ link: FabricLink) -> Bool { link.ends.contains { area.contains($0.device) } }
        while true {
            let isWidespread = 2 * area.count > agents.count
            if isWidespread { area = Set(agents.indices) }
            let scope = isWidespread ? area : related(to: area.compactMap { evidence[$0] })
            discovery.scope = scope.ordered()
            discovery.known = LinkDiscovery.kinds(of: links.filter { scope.contains($0.ends[0].device) })
            examinedPorts += scope.reduce(0) { $0 + whole.inventory.devices[$1].ports.count }
            let result = discovery.result
            let found = result.links.filter(touchesArea)
            let before = LinkDiscovery.kinds(of: links.filter(touchesArea))
            let after = LinkDiscovery.kinds(of: found)
            let differing = (Array(before.keys) + after.keys).filter { before[$0] != after[$0] }.joined().map(\.device)
            guard area.isSuperset(of: differing) else {
                area.formUnion(differing)
                continue
            }
            links = (links.filter { !touchesArea($0) } + found).ordered { $0.ends[0] < $1.ends[0] }
            undecided.subtract(area.map { agents[$0] })
            undecided.formUnion(result.undecided.filter(area.contains).map { agents[$0] })
            assert(Set(links.flatMap(\.ends)).count == 2 * links.count, "BUG: a port has two links")
            return !differing.isEmpty
        }
    }

    /// The devices themselves, those that they name or that name them, and those that share an address or a name.
    private func related(to devices: [DeviceEvidence]) -> Set<Int> {
        let own = Set(devices.lazy.flatMap(\.own))
        let all = own.union(devices.lazy.flatMap(\.neighbors))
        let found = evidence.indices.filter { index in
            guard let other = evidence[index] else { return false }
            return other.own.contains(where: all.contains) || other.neighbors.contains(where: own.contains)
        }
        return Set(found)
    }

    /// Those with a link that rests on MAC addresses, and that new packet counts disprove.
    private func contradictedDevices(in inventory: Inventory) -> Set<Int> {
        let contradicted = links.filter { link in
            guard !inventory.devices[link.ends[0].device].series.isEmpty else { return false }
            let restsOnAddresses = link.evidence.contains { $0.kind == .mac || $0.kind == .adapter }
            return restsOnAddresses && inventory.receivesMoreThanSent(link.ends[0], link.ends[1])
        }
        return Set(contradicted.map { $0.ends[0].device })
    }

    /// Follows devices that were added or removed.
    /// - Returns: the evidence of the removed ones.
    private mutating func reindex(for inventory: Inventory) -> [DeviceEvidence] {
        let former = agents
        agents = inventory.devices.map(\.agent)
        guard agents != former else { return [] }
        var retained = Dictionary(zip(former, evidence)) { first, _ in first }
        evidence = agents.map { retained.removeValue(forKey: $0) ?? nil }
        undecided.subtract(retained.keys)
        links = links.compactMap { link in
            let ends = link.ends.compactMap { inventory.endpoint(former[$0.device], $0.ifIndex) }
            return ends.count == 2 ? FabricLink(name: "", ends: ends, evidence: link.evidence) : nil
        }
        return retained.values.compactMap(\.self)
    }
}

extension LinkDiscovery {
    /// The link with its current name, and with the latest time at which its ports have repeated each evidence.
    func described(_ link: FabricLink) -> FabricLink {
        let ports = link.ends.flatMap(inventory.physicalPorts).compactMap { inventory[$0] }
        var link = link
        link.name = FabricLink.name(link.ends.map(inventory.location))
        for (index, evidence) in link.evidence.enumerated() {
            let times: [Int64]
            switch evidence.kind {
            case .lldpMIB: times = link.ends.flatMap(polledTimes)
            case .lldp: times = ports.compactMap { $0.lldp?.seen }
            case .lacp: times = ports.compactMap { $0.lacp?.seen }
            case .lag: times = ports.map(\.counters.polled)
            case .mac, .adapter, .counters, .inventory:
                let frames = ports.map(\.frames).filter { evidence.addresses.contains($0.pair.remote) }
                times = frames.map(\.seen)
                link.evidence[index].samples = frames.reduce(0) { $0 + Int($1.samples) }
            }
            // While the ends may be recabled, one of them can have new evidence of another link.
            let hasChangedSince = ports.contains { $0.counters.hasChanged && $0.counters.statusSince > evidence.seen }
            link.evidence[index].seen = max(evidence.seen, (hasChangedSince ? times.min() : times.max()) ?? .min)
        }
        return link
    }

    private func polledTimes(at end: Endpoint) -> [Int64] {
        let neighbors = polled[inventory.devices[end.device].agent]?.neighbors ?? []
        return neighbors.filter { $0.ifIndex == end.ifIndex }.map(\.neighbor.seen)
    }
}
