// Recognizes a switch under a new agent address. The new agent must have begun when the old one had ended, two of their
// attributes must agree, and neither may have a second such match.

package import AgentCoverage
package import AgentRecords
package import Bytes

extension StoredInventory {
    static let newAddressReason = "the switch reports under a new address"
    private static let attributesMin = 2
    /// How long a new agent has to show its attributes.
    static let recognitionTime = Nanoseconds.hour
    /// Datagrams of the old agent may still be on their way.
    private static let overlapMax = 2 * Nanoseconds.second
    /// Bounds the comparisons for each new agent. More that share an attribute are ambiguous anyway.
    private static let candidatesMax = 64
    /// Host names that identify no switch.
    private static let defaultNames: Set = [
        "", "localhost", "localhost.localdomain", "sonic", "cumulus", "switch", "router", "vyos", "openwrt",
    ]

    package var identities: IdentityHistory { IdentityHistory(pasts) }

    /// Also has the switches that have left the inventory, whose history would otherwise fall apart.
    /// - Parameter recorded: the last past that was recorded at each address.
    package func identities(adding recorded: [IPAddress: SwitchPast]) -> IdentityHistory {
        var all = pasts
        let vacated = Dictionary(grouping: (Array(all.values) + recorded.values).flatMap(\.addresses), by: \.address)
        for (agent, var past) in recorded where switches.index(forKey: agent) == nil {
            let hasMovedOn = vacated[agent, default: []].contains { $0.until > past.arrived ?? 0 }
            guard !hasMovedOn else { continue }
            for (index, former) in past.addresses.enumerated() where former.reused == nil {
                past.addresses[index].reused = switches[former.address]?.addressSince
            }
            all[agent] = past
        }
        return IdentityHistory(all)
    }

    private var pasts: [IPAddress: SwitchPast] {
        // Iterating over the records would copy each.
        let moved = switches.indices.filter { !switches.values[$0].past.isEmpty }
        return Dictionary(uniqueKeysWithValues: moved.map { (switches.keys[$0], switches.values[$0].past) })
    }

    /// The current address for each former one that no other agent has taken.
    package var currentAddresses: [IPAddress: IPAddress] {
        let pairs = pasts.flatMap { agent, past in
            past.addresses.filter { $0.reused == nil }.map { ($0.address, agent) }
        }
        return Dictionary(pairs, uniquingKeysWith: min)
    }

    /// The addresses that switches have left lately, each with the time for which its switch was then silent.
    /// That is `Int64.max` if it is unknown. Unit: nanoseconds.
    package var vacatedAddresses: [IPAddress: Int64] {
        var downtimes = retired.filter { hasLeft($0.key) }.mapValues { _ in Int64.max }
        guard !downtimes.isEmpty else { return [:] }
        for record in switches.values {
            guard let former = record.past.addresses.last, hasLeft(former.address) else { continue }
            let downtime = max(former.until, record.returned ?? 0) - former.until
            downtimes[former.address] = former.reused == nil ? downtime : nil
        }
        return downtimes
    }

    /// Whether a switch has left this address so recently that shards may still have its state.
    package func hasLeft(_ agent: IPAddress) -> Bool { retired[agent]?.reason == StoredInventory.newAddressReason }

    /// Gives the records of switches that have changed their address to the new one.
    /// - Parameter devices: all of them.
    package mutating func followAddresses(of devices: [DeviceState], at now: Int64) {
        let arrivals = Dictionary(
            devices.indices.map { (devices[$0].agent, devices[$0].lastArrival) }, uniquingKeysWith: max)
        noteReusedAddresses(devices)
        keepDisplacedSwitches(at: now)
        var overdue: [IPAddress: Switch] = [:]
        for index in switches.indices {
            let agent = switches.keys[index]
            let lastSeen = arrivals[agent] ?? switches.values[index].lastSeen
            guard now - lastSeen > switches.values[index].pollingInterval else { continue }
            overdue[agent] = switches.values[index]
            overdue[agent]?.lastSeen = lastSeen
        }
        var missing = overdue
        for (agent, takeover) in takeovers where overdue[agent] == nil {
            guard var record = takeover.predecessor else { continue }
            // When it has left the address is unknown.
            record.lastSeen = record.addressSince
            missing[agent] = record
        }
        guard let earliestEnd = missing.values.map(\.lastSeen).min() else { return }
        let newcomers = devices.filter { device in
            let start = start(of: device)
            let isNew =
                start + StoredInventory.overlapMax > earliestEnd && now - start < StoredInventory.recognitionTime
            return isNew && overdue[device.agent] == nil && device.lastArrival > retired[device.agent]?.time ?? .min
        }
        guard !newcomers.isEmpty else { return }
        var moves: [IPAddress: IPAddress] = [:]
        for (old, device) in matches(of: newcomers, among: missing) {
            guard let record = missing[old] else { continue }
            let isDisplaced = overdue.removeValue(forKey: old) == nil
            if isDisplaced || takeovers[device.agent] != nil {
                movePast(of: record, from: old, to: device, isDisplaced: isDisplaced, at: now)
            } else {
                move(record, from: old, to: device, at: now)
                moves[old] = device.agent
            }
        }
        if !moves.isEmpty { moveLinks { SwitchPort(moves[$0.agent] ?? $0.agent, $0.ifIndex) } }
        retireReplaced(overdue, by: newcomers.filter { takeovers[$0.agent] == nil }, among: devices, at: now)
    }

    func start(of device: DeviceState) -> Int64 {
        let known = takeovers[device.agent]?.time ?? switches[device.agent]?.addressSince
        return known ?? max(device.firstArrival, retired[device.agent]?.time ?? .min)
    }

    static func distinctive(_ name: String?) -> String? {
        name.flatMap { defaultNames.contains($0.lowercased()) ? nil : $0 }
    }

    /// The new agents by their old addresses.
    private func matches(of newcomers: [DeviceState], among overdue: [IPAddress: Switch]) -> [IPAddress: DeviceState] {
        var byName: [String: Set<IPAddress>] = [:]
        var byMAC: [MACAddress: Set<IPAddress>] = [:]
        var byDatapath: [UInt64: Set<IPAddress>] = [:]
        for (agent, record) in overdue {
            if let id = record.fingerprint.datapathID { byDatapath[id, default: []].insert(agent) }
            if let name = record.hostName { byName[name, default: []].insert(agent) }
            for mac in record.fingerprint.cables.flatMap({ [$0.local, $0.remote] }) {
                byMAC[mac, default: []].insert(agent)
            }
        }
        let new = Set(newcomers.map(\.agent))
        let shared = (local: sharedAddresses(\.local, without: new), remote: sharedAddresses(\.remote, without: new))
        var successors = UniqueIndex<IPAddress, Int>()
        var predecessors = UniqueIndex<Int, IPAddress>()
        for (index, device) in newcomers.enumerated() where !device.isHost || device.node != nil {
            var groups = device.ports.flatMap { [byMAC[$0.frames.pair.local], byMAC[$0.frames.pair.remote]] }
            groups.append(device.hostName.flatMap { byName[$0] })
            groups.append(device.datapathID.flatMap { byDatapath[$0] })
            for agent in Set(groups.compactMap(\.self).filter { $0.count <= StoredInventory.candidatesMax }.joined()) {
                guard agent != device.agent, let record = overdue[agent] else { continue }
                guard isSame(record, device, shared: shared) else { continue }
                successors.add(agent, index)
                predecessors.add(index, agent)
            }
        }
        var found: [IPAddress: DeviceState] = [:]
        for (index, device) in newcomers.enumerated() {
            if let old = predecessors[index], successors[old] == index { found[old] = device }
        }
        return found
    }

    private func sharedAddresses(_ end: (Fingerprint.Cable) -> MACAddress, without newcomers: Set<IPAddress>) -> Set<
        MACAddress
    > {
        var seen: Set<MACAddress> = []
        var shared: Set<MACAddress> = []
        for (agent, record) in switches where !newcomers.contains(agent) {
            for mac in Set(record.fingerprint.cables.map(end)) where !seen.insert(mac).inserted {
                shared.insert(mac)
            }
        }
        return shared
    }

    private func isSame(
        _ record: Switch, _ device: DeviceState, shared: (local: Set<MACAddress>, remote: Set<MACAddress>)
    ) -> Bool {
        let start = start(of: device)
        guard start + StoredInventory.overlapMax > record.lastSeen else { return false }
        // Its name and all its counters have arrived after one round of polls.
        guard device.pollingInterval > 0 || device.sendsOnlySamples else { return false }
        let hasOwnAddresses = record.fingerprint.hasOwnAddresses(of: device, shared: shared.local)
        let hasNeighbors = record.fingerprint.hasNeighbors(of: device, shared: shared.remote)
        let names = [record.hostName, device.hostName].compactMap(StoredInventory.distinctive)
        let hasName: Bool? = names.count == 2 ? names[0] == names[1] : nil
        if hasOwnAddresses == false, hasName != true || hasNeighbors == false { return false }
        // Switches that have only swapped their names may have the same neighbors.
        if takeovers[device.agent] != nil, hasOwnAddresses == false || hasName != true { return false }
        let hasDatapath = device.datapathID != nil && device.datapathID == record.fingerprint.datapathID
        // All switches of a model have the same ports, so those only confirm an identifier.
        let hasPorts = hasDatapath && record.hasPortNames(of: device)
        let isContinued = record.fingerprint.isContinued(by: device)
        let attributes = [hasName, hasOwnAddresses, hasNeighbors, isContinued, hasDatapath, hasPorts]
        return attributes.count { $0 == true } >= StoredInventory.attributesMin + (hasName == false ? 1 : 0)
    }

    private mutating func move(_ old: Switch, from address: IPAddress, to device: DeviceState, at now: Int64) {
        var record = old
        record.past.append(
            FormerAddress(address: address, since: old.addressSince, until: old.lastSeen), arriving: start(of: device))
        if device.facts?.hasPacketSamples == false, record.unsampled?.upperBound != .max { record.unsampled = nil }
        record.links.merge(switches[device.agent]?.links ?? [:]) { old, _ in old }
        if old.isSilent { record.returned = start(of: device) }
        record.isSilent = false
        record.lastSeen = device.lastArrival
        retire(address, because: StoredInventory.newAddressReason, at: now)
        insert(record, at: device.agent)
    }

    /// A silent switch was replaced if a new agent has its name and its cables, since sites often reuse names. Where no
    /// cables are known, its ports must do. The two are still different devices, so nothing is inherited.
    private mutating func retireReplaced(
        _ overdue: [IPAddress: Switch], by newcomers: [DeviceState], among devices: [DeviceState], at now: Int64
    ) {
        let switchCount = switches.count
        let heirs = Dictionary(grouping: newcomers.filter { !$0.isHost || $0.node != nil }, by: \.hostName)
        let namesakes = Dictionary(switches.values.compactMap(\.hostName).map { ($0, 1) }, uniquingKeysWith: +)
        for (agent, record) in overdue where now - record.lastSeen > silenceLimit(record.pollingInterval) {
            guard let name = StoredInventory.distinctive(record.hostName), namesakes[name] ?? 0 <= 2 else { continue }
            guard let heir = heirs[name]?.first(where: { start(of: $0) > record.lastSeen }) else { continue }
            // Until its second poll, it may yet turn out to be the same device.
            guard heir.pollingInterval > 0 else { continue }
            let hasPorts: Bool = record.portNames.isEmpty || record.hasPortNames(of: heir)
            let hasCables: Bool? =
                record.fingerprint.hasNeighbors(of: heir)
                ?? hasLinkReturned(of: agent, after: record.lastSeen, among: devices)
            guard hasCables ?? hasPorts else { continue }
            retire(agent, because: StoredInventory.newAddressReason, at: now)
        }
        if switches.count < switchCount { removeLinksToRetiredSwitches() }
    }

    /// Whether the far end of one of a switch's links has come up since a time; nil if it has no links.
    private func hasLinkReturned(of agent: IPAddress, after time: Int64, among devices: [DeviceState]) -> Bool? {
        let ownEnds = switches[agent]?.links.values.map { SwitchPort($0.peer, $0.peerIfIndex) } ?? []
        let farEnds = Dictionary(grouping: ownEnds, by: \.agent)
        let polls: [PortPoll] = devices.flatMap { device -> [PortPoll] in
            let stored: [UInt32] = switches[device.agent]?.links.compactMap { $1.peer == agent ? $0 : nil } ?? []
            let ifIndexes: [UInt32] = stored + farEnds[device.agent, default: []].map(\.ifIndex)
            return ifIndexes.compactMap(device.index(ofPort:)).map { device.ports[$0].counters }
        }
        return polls.isEmpty ? nil : polls.contains { $0.status == .up && $0.hasChanged && $0.statusSince > time }
    }

    private mutating func noteReusedAddresses(_ devices: [DeviceState]) {
        let current = currentAddresses
        guard !current.isEmpty else { return }
        for device in devices {
            guard let agent = current[device.agent] else { continue }
            change(agent) { record in
                guard let index = record.past.addresses.lastIndex(where: { $0.address == device.agent }) else {
                    return
                }
                let until = record.past.addresses[index].until
                guard device.lastArrival > until + StoredInventory.overlapMax else { return }
                record.past.addresses[index].reused = max(until, device.firstArrival)
            }
        }
    }
}

extension StoredInventory.Switch {
    var addressSince: Int64 { past.arrived ?? firstSeen }

    fileprivate func hasPortNames(of device: DeviceState) -> Bool {
        let names = Set(device.ports.compactMap(\.name))
        return 2 * portNames.values.count(where: names.contains) > portNames.count
    }
}
