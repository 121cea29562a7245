// Links from the MAC addresses of ordinary traffic. On a routed link one end receives the pair (a, b) and the other (b,
// a). So do the ports at which two hosts attach to a bridged network, and the wrong ends of parallel links; the
// conditions here exclude those.

internal import Bytes
internal import ShardEngine

struct FrameEvidence {
    private struct PortObservation {
        let end: Endpoint
        let frames: PortFrames
    }

    private let discovery: LinkDiscovery
    /// Ports with one neighbor.
    private var observations: [PortObservation] = []
    private var ports = UniqueIndex<PortFrames.Pair, Endpoint>()
    /// The device that receives frames for an address. None for an address that several routers share.
    private var receivers = UniqueIndex<MACAddress, Int>()
    private let summaries: [Int: AddressSummary]
    private var inventory: Inventory { discovery.inventory }

    /// With fewer, a second neighbor or a parallel link has probably not been sampled yet.
    private static let samplesMin = 4

    init(_ discovery: LinkDiscovery) {
        self.discovery = discovery
        summaries = discovery.scope.reduce(into: [:]) { $0[$1] = AddressSummary(discovery.inventory.devices[$1]) }
        var last: (MACAddress, Int)?
        discovery.forEachPort { device, port in
            let frames = port.frames
            guard frames.samples > 0, discovery.isCurrent(frames.seen, at: port) else { return }
            let end = discovery.inventory.logicalPort(port, of: device)
            ports.add(frames.pair, end)
            if last.map({ $0 != (frames.pair.local, device) }) ?? true { receivers.add(frames.pair.local, device) }
            last = (frames.pair.local, device)
            if frames.isPointToPoint {
                observations.append(PortObservation(end: end, frames: frames))
            } else {
                ports.add(frames.previous, end)
            }
        }
    }

    var mirroredLinks: [FabricLink] {
        var found: [PortFrames.Pair: PortObservation] = [:]
        var links: [FabricLink] = []
        for observation in observations
        where ports[observation.frames.pair.mirrored] != nil && isRouterPort(observation) {
            let pair = observation.frames.pair
            found[pair] = observation
            guard let other = found[pair.mirrored],
                Int(observation.frames.samples) + Int(other.frames.samples) >= FrameEvidence.samplesMin
            else { continue }
            let evidence = LinkEvidence(
                kind: .mac, seen: max(observation.frames.seen, other.frames.seen),
                addresses: [pair.local, pair.remote],
                samples: Int(observation.frames.samples) + Int(other.frames.samples))
            if let link = discovery.proposal(observation.end, other.end, evidence) { links.append(link) }
        }
        return links
    }

    /// Traffic in one direction suffices if the sender lists an address for each of its ports, as Linux does.
    var adapterLinks: [FabricLink] {
        var owners = UniqueIndex<MACAddress, Endpoint>()
        for index in discovery.scope {
            let device = inventory.devices[index]
            guard !device.isHost, device.listsPortAddresses else { continue }
            for adapter in device.adapters {
                owners.add(adapter.mac, Endpoint(device: index, ifIndex: adapter.ifIndex))
            }
        }
        return observations.compactMap { observation in
            let frames = observation.frames
            guard frames.samples >= FrameEvidence.samplesMin, frames.hasPassedRouter,
                let other = owners[frames.pair.remote], let port = inventory[other],
                port.aggregation == nil,
                port.frames.samples == 0 || port.frames.isPointToPoint && port.frames.pair == frames.pair.mirrored,
                isRouterPort(observation)
            else { return nil }
            let evidence = LinkEvidence(
                kind: .adapter, seen: frames.seen, addresses: [frames.pair.local, frames.pair.remote],
                samples: Int(frames.samples))
            return discovery.proposal(observation.end, other, evidence)
        }
    }

    /// The ports without a link whose only neighbor has the address for which another switch receives frames.
    func unresolvedPorts(isLinked: (Endpoint) -> Bool) -> [UnresolvedPort] {
        observations.compactMap { observation in
            let end = observation.end
            let pair = observation.frames.pair
            guard !isLinked(end), observation.frames.hasPassedRouter, ports[pair] == end,
                let neighbor = receivers[pair.remote],
                neighbor != end.device, summaries[neighbor]?.sources.contains(pair.remote) == false,
                !inventory.devices[neighbor].isSilent(at: discovery.now),
                !inventory.devices[end.device].isSilent(at: discovery.now)
            else { return nil }
            let mirror = ports[pair.mirrored].flatMap { $0.device == neighbor ? $0 : nil }
            return UnresolvedPort(end: end, frames: observation.frames, neighbor: neighbor, mirror: mirror)
        }
    }

    /// Whether this is the only port with its pair of addresses, and the local one is the device's own.
    private func isRouterPort(_ observation: PortObservation) -> Bool {
        let end = observation.end
        let frames = observation.frames
        let local = observation.frames.pair.local
        guard ports[frames.pair] == end, receivers[local] == end.device else { return false }
        guard let device = summaries[end.device] else { return false }
        let members = inventory.physicalPorts(end).compactMap(inventory.index(of:))
        var isOutput = inventory.lags[end] != nil && inventory[end]?.isOutput == true
        for index in members {
            let member = inventory.devices[end.device].ports[index].frames
            if member.samples > 0, !member.isPointToPoint { return false }
            if inventory.devices[end.device].ports[index].isOutput { isOutput = true }
        }
        // An address that also arrives as a source belongs to a station behind a bridge. With parallel links, each
        // direction may use a different one.
        guard !device.sources.contains(local), isOutput || !device.hasOneWayOutput else { return false }
        if frames.traits.contains(.routed) || device.adapters.contains(local) { return true }
        let isOnOtherPorts = device.receivingPorts[local, default: 0] > members.count
        return !frames.traits.contains(.sameVLAN) && (frames.hasPassedRouter || isOnOtherPorts)
    }
}

/// The addresses at all ports of a device.
private struct AddressSummary {
    let adapters: Set<MACAddress>
    var sources: Set<MACAddress> = []
    /// Number of ports by the destination address that they receive.
    var receivingPorts: [MACAddress: Int] = [:]
    /// Whether packets leave through a port at which none have arrived.
    var hasOneWayOutput = false

    init(_ device: DeviceState) {
        adapters = Set(device.adapters.map(\.mac))
        for index in device.ports.indices {
            let frames = device.ports[index].frames
            guard frames.samples > 0 else {
                if device.ports[index].isOutput { hasOneWayOutput = true }
                continue
            }
            sources.insert(frames.pair.remote)
            if frames.changed > 0 { sources.insert(frames.previous.remote) }
            receivingPorts[frames.pair.local, default: 0] += 1
        }
    }
}

extension PortFrames {
    fileprivate var hasPassedRouter: Bool { !traits.isDisjoint(with: [.decrementedTTL, .sentDecrementedTTL]) }
}

extension DeviceState {
    /// Whether samples confirm that its adapters are its ports, with the same ifIndexes and an address each.
    fileprivate var listsPortAddresses: Bool {
        guard adapters.count > 1 else { return false }
        let addresses = Dictionary(adapters.map { ($0.mac, [$0.ifIndex]) }, uniquingKeysWith: +)
        let matches = ports.compactMap { port in addresses[port.frames.pair.local].map { $0.contains(port.ifIndex) } }
        return !matches.isEmpty && !matches.contains(false)
    }
}
