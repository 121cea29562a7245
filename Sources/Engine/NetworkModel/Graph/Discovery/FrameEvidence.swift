// Links from the MAC addresses of ordinary traffic. On a routed link one end receives the pair (a, b) and the other (b,
// a). So do the ports at which two hosts attach to a bridged network, and the wrong ends of parallel links; the
// conditions here exclude those.

internal import Bytes
internal import ShardEngine

/// A pair of addresses at a port, with what the port's own device shows about it.
struct Reception: Equatable, Sendable {
    enum Role {
        /// The port has several neighbors, and this is the latest pair or the one before.
        case latest, previous
        /// The port has one neighbor.
        case only
        /// In addition, the local address is the device's own.
        case routed
    }

    let pair: PortFrames.Pair
    let ifIndex: UInt32
    let role: Role
    /// Up to `samplesMin`.
    let samples: UInt8
    let hasPassedRouter: Bool
    /// Whether the local address also arrives as a source.
    let isBridged: Bool

    /// With fewer, a second neighbor or a parallel link has probably not been sampled yet.
    static let samplesMin: UInt8 = 4

    var key: EvidenceKey { EvidenceKey(pair.local) }
}

extension LinkDiscovery {
    func receptions(of device: Int) -> [Reception] {
        let ports = inventory.devices[device].ports
        let summary = AddressSummary(inventory.devices[device])
        var found: [Reception] = []
        found.reserveCapacity(ports.count)
        for index in ports.indices where ports[index].frames.samples > 0 {
            let port = ports[index]
            guard isCurrent(port.frames.seen, at: port) else { continue }
            func add(_ pair: PortFrames.Pair, as role: Reception.Role) {
                found.append(
                    Reception(
                        pair: pair, ifIndex: port.ifIndex, role: role,
                        samples: role == .routed ? min(UInt8(clamping: port.frames.samples), Reception.samplesMin) : 0,
                        hasPassedRouter: port.frames.hasPassedRouter, isBridged: summary.isSource(pair.local)))
            }
            if port.frames.isPointToPoint {
                add(port.frames.pair, as: hasOwnAddress(port, of: device, summary) ? .routed : .only)
            } else {
                add(port.frames.pair, as: .latest)
                add(port.frames.previous, as: .previous)
            }
        }
        return found.ordered { $0.pair.local < $1.pair.local }
    }

    private func hasOwnAddress(_ port: PortState, of device: Int, _ summary: AddressSummary) -> Bool {
        let frames = port.frames
        let local = frames.pair.local
        let end = inventory.logicalPort(port, of: device)
        var isOutput = port.isOutput
        var memberCount = 1
        if let members = inventory.lags[end]?.compactMap({ inventory[$0] }) {
            if members.contains(where: { $0.frames.samples > 0 && !$0.frames.isPointToPoint }) { return false }
            isOutput = inventory[end]?.isOutput == true || members.contains(where: \.isOutput)
            memberCount = members.count
        }
        // An address that also arrives as a source belongs to a station behind a bridge. With parallel links, each
        // direction may use a different one.
        guard isOutput || !summary.hasOneWayOutput, !summary.isSource(local) else { return false }
        if frames.traits.contains(.routed) || summary.adapters.contains(local) { return true }
        guard !frames.traits.contains(.sameVLAN) else { return false }
        return frames.hasPassedRouter || summary.portCount(receivingFor: local) > memberCount
    }
}

/// Where a pair of addresses is received, among all devices.
private struct PairLocation {
    /// The device that receives frames for the local address. None for an address that several routers share.
    var receiver = Unique<Int>()
    var port = Unique<Endpoint>()
    var isBridged = false
    /// The one with the most samples.
    var routed: Reception?

    /// The only port with the pair, if the local address is its device's own.
    var routerPort: Endpoint? { routed != nil && port.value?.device == receiver.value ? port.value : nil }
}

extension LinkSearch {
    /// - Parameter ends: the ifIndexes of ports and LAGs; nil for all.
    mutating func searchFrames(of device: Int, at ends: [UInt32]?) {
        for reception in evidence[device].receptions where reception.role == .only || reception.role == .routed {
            guard reception.role == .routed || reception.hasPassedRouter else { continue }
            let end = inventory.logicalIfIndex(reception.ifIndex, of: device)
            guard ends?.includes(end) ?? true else { continue }
            let owners = devices(with: reception.pair.remote, for: end)
            if !owners.isEmpty { search(reception, of: device, among: owners) }
        }
    }

    /// - Parameter owners: the devices that may have the remote address.
    private mutating func search(_ reception: Reception, of device: Int, among owners: [Int]) {
        let pair = reception.pair
        let far = locate(pair.mirrored, among: owners)
        let adapter = adapter(with: pair.remote, among: owners)
        guard far.receiver.value != nil || adapter != nil else { return }
        guard let port = inventory[Endpoint(device: device, ifIndex: reception.ifIndex)] else { return }
        let end = inventory.logicalPort(port, of: device)
        let sharers = devices(with: pair.local, for: end.ifIndex)
        let near = locate(pair, among: sharers.isEmpty ? [device] : sharers)
        guard near.port.value == end else { return }
        if reception.role == .routed, near.routerPort == end, !sharers.isEmpty {
            if let adapter { proposeAdapterLink(from: end, port.frames, to: adapter) }
            if let peer = far.routerPort, let other = far.routed,
                reception.samples + other.samples >= Reception.samplesMin
            {
                // The other end finds the same link.
                guard end < peer else { return }
                let farSeen = inventory[Endpoint(device: peer.device, ifIndex: other.ifIndex)]?.frames.seen ?? 0
                let seen = max(port.frames.seen, farSeen)
                return propose(end, peer, LinkEvidence(kind: .mac, seen: seen, addresses: (pair.local, pair.remote)))
            }
        }
        guard reception.hasPassedRouter, let neighbor = far.receiver.value, neighbor != device, !far.isBridged else {
            return
        }
        guard ![device, neighbor].contains(where: { inventory.devices[$0].isSilent(at: discovery.now) }) else { return }
        let mirror = far.port.value.flatMap { $0.device == neighbor ? $0 : nil }
        findings.unresolved.append(UnresolvedPort(end: end, neighbor: neighbor, mirror: mirror))
    }

    private func locate(_ pair: PortFrames.Pair, among devices: [Int]) -> PairLocation {
        var found = PairLocation()
        for device in devices {
            for reception in evidence[device].receptions(for: pair.local) {
                if reception.role != .previous {
                    found.receiver.add(device)
                    found.isBridged = reception.isBridged
                }
                guard reception.pair == pair else { continue }
                let end = Endpoint(device: device, ifIndex: reception.ifIndex)
                let member = inventory.lagsOfDevice[device].isEmpty ? nil : inventory[end]
                found.port.add(member.map { inventory.logicalPort($0, of: device) } ?? end)
                if reception.samples > found.routed?.samples ?? 0 { found.routed = reception }
            }
        }
        return found
    }

    private func adapter(with mac: MACAddress, among devices: [Int]) -> Endpoint? {
        var found = Unique<Endpoint>()
        for device in devices where evidence[device].listsPortAddresses {
            for adapter in inventory.devices[device].adapters where adapter.mac == mac {
                found.add(Endpoint(device: device, ifIndex: adapter.ifIndex))
            }
        }
        return found.value
    }

    /// Traffic in one direction suffices if the sender lists an address for each of its ports, as Linux does.
    private mutating func proposeAdapterLink(from end: Endpoint, _ frames: PortFrames, to adapter: Endpoint) {
        guard frames.samples >= Reception.samplesMin, frames.hasPassedRouter else { return }
        guard let port = inventory[adapter], port.aggregation == nil else { return }
        let isMirror = port.frames.isPointToPoint && port.frames.pair == frames.pair.mirrored
        guard port.frames.samples == 0 || isMirror else { return }
        let addresses = (frames.pair.local, frames.pair.remote)
        propose(end, adapter, LinkEvidence(kind: .adapter, seen: frames.seen, addresses: addresses))
    }
}

extension Inventory {
    /// That of the port's LAG if that has several members.
    func logicalIfIndex(_ ifIndex: UInt32, of device: Int) -> UInt32 {
        guard !lagsOfDevice[device].isEmpty, let port = self[Endpoint(device: device, ifIndex: ifIndex)] else {
            return ifIndex
        }
        return logicalPort(port, of: device).ifIndex
    }
}

/// The addresses at all ports of a device.
private struct AddressSummary {
    let adapters: Set<MACAddress>
    /// Those that its ports receive, in ascending order. Sorting so few is faster than hashing them.
    private var sources: [UInt64] = [], destinations: [UInt64] = []
    /// Whether packets leave through a port at which none have arrived.
    var hasOneWayOutput = false

    init(_ device: DeviceState) {
        adapters = Set(device.adapters.map(\.mac))
        sources.reserveCapacity(device.ports.count)
        destinations.reserveCapacity(device.ports.count)
        for index in device.ports.indices {
            let frames = device.ports[index].frames
            guard frames.samples > 0 else {
                if device.ports[index].isOutput { hasOneWayOutput = true }
                continue
            }
            sources.append(frames.pair.remote.bits)
            if frames.changed > 0 { sources.append(frames.previous.remote.bits) }
            destinations.append(frames.pair.local.bits)
        }
        sources.sort()
        destinations.sort()
    }

    func isSource(_ mac: MACAddress) -> Bool { !sources.range(of: mac.bits) { $0 }.isEmpty }
    func portCount(receivingFor mac: MACAddress) -> Int { destinations.range(of: mac.bits) { $0 }.count }
}

extension PortFrames {
    fileprivate var hasPassedRouter: Bool { traits.contains(.decrementedTTL) || traits.contains(.sentDecrementedTTL) }
}

extension DeviceState {
    /// Whether samples confirm that its adapters are its ports, with the same ifIndexes and an address each.
    var listsPortAddresses: Bool {
        guard adapters.count > 1 else { return false }
        let addresses = Dictionary(adapters.map { ($0.mac, [$0.ifIndex]) }, uniquingKeysWith: +)
        let matches = ports.compactMap { port in addresses[port.frames.pair.local].map { $0.contains(port.ifIndex) } }
        return !matches.isEmpty && !matches.contains(false)
    }
}
