// Finds the links between switches. Every kind of evidence proposes links; a proposal that is ambiguous, or that
// contradicts more reliable evidence, is dropped. A missing link is better than a false one.

internal import Bytes
internal import ShardEngine

/// Maps keys to values, except keys that were given different values.
struct UniqueIndex<Key: Hashable, Value: Equatable> {
    private var values: [Key: Value?] = [:]

    mutating func add(_ key: Key, _ value: Value) {
        if let old = values.updateValue(value, forKey: key), old != value { values[key] = .some(nil) }
    }

    subscript(key: Key) -> Value? { values[key] ?? nil }
}

struct LinkDiscovery {
    let inventory: Inventory
    let stored: StoredInventory
    /// Unit: nanoseconds since the Unix epoch.
    let now: Int64
    let polled: [IPAddress: PolledDevice]
    /// The devices whose ports are examined, in ascending order.
    var scope: [Int] = []
    /// The earlier result. What packet counts have decided remains while there are no new ones.
    var known: [[Endpoint]: [LinkEvidence.Kind]] = [:]

    /// How long evidence counts without being confirmed, and how long after its port has come up again. Unit:
    /// nanoseconds.
    private static let lifetime: Int64 = 86_400_000_000_000, grace: Int64 = 300_000_000_000

    init(_ inventory: Inventory, stored: StoredInventory, reported: [PolledDevice], at now: Int64) {
        self.inventory = inventory
        self.stored = stored
        self.now = now
        polled = Dictionary(reported.map { ($0.agent, $0) }) { $1 }
    }

    static func kinds(of links: [FabricLink]) -> [[Endpoint]: [LinkEvidence.Kind]] {
        Dictionary(links.map { ($0.ends, $0.evidence.map(\.kind)) }) { $1 }
    }

    /// The links without names, and the devices at which later packet counts may change them.
    var result: (links: [FabricLink], undecided: Set<Int>) {
        var links: [FabricLink?] = []
        var linkAt: [Endpoint: Int] = [:]
        func accept(_ all: [FabricLink]) {
            let proposals = withoutReplaced(all)
            var peers = UniqueIndex<Endpoint, Endpoint>()
            for link in proposals {
                peers.add(link.ends[0], link.ends[1])
                peers.add(link.ends[1], link.ends[0])
            }
            for link in proposals where link.ends.allSatisfy({ peers[$0] != nil }) {
                if let known = linkAt[link.ends[0]], linkAt[link.ends[1]] == known {
                    if links[known]?.evidence.last?.kind != link.evidence[0].kind {
                        links[known]?.evidence += link.evidence
                    }
                    continue
                }
                // A LAG replaces the links of its members, unless all of those are known or one leads elsewhere.
                let members = link.ends.flatMap(inventory.physicalPorts)
                let replaced = members.compactMap { linkAt[$0] }
                guard link.ends.allSatisfy({ linkAt[$0] == nil }), replaced.count < members.count,
                    replaced.allSatisfy({ links[$0]?.ends.allSatisfy(members.contains) ?? true })
                else { continue }
                for index in replaced { links[index] = nil }
                for end in link.ends + members { linkAt[end] = links.count }
                links.append(link)
            }
        }
        let frames = FrameEvidence(self)
        var undecided: Set<Int> = []
        for proposals in lldpLinks + [lacpLinks, lagLinks] { accept(proposals) }
        for proposals in [frames.mirroredLinks, frames.adapterLinks] {
            let byVerdict = Dictionary(grouping: proposals, by: isSharedSegment)
            accept(byVerdict[false] ?? [])
            undecided.formUnion((byVerdict[true] ?? []).map { $0.ends[0].device })
        }
        let isLinked = { (end: Endpoint) in linkAt[end] != nil }
        let unresolved = frames.unresolvedPorts(isLinked: isLinked)
        accept(CounterMatching.links(of: unresolved, self, isLinked: isLinked))
        return (links.compactMap(\.self), undecided.union(unresolved.map(\.end.device)))
    }

    /// Whether counters show more than two stations. Without packet counts, a doubtful new link waits for them.
    private func isSharedSegment(_ link: FabricLink) -> Bool {
        let hasCounts = link.ends.allSatisfy { !inventory.devices[$0.device].series.isEmpty }
        if hasCounts { return inventory.receivesMoreThanSent(link.ends[0], link.ends[1]) }
        return known[link.ends] == nil && inventory.mayReceiveMoreThanSent(link.ends[0], link.ends[1])
    }

    /// Whether the cable may have been moved since: a port has come up again, or its switch is no longer heard.
    private func mayHaveMoved(_ end: Endpoint, since seen: Int64) -> Bool {
        if inventory.devices[end.device].isSilent(at: now), seen <= inventory.devices[end.device].lastArrival {
            return true
        }
        return inventory.counters(end).map { $0.hasChanged && $0.status == .up && $0.statusSince > seen } ?? false
    }

    /// Such evidence yields to newer evidence, instead of making it ambiguous.
    private func withoutReplaced(_ proposals: [FabricLink]) -> [FabricLink] {
        let isOld = proposals.map { link in link.ends.contains { mayHaveMoved($0, since: link.evidence[0].seen) } }
        guard isOld.contains(true) else { return proposals }
        var newest: [Endpoint: (seen: Int64, ends: [Endpoint])] = [:]
        for link in proposals {
            let seen = link.evidence[0].seen
            for end in link.ends where seen > newest[end]?.seen ?? .min { newest[end] = (seen, link.ends) }
        }
        return zip(proposals, isOld).filter { link, isOld in
            !isOld
                || link.ends.compactMap { newest[$0] }.allSatisfy {
                    $0.ends == link.ends || $0.seen == link.evidence[0].seen
                }
        }.map(\.0)
    }

    /// nil unless it connects two switches. A server's port must remain an edge port.
    func proposal(_ a: Endpoint, _ b: Endpoint, _ evidence: LinkEvidence) -> FabricLink? {
        guard a.device != b.device, !inventory.devices[a.device].isHost, !inventory.devices[b.device].isHost else {
            return nil
        }
        var evidence = evidence
        if b < a { evidence.addresses.reverse() }
        return FabricLink(name: "", ends: [min(a, b), max(a, b)], evidence: [evidence])
    }

    /// A port that went down and came up again may have another cable.
    func isCurrent(_ seen: Int64, at port: PortState) -> Bool {
        let counters = port.counters
        let isOutdated =
            counters.hasChanged && counters.status == .up && counters.statusSince - seen > LinkDiscovery.grace / 5
        return now - seen <= LinkDiscovery.lifetime && !(isOutdated && now - counters.statusSince > LinkDiscovery.grace)
    }

    func forEachPort(_ body: (_ device: Int, PortState) -> Void) {
        for index in scope where !inventory.devices[index].isHost {
            let device = inventory.devices[index]
            // By index, because an iterator would copy each port.
            for port in device.ports.indices { body(index, device.ports[port]) }
        }
    }

    // MARK: LAGs

    private var lacpLinks: [FabricLink] {
        var ports = UniqueIndex<[UInt64], Endpoint>()
        var found: [(Endpoint, LACPNeighbor)] = []
        forEachPort { device, port in
            guard let lacp = port.lacp, isCurrent(lacp.seen, at: port) else { return }
            found.append((Endpoint(device: device, ifIndex: port.ifIndex), lacp))
            ports.add([lacp.local, lacp.remote], Endpoint(device: device, ifIndex: port.ifIndex))
        }
        return found.compactMap { end, lacp in
            let evidence = LinkEvidence(
                kind: .lacp, seen: lacp.seen, addresses: [lacp.local, lacp.remote].map { MACAddress($0 >> 16) })
            return ports[[lacp.remote, lacp.local]].flatMap { proposal(end, $0, evidence) }
        }
    }

    /// The switches of an MLAG pair have one system ID, so their LAGs are ambiguous or differ in their number of
    /// members.
    private var lagLinks: [FabricLink] {
        var lags = UniqueIndex<[MACAddress], Endpoint>()
        var found: [(Endpoint, [MACAddress], seen: Int64)] = []
        forEachPort { device, port in
            guard let lag = port.aggregation, lag.ifIndex != port.ifIndex, let actor = lag.actor,
                let partner = lag.partner
            else { return }
            found.append((inventory.logicalPort(port, of: device), [actor, partner], port.counters.polled))
            lags.add([actor, partner], inventory.logicalPort(port, of: device))
        }
        return found.compactMap { end, systems, seen in
            guard lags[systems] == end, let other = lags[systems.reversed()],
                inventory.physicalPorts(end).count == inventory.physicalPorts(other).count
            else { return nil }
            // Until all ports have been polled, the only known members at the two ends may belong to different cables.
            let isKnown =
                inventory.devices[end.device].hasPolledAllPorts && inventory.devices[other.device].hasPolledAllPorts
            guard isKnown || inventory.lags[end] != nil else { return nil }
            return proposal(end, other, LinkEvidence(kind: .lag, seen: seen, addresses: systems))
        }
    }

    // MARK: LLDP

    /// The proposals of the LLDP-MIB, and those of sampled frames.
    private var lldpLinks: [[FabricLink]] {
        var sampled: [(Endpoint, LLDPNeighbor)] = []
        forEachPort { device, port in
            guard let neighbor = port.lldp, isCurrent(neighbor.seen, at: port) else { return }
            sampled.append((Endpoint(device: device, ifIndex: port.ifIndex), neighbor))
        }
        let walked = scope.flatMap { device in
            (polled[inventory.devices[device].agent]?.neighbors ?? []).map {
                (Endpoint(device: device, ifIndex: $0), $1)
            }
        }
        guard !walked.isEmpty || !sampled.isEmpty else { return [] }
        var directory = LLDPDirectory(inventory, polled: Array(polled.values))
        return [(LinkEvidence.Kind.lldpMIB, walked), (.lldp, sampled)].map { kind, neighbors in
            neighbors.compactMap { end, neighbor in
                directory.endpoint(of: neighbor).flatMap {
                    proposal(end, $0, LinkEvidence(kind: kind, seen: neighbor.seen))
                }
            }
        }
    }
}
