// Decides the known links at some ports again, and restores those of an earlier time.

internal import AgentCoverage
internal import AgentRecords
package import Bytes
internal import NetworkTopology

extension NetworkGraph {
    /// - Returns: those ports and all others whose links depend on them, in ascending order.
    mutating func decideLinks(
        at seeds: [Endpoint], _ discovered: DiscoveredLinks, stored: StoredInventory, polled: [IPAddress: PolledDevice]
    ) -> [Endpoint] {
        let (related, components) = components(of: seeds, discovered, stored)
        let ports = related.sorted()
        for port in ports { known.removeLinks(at: port) }
        restoreNames(of: ports, stored)
        let discovery = LinkDiscovery(inventory: inventory, stored: stored, now: time, polled: polled)
        var proposals: [LinkProposal] = []
        for component in components {
            proposals.removeAll(keepingCapacity: true)
            for port in related[component] { proposals += discovered.proposals(from: port) }
            for link in discovery.links(from: proposals.ordered { $0.origin < $1.origin }) where isInUse(link, stored) {
                known.insert(discovery.described(link), inventory)
            }
        }
        for port in ports { addRememberedLink(startingAt: port, stored) }
        return ports
    }

    /// The groups of ports whose links depend on each other. Most are the two ends of one cable.
    private func components(
        of seeds: [Endpoint], _ discovered: DiscoveredLinks, _ stored: StoredInventory
    ) -> (ports: [Endpoint], ranges: [Range<Int>]) {
        var visited = Set<Endpoint>(minimumCapacity: seeds.count / 2)
        var ports: [Endpoint] = []
        var ranges: [Range<Int>] = []
        func visit(_ port: Endpoint?) {
            if let port, port != ports.last, visited.insert(port).inserted { ports.append(port) }
        }
        var next = 0
        for seed in seeds {
            let start = next
            visit(seed)
            while next < ports.count {
                let port = ports[next]
                discovered.forEachCandidate(at: port, visit)
                let ends = known.ends(at: port)
                visit(ends?.first)
                visit(ends?.second)
                if !inventory.lagsOfDevice[port.device].isEmpty { inventory.relatives(of: port).forEach(visit) }
                visit(storedLink(startingAt: port, stored)?.peer)
                next += 1
            }
            if next > start { ranges.append(start..<next) }
        }
        return (ports, ranges)
    }

    private func storedLink(
        startingAt port: Endpoint, _ stored: StoredInventory
    ) -> (link: StoredInventory.Link, peer: Endpoint?)? {
        stored.link(startingAt: inventory.switchPort(port)).map { ($0, inventory.endpoint($0.peer, $0.peerIfIndex)) }
    }

    private mutating func restoreNames(of ports: [Endpoint], _ stored: StoredInventory) {
        func restore(_ name: String?, at end: Endpoint) {
            if inventory[end]?.name == nil, name != String(end.ifIndex) { inventory.formerPortNames[end] = name }
        }
        for port in ports where inventory.formerPortNames[port] != nil { inventory.formerPortNames[port] = nil }
        for port in ports {
            guard let (link, peer) = storedLink(startingAt: port, stored) else { continue }
            restore(link.portName, at: port)
            if let peer { restore(link.peerPortName, at: peer) }
        }
    }

    private func isInUse(_ link: FabricLink, _ stored: StoredInventory) -> Bool {
        let isRetired = link.ends.contains { end in
            let agent = inventory.devices[end.device].agent
            guard let members = inventory.lags[end] else { return stored.isRetired(agent, end.ifIndex) }
            return members.allSatisfy { stored.isRetired(agent, $0.ifIndex) }
        }
        return !isRetired && !stored.hasLAGLink(containing: link, inventory)
    }

    private mutating func addRememberedLink(startingAt port: Endpoint, _ stored: StoredInventory) {
        guard !hasConfirmedLink(at: port), case (let link, let peer?)? = storedLink(startingAt: port, stored) else {
            return
        }
        let ends = [port, peer]
        guard (ends + ends.flatMap(inventory.physicalPorts)).allSatisfy({ !hasConfirmedLink(at: $0) }) else {
            return
        }
        let evidence = [LinkEvidence(kind: .inventory, seen: link.lastSeen)]
        let name = FabricLink.name(ends.map(inventory.location))
        known.insert(FabricLink(name: name, ends: ends, evidence: evidence), inventory)
    }

    // MARK: The past

    /// Undoes the changes of links since a time. Discovery takes a while, so a link counts as older than its discovery,
    /// unless one of its ports had another link or has come up since.
    /// - Parameter facts: further former links; see `formerLinkFacts`.
    package mutating func restoreLinks(at past: Int64, from stored: StoredInventory, facts: [IPAddress: [String]]) {
        guard past < time else { return }
        var ended: [(agent: IPAddress, former: StoredInventory.FormerLink)] = []
        for (agent, record) in stored.switches {
            ended += record.formerLinks.filter { $0.existed(at: past) }.map { (agent, $0) }
            for (ifIndex, link) in record.links where link.since ?? .min > past {
                guard let end = inventory.endpoint(agent, ifIndex), let poll = inventory.counters(end) else { continue }
                let wasPluggedInLater =
                    poll.hasChanged && poll.statusSince > past && poll.statusSince <= link.since ?? .min
                if wasPluggedInLater, poll.status == .up { known.removeLinks(at: end) }
            }
        }
        for (agent, texts) in facts {
            ended += texts.compactMap(StoredInventory.FormerLink.init(fact:)).filter { $0.existed(at: past) }.map {
                (agent, $0)
            }
        }
        guard !ended.isEmpty else { return }
        let addresses = stored.currentAddresses.merging(stored.identities.currentAddresses(at: past)) { $1 }
        // The history presents samples under the current ifIndexes of their ports.
        func current(_ agent: IPAddress, _ ifIndex: UInt32, named name: String?) -> Endpoint? {
            let port = SwitchPort(addresses[agent] ?? agent, ifIndex)
            return inventory.endpoint(port.agent, name.flatMap { stored.newIfIndex(of: port, named: $0) } ?? ifIndex)
        }
        for (agent, former) in ended.ordered(by: { ($1.former.until, $0.agent) < ($0.former.until, $1.agent) }) {
            let link = former.link
            guard let near = current(agent, former.ifIndex, named: link.portName) else { continue }
            let far = current(link.peer, link.peerIfIndex, named: link.peerPortName)
            let retiredEnd = NetworkLocation(agent: link.peer, node: "\(link.peer)", port: link.peerPortName)
            let name = FabricLink.name([inventory.location(near), far.map(inventory.location) ?? retiredEnd])
            let evidence = [LinkEvidence(kind: .inventory, seen: link.lastSeen)]
            restore(
                FabricLink(name: name, ends: [near, far].compactMap(\.self).ordered(), evidence: evidence), at: past)
        }
    }

    private mutating func restore(_ link: FabricLink, at past: Int64) {
        let ports = link.ends + link.ends.flatMap(inventory.physicalPorts)
        for port in ports { known.removeLinks(at: port) }
        known.insert(link, inventory)
        // Otherwise the discovery may have been wrong, and the topology right all along.
        let wasUnplugged = ports.compactMap(inventory.counters).contains { $0.hasChanged && $0.statusSince > past }
        guard wasUnplugged, configured[at: link.first]?.ends != link.ends else { return }
        for port in ports { configured.removeLinks(at: port) }
        configured.insert(link, inventory)
    }
}

extension StoredInventory.FormerLink {
    /// A link with little traffic is sampled this long after it was plugged in.
    private static let discoveryTime = 600 * Nanoseconds.second

    fileprivate func existed(at time: Int64) -> Bool { time < until && link.since ?? 0 <= time + Self.discoveryTime }
}
