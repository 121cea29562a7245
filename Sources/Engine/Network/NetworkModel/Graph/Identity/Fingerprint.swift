// The attributes by which a switch is recognized under another address.

internal import AgentRecords
internal import Bytes

struct Fingerprint: Equatable, Sendable {
    /// The MAC addresses at a port with one neighbor.
    struct Cable: Equatable, Sendable {
        let ifIndex: UInt32, name: String?
        let local: MACAddress, remote: MACAddress
    }

    struct Counters: Equatable, Sendable {
        let octets: Double, octetsPerSecond: Double
        let polled: Int64
    }

    /// The busiest ones, which are the first to be sampled again.
    var cables: [Cable] = []
    var counters: Counters?
    /// Open vSwitch reports no host name, and a bridge has no MAC addresses of its own in frames.
    var datapathID: UInt64?

    static let cablesMax = 8

    /// Retains what a shard that has started afresh does not have yet.
    mutating func update(from device: DeviceState) {
        counters = Counters(device) ?? counters
        datapathID = device.datapathID ?? datapathID
        let ports = device.ports
        var busiest: [(samples: UInt32, index: Int)] = []
        for index in ports.indices where ports[index].frames.isPointToPoint {
            let samples = ports[index].frames.samples
            busiest.insert((samples, index), at: busiest.firstIndex { $0.samples < samples } ?? busiest.count)
            if busiest.count > Fingerprint.cablesMax { busiest.removeLast() }
        }
        guard !busiest.isEmpty else { return }
        cables = busiest.map { ports[$0.index] }.map {
            Cable(ifIndex: $0.ifIndex, name: $0.name, local: $0.frames.pair.local, remote: $0.frames.pair.remote)
        }
    }

    /// Whether most ports of a device have the same MAC address as before; nil if none can be compared.
    /// - Parameter shared: addresses that identify no device, such as that of an anycast gateway.
    func hasOwnAddresses(of device: DeviceState, shared: Set<MACAddress>) -> Bool? {
        majority(of: device) { cable, pair in
            shared.contains(cable.local) || cable.local.isOfVirtualRouter ? nil : cable.local == pair.local
        }
    }

    /// Whether most ports of a device have the same neighbor as before; nil if none can be compared.
    /// - Parameter shared: addresses that several switches see, such as that of a spine with one for all its ports.
    func hasNeighbors(of device: DeviceState, shared: Set<MACAddress> = []) -> Bool? {
        majority(of: device) { cable, pair in
            guard cable.remote == pair.remote else { return false }
            return shared.contains(cable.remote) ? nil : true
        }
    }

    /// Whether the counters of a device have grown from these by about what their rates explain.
    func isContinued(by device: DeviceState) -> Bool {
        guard let old = counters, let new = Counters(device) else { return false }
        // The ports of each sum were polled over one interval.
        let seconds = Double(new.polled - old.polled + device.pollingInterval) / 1e9
        let growthMax = 2 * max(old.octetsPerSecond, new.octetsPerSecond) * seconds
        let isDistinctive = growthMax < old.octets
        return isDistinctive && new.octets >= old.octets && new.octets - old.octets <= growthMax
    }

    private func majority(of device: DeviceState, _ agrees: (Cable, PortFrames.Pair) -> Bool?) -> Bool? {
        let votes = cables.compactMap { cable -> Bool? in
            let named = cable.name.flatMap { name in device.ports.firstIndex { $0.name == name } }
            guard let index = named ?? device.index(ofPort: cable.ifIndex) else { return nil }
            let frames = device.ports[index].frames
            return frames.isPointToPoint ? agrees(cable, frames.pair) : nil
        }
        return votes.isEmpty ? nil : 2 * votes.count { $0 } > votes.count
    }
}

extension Fingerprint.Counters {
    fileprivate init?(_ device: DeviceState) {
        let rates = device.ports.map { Double($0.counters.inputRate + $0.counters.outputRate) / 8 }.filter(\.isFinite)
        guard let facts = device.facts, facts.octets > 0, !rates.isEmpty else { return nil }
        self.init(octets: Double(facts.octets), octetsPerSecond: rates.reduce(0, +), polled: device.lastPoll)
    }
}

extension MACAddress {
    /// VRRP (RFC 9568) and HSRP.
    fileprivate var isOfVirtualRouter: Bool { [0x0000_5E00, 0x0000_0C07, 0x0000_0C9F].contains(bits >> 16) }
}

extension DeviceState {
    var datapathID: UInt64? { facts.flatMap { $0.datapathID == 0 ? nil : $0.datapathID } }
    var lastPoll: Int64 { ports.indices.reduce(0) { max($0, ports[$1].counters.polled) } }
}
