// The switches and links that Weir has seen. Shards forget an agent minutes after its last datagram, and everything
// when they restart; this remains until it is retired, so that a dead switch or a cut cable does not simply disappear.

internal import AgentCoverage
internal import AgentRecords
package import Bytes
internal import Labels
internal import NetworkTopology

package struct StoredInventory: Sendable {
    package private(set) var switches: [IPAddress: Switch] = [:]
    /// Why switches have left the inventory. It is only needed until their incidents have ended and their shards have
    /// forgotten them.
    package internal(set) var retired: [IPAddress: (time: Int64, reason: String)] = [:]
    /// The switches whose stored records are outdated, and when each was last written.
    private var changed: Set<IPAddress> = [], written: [IPAddress: Int64] = [:]
    /// The switches with a change that a successor could not learn from the shards.
    private var urgent: Set<IPAddress> = []
    /// The last switch that was written while others had to wait.
    private var lastWritten: IPAddress?
    /// The switches whose links or retired ports the graph has yet to follow.
    var relinked: Set<IPAddress> = []
    private var recentLayouts: [(names: [UInt32: String], used: Set<UInt32>)] = []
    private var restored: Int64?
    private(set) var takeovers: [IPAddress: AddressTakeover] = [:]
    var unsettled: [IPAddress: UnsettledPorts] = [:]

    private static let retention = 30 * 24 * Nanoseconds.hour
    /// These bound the memory that forged datagrams can occupy.
    package static let switchesMax = 50_000, linksMax = 500_000, portsMax = 2_000
    private static let layoutsMax = 16
    /// How long a port without a known link counts as used after going down.
    package static let edgeLifetime = Nanoseconds.hour
    /// A record is rewritten this often if only its times have changed.
    private static let refreshInterval = 6 * Nanoseconds.hour

    package init() {}

    /// Adds stored switches. What is already known about them is newer, but may lack what has not been heard since the
    /// start.
    /// - Parameter lastListening: when Weir last confirmed that the switches that were not silent were reporting.
    package mutating func restore(_ stored: [IPAddress: Switch], lastListening: Int64?, at now: Int64) {
        restored = now
        relinked.formUnion(stored.keys)
        for (agent, var record) in stored {
            written[agent] = record.lastSeen
            if let takeover = record.storedTakeover.popLast(), takeovers[agent] == nil { takeovers[agent] = takeover }
            if !record.isSilent { record.lastSeen = max(record.lastSeen, lastListening ?? 0) }
            if let current = switches[agent] {
                record.lastSeen = current.lastSeen
                record.isSilent = current.isSilent
                record.links.merge(current.links) { $1 }
            }
            switches[agent] = sharingPorts(record)
        }
    }

    /// Nothing expires in the first hour after a start, because a machine may boot with a wrong clock.
    private func hasExpired(_ lastSeen: Int64, at now: Int64) -> Bool {
        now - lastSeen > StoredInventory.retention && restored.map { abs(now - $0) > Nanoseconds.hour } ?? true
    }

    /// The switches to store; nil for those to delete.
    /// - Parameter limit: of the records that a successor could learn again from the shards. The others wait.
    package mutating func takeChanges(limit: Int = .max) -> [(agent: IPAddress, record: Switch?)] {
        var taken = changed.ordered()
        if taken.count > limit {
            let start = lastWritten.flatMap { last in taken.firstIndex { $0 > last } } ?? 0
            let turn = start..<min(start + limit, taken.count)
            lastWritten = taken[turn].last
            let due = taken.indices.filter { turn.contains($0) || urgent.contains(taken[$0]) }
            taken = due.map { taken[$0] }
        }
        changed.subtract(taken)
        urgent = []
        for agent in taken { written[agent] = switches[agent]?.lastSeen }
        return taken.map { ($0, recordToStore(of: $0)) }
    }

    package func recordToStore(of agent: IPAddress) -> Switch? {
        var record = switches[agent]
        if let takeover = takeovers[agent] { record?.storedTakeover = [takeover] }
        return record
    }

    /// It is stored with the new name, without which a successor would find it again.
    mutating func changeTakeover(of address: IPAddress, _ body: (inout AddressTakeover?) -> Void) {
        body(&takeovers[address])
        changed.insert(address)
        let isSwap = takeovers[address].map { $0.isIdentified || $0.predecessor == nil } ?? false
        if isSwap { urgent.insert(address) }
    }

    /// The limits that keep further switches or links from being stored.
    package var reachedLimits: [String] {
        var limits: [String] = []
        if switches.count >= Self.switchesMax { limits.append("\(Self.switchesMax) switches") }
        if linkCount >= Self.linksMax { limits.append("\(Self.linksMax) links") }
        if switches.values.contains(where: { $0.usedPorts.count >= Self.portsMax }) {
            limits.append("\(Self.portsMax) ports of one switch")
        }
        return limits
    }

    private var linkCount: Int { switches.values.reduce(0) { $0 + $1.links.count } }

    /// For changes that must be stored.
    package mutating func change(_ agent: IPAddress, isUrgent: Bool = true, _ body: (inout Switch) -> Void) {
        guard var record = switches[agent] else { return }
        body(&record)
        guard record != switches[agent] else { return }
        switches[agent] = record
        changed.insert(agent)
        if isUrgent { urgent.insert(agent) }
    }

    package mutating func note(arrival: Int64, from agent: IPAddress) {
        guard let firstSeen = switches[agent]?.noteSeen(at: arrival) else { return }
        // After the clock was set back, the switch would otherwise seem to be its own successor, or a new
        // agent that may yet turn out to be a server.
        if firstSeen > arrival {
            change(agent) { $0.firstSeen = max(0, arrival - $0.pollingInterval) }
        }
        if let last = written[agent], abs(arrival - last) > StoredInventory.refreshInterval { changed.insert(agent) }
    }

    /// Switches of one model and role have the same ports, which are then in memory only once.
    private mutating func sharingPorts(_ record: Switch) -> Switch {
        var record = record
        if let layout = recentLayouts.first(where: { $0.used == record.usedPorts && $0.names == record.portNames }) {
            (record.portNames, record.usedPorts) = layout
        } else {
            recentLayouts = [(record.portNames, record.usedPorts)] + recentLayouts.prefix(Self.layoutsMax - 1)
        }
        return record
    }

    mutating func insert(_ record: Switch, at agent: IPAddress) {
        switches[agent] = sharingPorts(record)
        retired[agent] = nil
        if !record.past.isEmpty { urgent.insert(agent) }
        relinked.insert(agent)
        changed.insert(agent)
    }

    /// Adds the switches among some devices, updates their names, and removes those that have expired.
    mutating func admit(_ devices: [DeviceState], topology: Topology, at now: Int64) {
        retired = retired.filter { abs(now - $0.value.time) < Nanoseconds.hour }
        for device in devices where !device.isHost || device.node != nil {
            let interval = device.sendsOnlySamples ? SilenceRule.defaultInterval : device.pollingInterval
            if switches[device.agent] == nil, interval > 0, switches.count < StoredInventory.switchesMax,
                device.lastArrival > retired[device.agent]?.time ?? .min
            {
                // The shard may still have the agent that has left this address.
                let start = hasLeft(device.agent) ? device.lastArrival : device.firstArrival
                var record = Switch(
                    pollingInterval: interval, firstSeen: start, lastSeen: device.lastArrival)
                PortNames(device, topology).record(in: &record)
                record.describe(device, at: now)
                record.fingerprint.update(from: device)
                insert(record, at: device.agent)
            }
            guard unsettled[device.agent] == nil else { continue }
            guard !device.isSilent(at: now) || switches[device.agent]?.hostName == nil else { continue }
            let hasRetiredPorts = switches[device.agent]?.retiredPorts.isEmpty == false
            change(device.agent, isUrgent: hasRetiredPorts) { $0.describe(device, at: now) }
            // After a restart of Weir, only its name shows whether the same switch still has the address.
            let awaitsName = device.hostName == nil && switches[device.agent]?.hostName != nil
            guard !awaitsName || device.hasPolledAllPorts else { continue }
            // It differs with every poll, so it is stored only when it first has cables, and along with other changes.
            let hadCables = switches[device.agent]?.fingerprint.cables.isEmpty == false
            switches[device.agent]?.fingerprint.update(from: device)
            if !hadCables, switches[device.agent]?.fingerprint.cables.isEmpty == false { changed.insert(device.agent) }
        }
        let retiredCount = retired.count
        defer { if retired.count > retiredCount { removeLinksToRetiredSwitches() } }
        // A server is taken for a switch until it has sent enough to tell them apart.
        for device in devices where device.isHost && device.node == nil && !device.isSilent(at: now) {
            guard let record = switches[device.agent], record.node == nil, record.firstSeen == device.firstArrival
            else { continue }
            retire(device.agent, because: "the agent is a server", at: now)
        }
        for (agent, record) in switches where record.isSilent && hasExpired(record.lastSeen, at: now) {
            retire(agent, because: "the switch was not heard for 30 days", at: now)
        }
    }

    // MARK: Links

    /// Whether a link is one cable of a stored link between LAGs, some of whose members have no LAG record now. It must
    /// not replace that.
    func hasLAGLink(containing link: FabricLink, _ inventory: Inventory) -> Bool {
        let lags: [Endpoint] = link.ends.compactMap { inventory.lag(of: $0) }
        guard lags.count == 2, let stored = self.link(startingAt: inventory.switchPort(lags[0])),
            inventory.endpoint(stored.peer, stored.peerIfIndex) == lags[1]
        else { return false }
        return lags.contains(where: inventory.hasMemberWithoutRecord)
    }

    func link(startingAt port: SwitchPort) -> Link? { switches[port.agent]?.links[port.ifIndex] }

    /// Ends a stored link if another has replaced it, or if it has expired.
    private mutating func review(linkAt first: Endpoint, in graph: NetworkGraph) {
        let port = graph.inventory.switchPort(first)
        guard let link = link(startingAt: port), isSettled(port.agent, link.peer) else { return }
        let inventory = graph.inventory
        let peer = inventory.endpoint(link.peer, link.peerIfIndex)
        let ends = peer.map { [first, $0] } ?? [first]
        let ports = ends + ends.flatMap { inventory.lags[$0] ?? [] }
        let own = LinkTable.Ends(first: first, second: peer)
        let others = ports.compactMap { graph.known.ends(at: $0) == own ? nil : graph.confirmedLink(at: $0) }
        if !others.isEmpty {
            endLink(of: port.agent, port.ifIndex, at: graph.time)
            // Otherwise only the level has changed, between a LAG and its members.
            let hasLAG = (ends + others.flatMap(\.ends)).contains { inventory.lags[$0] != nil }
            guard !hasLAG || others.contains(where: { $0.ends.map(\.device) != ends.map(\.device) }) else { return }
            let unused = ends.filter { graph.confirmedLink(at: $0) == nil }.flatMap(inventory.physicalPorts)
            retirePorts(unused.filter { inventory.counters($0)?.status ?? .unknown != .unknown }, in: inventory)
        } else if let near = inventory.lastUp(first), let far = peer.flatMap({ inventory.lastUp($0) }) {
            guard let index = switches.index(forKey: port.agent) else { return }
            switches.values[index].links[port.ifIndex]?.lastSeen = min(near, far)
        } else if hasExpired(link.lastSeen, at: graph.time) {
            endLink(of: port.agent, port.ifIndex, at: link.lastSeen)
            retirePorts(ends, in: inventory)
        }
    }

    /// Stores the links that the graph has confirmed at some ports, and removes those that they replace.
    mutating func remember(linksAt ports: [Endpoint], of graph: NetworkGraph) {
        let inventory = graph.inventory
        guard !ports.isEmpty else { return }
        for port in ports { review(linkAt: port, in: graph) }
        var count = linkCount
        for port in ports {
            guard let ends = graph.known.ends(at: port), ends.first == port, let far = ends.second else { continue }
            let agent = inventory.devices[port.device].agent
            let peer = inventory.devices[far.device].agent
            guard let index = switches.index(forKey: agent), switches.index(forKey: peer) != nil else { continue }
            guard graph.hasConfirmedLink(at: port), isSettled(agent, peer) else { continue }
            let known = switches[agent]?.links[port.ifIndex]
            let hasRoom = count < Self.linksMax && switches[agent]?.links.count ?? 0 < Self.portsMax
            guard known != nil || hasRoom else { continue }
            let current = Link(
                peer: peer, peerIfIndex: far.ifIndex, portName: inventory.portName(port),
                peerPortName: inventory.portName(far), lastSeen: known?.lastSeen ?? graph.time,
                since: known == nil ? graph.time : known?.since)
            if known == nil { count += 1 }
            guard known != current else { continue }
            switches.values[index].links[port.ifIndex] = current
            changed.insert(agent)
        }
    }

    /// Whether it is known which port each ifIndex of two switches stands for.
    private func isSettled(_ agent: IPAddress, _ peer: IPAddress) -> Bool {
        unsettled[agent] == nil && unsettled[peer] == nil
    }

    private mutating func endLink(of agent: IPAddress, _ ifIndex: UInt32, at time: Int64) {
        relinked.insert(agent)
        change(agent) { record in
            guard let link = record.links.removeValue(forKey: ifIndex) else { return }
            record.add(FormerLink(ifIndex: ifIndex, link: link, until: time))
        }
    }

    /// Follows ports to new addresses or ifIndexes. Each link stays in the record of its lower end.
    /// - Parameter current: nil for a port that no longer exists.
    mutating func moveLinks(to current: (SwitchPort) -> SwitchPort?) {
        var moved: [(near: SwitchPort, link: Link)] = []
        for (agent, record) in switches {
            for (ifIndex, var link) in record.links {
                let old = [SwitchPort(agent, ifIndex), SwitchPort(link.peer, link.peerIfIndex)]
                let new = old.compactMap(current)
                let ends = new.ordered()
                guard ends != old else { continue }
                relinked.formUnion((old + new).map(\.agent))
                change(agent) { $0.links[ifIndex] = nil }
                guard ends.count == 2, ends[0].agent != ends[1].agent else { continue }
                if ends != new { (link.portName, link.peerPortName) = (link.peerPortName, link.portName) }
                link.peer = ends[1].agent
                link.peerIfIndex = ends[1].ifIndex
                moved.append((ends[0], link))
            }
        }
        // Of a link that was discovered again meanwhile, the older entry remains.
        for (near, link) in moved.ordered(by: { $0.link.since ?? 0 > $1.link.since ?? 0 }) {
            change(near.agent) { $0.links[near.ifIndex] = link }
        }
    }

    // MARK: Retiring

    package mutating func retire(_ agent: IPAddress, because reason: String, at now: Int64) {
        switches[agent] = nil
        unsettled[agent] = nil
        takeovers[agent] = nil
        retired[agent] = (now, reason)
        urgent.insert(agent)
        relinked.insert(agent)
        changed.insert(agent)
    }

    /// Gives the former links of a switch to their other ends, so that they outlast its record.
    package mutating func handOverFormerLinks(of agent: IPAddress) {
        for former in switches[agent]?.formerLinks ?? [] {
            var link = former.link
            (link.peer, link.peerIfIndex) = (agent, former.ifIndex)
            (link.portName, link.peerPortName) = (link.peerPortName, link.portName)
            change(former.link.peer) {
                $0.add(FormerLink(ifIndex: former.link.peerIfIndex, link: link, until: former.until))
            }
        }
    }

    /// Call it after retiring switches.
    package mutating func removeLinksToRetiredSwitches() {
        guard !retired.isEmpty else { return }
        for (agent, record) in switches {
            for (ifIndex, link) in record.links {
                if let time = retired[link.peer]?.time { endLink(of: agent, ifIndex, at: time) }
            }
        }
    }

    package mutating func retire(_ link: FabricLink, in inventory: Inventory, at now: Int64) {
        endLink(of: inventory.devices[link.ends[0].device].agent, link.ends[0].ifIndex, at: now)
        retirePorts(link.ends, in: inventory)
    }

    package mutating func retirePorts(_ ends: [Endpoint], in inventory: Inventory) {
        for port in ends.flatMap(inventory.physicalPorts) where inventory.counters(port)?.status != .up {
            relinked.insert(inventory.devices[port.device].agent)
            change(inventory.devices[port.device].agent) { record in
                if record.retiredPorts.count < StoredInventory.portsMax { record.retiredPorts.insert(port.ifIndex) }
            }
        }
    }

    package func isRetired(_ agent: IPAddress, _ ifIndex: UInt32) -> Bool {
        switches[agent]?.retiredPorts.contains(ifIndex) ?? false
    }
}

extension Inventory {
    /// The latest time at which a poll showed a port, or a member of a LAG, up.
    fileprivate func lastUp(_ end: Endpoint) -> Int64? {
        var latest: Int64?
        forEachPort(of: end) { poll, _ in
            if poll.status == .up { latest = max(poll.polled, latest ?? .min) }
        }
        return latest
    }
}
