// Links from the MAC addresses of ordinary traffic. On a routed link one end receives the pair (a, b) and the other (b,
// a). So do the ports at which two hosts attach to a bridged network, and the wrong ends of parallel links; the
// conditions here exclude those.

internal import AgentRecords
internal import Bytes
internal import PacketCounting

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
    /// Whether only a tunnel suggests that the device routes. A bridge between two hypervisors has such frames too.
    var needsRoutedPeer = false
    /// Whether the local address also arrives as a source.
    let isBridged: Bool

    /// With fewer, a second neighbor or a parallel link has probably not been sampled yet.
    static let samplesMin: UInt8 = 4

    var key: EvidenceKey { EvidenceKey(pair.local) }

    fileprivate func confirmsLink(with other: Reception) -> Bool {
        guard samples + other.samples >= Self.samplesMin else { return false }
        return hasPassedRouter || other.hasPassedRouter || !(needsRoutedPeer || other.needsRoutedPeer)
    }
}

extension LinkDiscovery {
    func receptions(of device: Int) -> [Reception] {
        let ports = inventory.devices[device].ports
        let summary = AddressSummary(inventory.devices[device])
        let hasLAGs = !inventory.lagsOfDevice[device].isEmpty
        var found: [Reception] = []
        found.reserveCapacity(ports.count)
        for index in ports.indices where ports[index].frames.samples > 0 {
            let (frames, ifIndex) = (ports[index].frames, ports[index].ifIndex)
            guard isCurrent(frames.seen, ports[index].counters) else { continue }
            let hasPassedRouter = frames.hasPassedRouter
            func add(_ pair: PortFrames.Pair, as role: Reception.Role, needsRoutedPeer: Bool = false) {
                found.append(
                    Reception(
                        pair: pair, ifIndex: ifIndex, role: role,
                        samples: role == .routed ? min(UInt8(clamping: frames.samples), Reception.samplesMin) : 0,
                        hasPassedRouter: hasPassedRouter, needsRoutedPeer: needsRoutedPeer,
                        isBridged: summary.isSource(pair.local)))
            }
            guard frames.isPointToPoint else {
                add(frames.pair, as: .latest)
                add(frames.previous, as: .previous)
                continue
            }
            let end = hasLAGs ? linkEnd(of: ports[index], at: device) : LinkEnd(isOutput: ports[index].isOutput)
            let evidence = summary.ownAddressEvidence(in: frames, at: end)
            add(frames.pair, as: evidence == nil ? .only : .routed, needsRoutedPeer: evidence == .tunnel)
        }
        return found.sortedByLocalAddress()
    }

    private func linkEnd(of port: PortState, at device: Int) -> LinkEnd {
        let end = inventory.logicalPort(Endpoint(device: device, ifIndex: port.ifIndex))
        guard let members = inventory.lags[end]?.compactMap({ inventory[$0] }) else {
            return LinkEnd(isOutput: port.isOutput)
        }
        return LinkEnd(
            isOutput: inventory[end]?.isOutput == true || members.contains(where: \.isOutput),
            portCount: members.count,
            isPointToPoint: members.allSatisfy { $0.frames.samples == 0 || $0.frames.isPointToPoint })
    }
}

extension [Reception] {
    /// Enough for two receptions at each port of a device, and a MAC address has the other 48.
    private static let indexBits: UInt64 = 16

    /// Stable. It sorts words, which is several times as fast: while links are being discovered, every poll does this.
    fileprivate func sortedByLocalAddress() -> [Reception] {
        guard count <= 1 << Self.indexBits else { return ordered { $0.pair.local < $1.pair.local } }
        var words: [UInt64] = indices.map { self[$0].pair.local.bits << Self.indexBits | UInt64($0) }
        words.sort()
        return words.map { self[Int(UInt16(truncatingIfNeeded: $0))] }
    }
}

/// What the samples of a port, or of all members of its LAG, show.
private struct LinkEnd {
    let isOutput: Bool
    var portCount = 1
    var isPointToPoint = true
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
            let end = inventory.logicalPort(Endpoint(device: device, ifIndex: reception.ifIndex)).ifIndex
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
        let port = Endpoint(device: device, ifIndex: reception.ifIndex)
        let end = inventory.logicalPort(Endpoint(device: device, ifIndex: reception.ifIndex))
        let sharers = devices(with: pair.local, for: end.ifIndex)
        let near = locate(pair, among: sharers.isEmpty ? [device] : sharers)
        guard near.port.value == end else { return }
        if reception.role == .routed, near.routerPort == end, !sharers.isEmpty {
            if let adapter, let frames = inventory[port]?.frames { proposeAdapterLink(from: end, frames, to: adapter) }
            if let peer = far.routerPort, let other = far.routed,
                reception.confirmsLink(with: other)
            {
                // The other end finds the same link.
                guard end < peer else { return }
                let farSeen = inventory[Endpoint(device: peer.device, ifIndex: other.ifIndex)]?.frames.seen ?? 0
                let seen = max(inventory[port]?.frames.seen ?? 0, farSeen)
                return propose(end, peer, LinkEvidence(kind: .mac, seen: seen, addresses: (pair.local, pair.remote)))
            }
        }
        guard reception.hasPassedRouter, let neighbor = far.receiver.value, neighbor != device, !far.isBridged else {
            return
        }
        guard !inventory.devices[device].isSilent(at: discovery.now) else { return }
        guard !inventory.devices[neighbor].isSilent(at: discovery.now) else { return }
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
                found.port.add(inventory.logicalPort(end))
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

/// The addresses at all ports of a device.
private struct AddressSummary {
    private let adapters: Set<MACAddress>
    /// The MAC addresses of the frames that the device's ports receive.
    private var sources: AddressCounts, destinations: AddressCounts
    /// Whether packets leave through a port at which none have arrived.
    private var hasOneWayOutput = false

    init(_ device: DeviceState) {
        adapters = Set(device.adapters.map(\.mac))
        sources = AddressCounts(capacity: 2 * device.ports.count)
        destinations = AddressCounts(capacity: device.ports.count)
        for index in device.ports.indices {
            let frames = device.ports[index].frames
            guard frames.samples > 0 else {
                if device.ports[index].isOutput { hasOneWayOutput = true }
                continue
            }
            sources.add(frames.pair.remote)
            if frames.changed > 0 { sources.add(frames.previous.remote) }
            destinations.add(frames.pair.local)
        }
    }

    func isSource(_ mac: MACAddress) -> Bool { sources[mac] > 0 }

    enum OwnAddressEvidence { case routing, tunnel }

    /// What shows that the destination of some frames is an address of the device itself.
    func ownAddressEvidence(in frames: PortFrames, at end: LinkEnd) -> OwnAddressEvidence? {
        let local = frames.pair.local
        // An address that also arrives as a source belongs to a station behind a bridge. With parallel links, each
        // direction may use a different one.
        guard end.isPointToPoint, end.isOutput || !hasOneWayOutput, !isSource(local) else { return nil }
        if frames.traits.contains(.routed) || adapters.contains(local) { return .routing }
        guard !frames.traits.contains(.sameVLAN) else { return nil }
        if frames.hasPassedRouter || destinations[local] > end.portCount { return .routing }
        // A leaf that adds a tunnel sends with an initial TTL, like a host.
        return frames.traits.contains(.tunneled) ? .tunnel : nil
    }
}

/// Counts a few addresses, by open addressing. While links are being discovered, each poll does that for all ports.
private struct AddressCounts {
    private var slots: [(mac: MACAddress, count: Int)]

    init(capacity: Int) {
        slots = Array(
            repeating: (MACAddress(0), 0), count: 1 << (Int.bitWidth - (capacity * 3 / 2).leadingZeroBitCount))
    }

    subscript(mac: MACAddress) -> Int { slots[slot(of: mac)].count }

    mutating func add(_ mac: MACAddress) {
        let slot = slot(of: mac)
        slots[slot] = (mac, slots[slot].count + 1)
    }

    private func slot(of mac: MACAddress) -> Int {
        var slot = Int(EvidenceKey(mac).bits) & (slots.count - 1)
        while slots[slot].count > 0, slots[slot].mac.bits != mac.bits { slot = (slot + 1) & (slots.count - 1) }
        return slot
    }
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
