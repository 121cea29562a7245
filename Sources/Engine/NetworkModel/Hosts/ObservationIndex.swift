// Observations of hosts by MAC address, IP address and agent, in bounded memory.

package import Bytes

package struct ObservationIndex: Sendable {
    private var byMAC: [MACAddress: [HostObservation]] = [:]
    private var macsOfAddress = MACsOfAddresses()
    private var macsAtAgent: [IPAddress: Set<MACAddress>] = [:]
    private var countAtAgent: [IPAddress: Int] = [:]
    package private(set) var count = 0

    /// About 300 bytes each. It allows for 750,000 hosts with two addresses at two ports.
    static let countMax = 3_000_000
    /// Forged source addresses at one switch must not displace the hosts of others.
    static let perAgentMax = 32_768
    /// These two bound the work for an observation. The oldest gives way.
    static let perMACMax = 256, macsPerAddressMax = 64

    subscript(mac: MACAddress) -> [HostObservation] { byMAC[mac] ?? [] }

    subscript(address: IPAddress) -> [HostObservation] {
        macs(of: address).flatMap { self[$0].filter { $0.key.address == address } }
    }

    package var addresses: [IPAddress] { macsOfAddress.addresses }

    package func agents(thatSaw address: IPAddress) -> [IPAddress] { self[address].map(\.key.agent) }

    func macs(of address: IPAddress) -> [MACAddress] { macsOfAddress[address] }

    /// In no particular order.
    package func matching(_ filter: ObservationFilter, in interval: Range<Int64>) -> [HostObservation] {
        let found: [HostObservation] =
            switch filter {
            case .address(let address): self[address].filter { $0.key.isReceived }
            case .macs(let macs): macs.flatMap { self[$0] }.filter { $0.key.isReceived }
            case .adapters(let macs): macs.flatMap { self[$0] }
            case .ports(let agents, let inputs):
                agents.flatMap(received(by:)).filter { inputs.contains(0) || inputs.contains($0.key.input) }
            }
        return found.compactMap { $0.clamped(to: interval) }
    }

    private func received(by agent: IPAddress) -> [HostObservation] {
        macsAtAgent[agent, default: []].flatMap { self[$0].filter { $0.key.agent == agent && $0.key.isReceived } }
    }

    /// Merges an observation into the one with the same key.
    /// - Returns: when that one was last seen before; nil if there is none.
    mutating func extend(with new: HostObservation) -> Int64? {
        guard let slot = byMAC.index(forKey: new.key.mac),
            let index = byMAC.values[slot].firstIndex(where: { $0.key == new.key })
        else { return nil }
        let last = byMAC.values[slot][index].last
        byMAC.values[slot][index].merge(new)
        return last
    }

    func hasRoom(at agent: IPAddress) -> Bool {
        count < Self.countMax && countAtAgent[agent, default: 0] < Self.perAgentMax
    }

    /// Whether it is yet another IP address of a MAC address that is full of recent ones, as in a flood with forged
    /// sources.
    func isExcess(_ new: HostObservation) -> Bool {
        let known = self[new.key.mac]
        guard known.count == Self.perMACMax else { return false }
        return known.allSatisfy { $0.key.address != new.key.address && new.last - $0.last <= HostObservation.pause }
    }

    /// Adds one with a new key.
    /// - Returns: those that it has displaced.
    mutating func insert(_ new: HostObservation) -> [HostObservation] {
        let mac = new.key.mac
        var displaced: [HostObservation] = []
        if self[mac].count == Self.perMACMax, let oldest = self[mac].min(by: { $0.last < $1.last }) {
            displaced += remove(of: mac) { $0.key == oldest.key }
        }
        if let address = new.key.address, !macs(of: address).contains(mac) {
            if macs(of: address).count == Self.macsPerAddressMax {
                displaced += remove(of: macs(of: address)[0]) { $0.key.address == address }
            }
            macsOfAddress[address].append(mac)
        }
        byMAC[mac, default: []].append(new)
        macsAtAgent[new.key.agent, default: []].insert(mac)
        countAtAgent[new.key.agent, default: 0] += 1
        count += 1
        return displaced
    }

    mutating func removeAll(where isRemoved: (HostObservation) -> Bool) -> [HostObservation] {
        let macs = byMAC.compactMap { $0.value.contains(where: isRemoved) ? $0.key : nil }
        let removed = macs.flatMap { remove(of: $0, where: isRemoved) }
        assert(isConsistent)
        return removed
    }

    private mutating func remove(of mac: MACAddress, where isRemoved: (HostObservation) -> Bool) -> [HostObservation] {
        let removed = self[mac].filter(isRemoved)
        let left = self[mac].filter { !isRemoved($0) }
        byMAC[mac] = left.isEmpty ? nil : left
        count -= removed.count
        for key in removed.map(\.key) {
            countAtAgent[key.agent]? -= 1
            if countAtAgent[key.agent] == 0 { countAtAgent[key.agent] = nil }
            if let address = key.address, !left.contains(where: { $0.key.address == address }) {
                macsOfAddress[address].removeAll { $0 == mac }
            }
            if !left.contains(where: { $0.key.agent == key.agent }) {
                macsAtAgent[key.agent]?.remove(mac)
                if macsAtAgent[key.agent]?.isEmpty == true { macsAtAgent[key.agent] = nil }
            }
        }
        return removed
    }

    /// The invariant: the indexes have exactly the entries that follow from the observations.
    var isConsistent: Bool {
        var ofAddress: [IPAddress: Set<MACAddress>] = [:]
        var atAgent: [IPAddress: Set<MACAddress>] = [:]
        let keys = byMAC.values.joined().map(\.key)
        for key in keys {
            if let address = key.address { ofAddress[address, default: []].insert(key.mac) }
            atAgent[key.agent, default: []].insert(key.mac)
        }
        let hasCounts = keys.count == count && countAtAgent.values.reduce(0, +) == count
        let hasAddresses = ofAddress.count == macsOfAddress.count && ofAddress.allSatisfy { $1 == Set(macs(of: $0)) }
        return hasCounts && atAgent == macsAtAgent && hasAddresses
    }
}

/// Most addresses have only one, which needs no array, and most are IPv4, whose keys take a sixth of the space.
private struct MACsOfAddresses: Sendable {
    private var singleV4: [UInt32: MACAddress] = [:]
    private var singleV6: [IPAddress: MACAddress] = [:]
    private var several: [IPAddress: [MACAddress]] = [:]

    var count: Int { singleV4.count + singleV6.count + several.count }
    var addresses: [IPAddress] { singleV4.keys.map(IPAddress.init(v4:)) + singleV6.keys + several.keys }

    subscript(address: IPAddress) -> [MACAddress] {
        get {
            let single = address.isIPv6 ? singleV6[address] : singleV4[UInt32(address.low)]
            return single.map { [$0] } ?? several[address] ?? []
        }
        set {
            let single = newValue.count == 1 ? newValue[0] : nil
            if address.isIPv6 { singleV6[address] = single } else { singleV4[UInt32(address.low)] = single }
            several[address] = newValue.count > 1 ? newValue : nil
        }
    }
}
