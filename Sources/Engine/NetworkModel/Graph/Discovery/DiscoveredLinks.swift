// Maintains the proposed links. A device is searched again only if its evidence, or what it has looked up, has changed.

internal import Bytes
internal import ShardEngine

struct DiscoveredLinks: Sendable {
    /// Number of ports that the last update has examined.
    private(set) var examinedPorts = 0
    /// These are indexed like the inventory's `devices`. Proposals are ordered by their origin.
    private var evidence: [DeviceEvidence] = [], findings: [LinkSearch.Findings] = []
    private var index = EvidenceIndex()
    /// The origins of the proposals that point to each port.
    private var origins = PortReferences()
    private var changedKeys = EvidenceKeySet()

    func proposals(from port: Endpoint) -> ArraySlice<LinkProposal> { findings[port.device].proposals.from(port) }

    /// The other ends of the proposals at a port.
    func candidates(at port: Endpoint) -> [Endpoint] {
        proposals(from: port).map(\.target) + origins[port].map(\.target)
    }

    func proposedPorts(of device: Int) -> [Endpoint] {
        findings[device].proposals.map(\.origin) + origins.ports(of: device)
    }

    var devicesInDoubt: [Int] { findings.indices.filter { findings[$0].proposals.contains { $0.isDoubtful } } }

    /// The ports whose packet counts decide about the links of some devices.
    func comparedPorts(with devices: Set<Int>) -> [Endpoint] {
        let targets = devices.flatMap { findings[$0].proposals.filter(\.restsOnAddresses).map(\.target) }
        return targets + unresolvedPorts(towards: devices).map(\.end)
    }

    private func unresolvedPorts(towards devices: Set<Int>) -> [UnresolvedPort] {
        devices.isEmpty ? [] : findings.flatMap { $0.unresolved.filter { devices.contains($0.neighbor) } }
    }

    /// - Parameter candidates: the devices that may have changed.
    /// - Returns: the ports whose links may differ from `links` now.
    mutating func update(_ discovery: LinkDiscovery, candidates: Set<Int>, links: LinkTable) -> [Endpoint] {
        let devices = discovery.inventory.devices
        let changed = candidates.filter { updateEvidence(of: $0, discovery) }
        var search = LinkSearch(discovery, evidence: evidence, index: index)
        var ports: [Endpoint] = []
        examinedPorts = 0
        for device in devices.indices {
            var proposals = findings[device].proposals
            if changed.contains(device) || changedKeys.containsAny(of: findings[device].lookups) {
                examinedPorts += devices[device].ports.count
                let found = search.search(device)
                findings[device].lookups = found.lookups
                findings[device].unresolved = found.unresolved
                // What packet counts have decided remains while there are no new ones.
                let matched = proposals.filter { old in
                    guard old.evidence.kind == .counters else { return false }
                    return found.unresolved.contains { $0.end == old.origin && $0.neighbor == old.target.device }
                }
                proposals = found.proposals + matched
            } else if devices[device].series.isEmpty {
                continue
            }
            for (index, new) in proposals.enumerated() {
                let wasAccepted = self.proposals(from: new.origin).contains { $0.isSame(as: new) && !$0.isDoubtful }
                proposals[index].isDoubtful = discovery.isSharedSegment(new, wasAccepted: wasAccepted)
                // A proposal that has lost against another may win with its newer time.
                let isContested = !proposals[index].isDoubtful && links.peer(of: new.origin) != new.target
                if isContested { ports.append(new.origin) }
            }
            ports += replaceProposals(of: device, with: proposals)
        }
        changedKeys = EvidenceKeySet()
        return ports
    }

    /// - Parameter devices: those with new packet counts.
    /// - Returns: the ports whose proposals have changed.
    mutating func match(towards devices: Set<Int>, _ matching: CounterMatching) -> [Endpoint] {
        var changed: [Endpoint] = []
        for (neighbor, ports) in Dictionary(grouping: unresolvedPorts(towards: devices), by: \.neighbor) {
            let open = ports.filter { !matching.isLinked($0.end) }
            // A port without counts could be the better match.
            guard open.allSatisfy({ matching.inventory.hasSeries($0.end) }) else { continue }
            let matches = open.isEmpty ? [] : matching.proposals(of: open, to: neighbor)
            for device in Set(ports.map(\.end.device)) {
                let old = findings[device].proposals
                let others = old.filter { $0.evidence.kind != .counters || $0.target.device != neighbor }
                let new = matches.filter { $0.origin.device == device }
                guard others.count < old.count || !new.isEmpty else { continue }
                changed += replaceProposals(of: device, with: others + new)
            }
        }
        return changed
    }

    /// - Returns: whether it has changed.
    private mutating func updateEvidence(of device: Int, _ discovery: LinkDiscovery) -> Bool {
        let current = DeviceEvidence(of: device, in: discovery)
        let keys = current.changedKeys(since: evidence[device])
        guard !keys.isEmpty else { return false }
        let present = Set(current.keys)
        for key in keys { index.set(key, of: device, isPresent: present.contains(key)) }
        changedKeys.insert(keys)
        evidence[device] = current
        return true
    }

    /// - Returns: the ends of those that differ.
    private mutating func replaceProposals(of device: Int, with proposals: [LinkProposal]) -> [Endpoint] {
        let old = findings[device].proposals
        let new = proposals.ordered { $0.origin < $1.origin }
        findings[device].proposals = new
        let differing = old.missing(in: new) + new.missing(in: old)
        for proposal in differing {
            origins.remove(proposal.origin, at: proposal.target)
            if new.from(proposal.origin).contains(where: { $0.target == proposal.target }) {
                origins.insert(proposal.origin, at: proposal.target)
            }
        }
        return differing.flatMap { [$0.origin, $0.target] }
    }

    /// - Returns: the ports that have lost a proposal with a removed device.
    mutating func apply(_ shift: DeviceShift) -> [Endpoint] {
        let removed = shift.indices.indices.filter { shift.indices[$0] == nil }
        let orphans = removed.flatMap(proposedPorts).flatMap(candidates).compactMap { shift($0) }
        for device in removed { changedKeys.insert(evidence[device].keys) }
        index.apply(shift)
        origins.apply(shift)
        shift.move(&evidence, filling: DeviceEvidence())
        shift.move(&findings, filling: LinkSearch.Findings())
        for device in findings.indices {
            findings[device].proposals = findings[device].proposals.compactMap { old in
                guard let origin = shift(old.origin), let target = shift(old.target) else { return nil }
                return LinkProposal(origin: origin, target: target, evidence: old.evidence, isDoubtful: old.isDoubtful)
            }
            findings[device].unresolved = findings[device].unresolved.compactMap { old in
                guard let end = shift(old.end), let neighbor = shift.indices[old.neighbor] else { return nil }
                return UnresolvedPort(end: end, neighbor: neighbor, mirror: old.mirror.flatMap { shift($0) })
            }
        }
        return orphans
    }
}

extension [LinkProposal] {
    fileprivate func from(_ port: Endpoint) -> ArraySlice<LinkProposal> {
        self[range(of: UInt64(port.ifIndex)) { UInt64($0.origin.ifIndex) }]
    }

    fileprivate func missing(in others: [LinkProposal]) -> [LinkProposal] {
        filter { own in !others.from(own.origin).contains { $0.isSame(as: own) && $0.isDoubtful == own.isDoubtful } }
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
                link.evidence[index].sampleCount = UInt32(clamping: frames.reduce(0) { $0 + Int($1.samples) })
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
