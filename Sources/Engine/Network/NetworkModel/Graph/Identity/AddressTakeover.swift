// A switch may take the address of another before that one is missed, as when DHCP leases are swapped. The first sign
// is a new host name. That alone is a rename or a replacement, and the past stays with the address.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes

struct AddressTakeover: Equatable, Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    let time: Int64
    let hostName: String?
    /// The record before it, until that switch is found at another address.
    var predecessor: StoredInventory.Switch?
    /// Whether the present switch has got its own past.
    var isIdentified = false

    /// The switches of a swap are recognized within this time.
    fileprivate static let searchTime = 300 * Nanoseconds.second

    fileprivate func past(of predecessor: StoredInventory.Switch, at address: IPAddress, arriving: Int64) -> SwitchPast
    {
        let since = predecessor.addressSince
        let until = max(since, time - IdentityHistory.timeResolution)
        var past = predecessor.past
        past.append(FormerAddress(address: address, since: since, until: until, reused: time), arriving: arriving)
        return past
    }
}

extension StoredInventory {
    mutating func noteTakeovers(among devices: [DeviceState], at now: Int64) {
        for (address, takeover) in takeovers where abs(now - takeover.time) >= Self.recognitionTime {
            changeTakeover(of: address) { $0 = nil }
        }
        for device in devices where !device.isSilent(at: now) {
            guard var record = switches[device.agent], record.hostName != device.hostName else { continue }
            let hasNames = Self.distinctive(record.hostName) != nil && Self.distinctive(device.hostName) != nil
            guard hasNames, let namesSince = device.facts?.namesSince else { continue }
            guard device.hostName != takeovers[device.agent]?.hostName else { continue }
            // A shard takes changes in quick succession for one.
            let time = namesSince > start(of: device) ? namesSince : device.lastArrival
            // They stay with the address until they are discovered again.
            record.links = [:]
            changeTakeover(of: device.agent) {
                $0 = AddressTakeover(time: time, hostName: device.hostName, predecessor: record)
            }
        }
    }

    /// A switch whose address another known one has taken, and which reports nowhere else, is silent. Records need an
    /// address, so it gets one that no device can have.
    mutating func keepDisplacedSwitches(at now: Int64) {
        for (address, takeover) in takeovers where takeover.isIdentified {
            guard var record = takeover.predecessor else { continue }
            guard record.isSilent || now - takeover.time > AddressTakeover.searchTime else { continue }
            record.past = takeover.past(of: record, at: address, arriving: takeover.time)
            record.lastSeen = min(record.lastSeen, takeover.time)
            record.isSilent = true
            changeTakeover(of: address) { $0?.predecessor = nil }
            insert(record, at: placeholder(for: address))
        }
    }

    private func placeholder(for address: IPAddress) -> IPAddress {
        var number: UInt64 = 0
        while switches[address.placeholder(number: number)] != nil { number += 1 }
        return address.placeholder(number: number)
    }

    /// Moves only the past. The records at both addresses have followed the ports and links of their agents meanwhile.
    mutating func movePast(
        of old: Switch, from address: IPAddress, to device: DeviceState, isDisplaced: Bool, at now: Int64
    ) {
        guard let current = switches[device.agent] else { return }
        let start = start(of: device)
        var past = old.past
        if isDisplaced, let takeover = takeovers[address] {
            past = takeover.past(of: old, at: address, arriving: start)
            changeTakeover(of: address) { $0?.predecessor = nil }
            if !takeover.isIdentified { replacePast(at: address, with: SwitchPast(), firstSeen: takeover.time) }
        } else {
            past.append(FormerAddress(address: address, since: old.addressSince, until: old.lastSeen), arriving: start)
            retire(address, because: Self.newAddressReason, at: now)
            removeLinksToRetiredSwitches()
        }
        let moves = old.portMoves(to: current)
        if !moves.isEmpty { past.append(Renumbering(period: start...max(start, now), moves: moves)) }
        replacePast(at: device.agent, with: past, firstSeen: old.firstSeen)
        change(device.agent) { record in
            record.unsampled = old.unsampled
            record.unsampledPeak = old.unsampledPeak
            record.unsampledPorts = PortMoves(moves).applied(to: old.unsampledPorts)
        }
        changeTakeover(of: device.agent) { $0?.isIdentified = true }
    }

    private mutating func replacePast(at agent: IPAddress, with past: SwitchPast, firstSeen: Int64) {
        change(agent) { record in
            record.past = past
            record.firstSeen = firstSeen
        }
    }
}

extension StoredInventory.Switch {
    fileprivate func portMoves(to later: Self) -> [UInt32: UInt32] {
        let ifIndexes = Dictionary(later.portNames.map { ($1, $0) }, uniquingKeysWith: min)
        return portNames.compactMapValues { ifIndexes[$0] }.filter { $0.key != $0.value }
    }
}
