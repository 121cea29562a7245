// The state of the switches and the traffic of the stations in one second: what is normal, and what events change.

internal import Bytes

struct CampusConditions {
    /// The values of ifStatus.
    enum Status: UInt32 {
        case disabled = 0
        case down = 1
        case up = 3
    }

    /// The time until a host's ARP entry of an unreachable neighbor has expired, as in Linux.
    private static let arpSeconds = 30
    /// The time in which switches learn the addresses again after a topology change.
    private static let learningSeconds = 2
    /// The time in which a rack's links come up, and for which each host then broadcasts.
    private static let powerOnSeconds = 15, bootSeconds = 30

    let layout: CampusLayout
    let isMLAG: Bool
    private(set) var status: [Status]
    /// The VLAN of each access port with a station.
    private(set) var accessVLANs: [UInt16?]
    /// The ports that spanning tree blocks, and the trunk ports without VLANs.
    private(set) var blocked: Set<Int> = [], withoutVLANs: Set<Int> = []
    private(set) var areMACTablesEmpty = false
    /// The destination that spine2 routes back to spine1.
    private(set) var lostRoute: IPAddress?
    /// Those that circulate in a loop come first, because they decide where addresses are learned.
    private(set) var streams: [CampusStream] = []

    private let second: Int
    private let seed: UInt64

    init(_ layout: CampusLayout, events: [PlacedCampusEvent], second: Int, seed: UInt64) {
        self.layout = layout
        self.second = second
        self.seed = seed
        isMLAG = events.contains { $0.event.kind == .mlag }
        status = layout.ports.map { $0.peer == nil ? .down : .up }
        accessVLANs = layout.ports.map { _ in nil }
        for station in (0..<layout.nodes.hostCount).map(layout.host) + [layout.webServer] {
            status[station.port] = .up
            accessVLANs[station.port] = station.vlan
        }
        if !isMLAG { blocked = Set((0..<layout.leaves).map { layout.uplink(of: $0, to: 1) }) }
        addNormalTraffic()
        for placed in events { apply(placed) }
        for placed in events where placed.event.kind == .blackHole { backOff(behind: placed) }
        let status = status
        streams.removeAll { $0.target.map { status[$0.port] != .up } ?? false }
        addBPDUs()
    }

    func isForwarding(_ port: Int) -> Bool { status[port] == .up && !blocked.contains(port) }

    // MARK: Normal traffic

    /// Each host exchanges packets with one in its VLAN, with one that is usually in the other, and with the outside.
    private mutating func addNormalTraffic() {
        for number in 0..<layout.nodes.hostCount {
            let host = layout.host(number)
            let neighbor = layout.host(number + layout.hostsPerLeaf)
            converse(.udp(port: 4_500), host, neighbor, percent: 1)
            converse(.tcp(port: 2_049), host, layout.host(number + layout.hostsPerLeaf + 1), percent: 1)
            converse(.tcp(port: 443), host, layout.webServer, percent: 0.5)
            streams.append(CampusStream(.arpRequest, from: host, to: neighbor.address, packetsPerSecond: 1))
        }
    }

    /// Adds both directions. Their rates change by up to a fifth every ten seconds.
    private mutating func converse(_ payload: CampusStream.Payload, _ one: Station, _ other: Station, percent: Double) {
        for (origin, target) in [(one, other), (other, one)] {
            let hash = SplitMix64.mix(SplitMix64.mix(seed &+ origin.address.low) &+ target.address.low)
            var random = SplitMix64(seed: hash &+ UInt64(second / 10))
            let rate = packets(percent: percent * (0.8 + 0.4 * random.nextFraction()), octets: 1_000)
            var stream = CampusStream(payload, from: origin, to: target, octets: 1_000, packetsPerSecond: rate)
            stream.sourcePort += UInt16(hash % 10_000)
            streams.append(stream)
        }
    }

    /// The packets per second that fill a share of an access port.
    private func packets(percent: Double, octets: Int) -> Double {
        let speed = Double(layout.ports[layout.host(0).port].speedBitsPerSecond)
        return speed * percent / 100 / Double(8 * (octets + CampusStream.gapOctets))
    }

    private func bulk(_ payload: CampusStream.Payload, _ origin: Station, _ target: Station, percent: Double)
        -> CampusStream
    {
        let rate = packets(percent: percent, octets: 1_518)
        return CampusStream(payload, from: origin, to: target, octets: 1_518, packetsPerSecond: rate)
    }

    /// The end of a trunk that is nearer to the root sends one every two seconds.
    private mutating func addBPDUs() {
        for (first, second) in layout.trunks {
            let node = layout.ports[second].node
            let bridge = Station(
                mac: layout.nodes.mac(ofNode: node), address: layout.nodes.ipv4(ofNode: node), vlan: 1, port: first)
            streams.append(
                CampusStream(
                    .bpdu, from: bridge, to: bridge.address, mac: MACAddress(0x0180_C200_0000), packetsPerSecond: 0.5))
        }
    }

    // MARK: Events

    private mutating func apply(_ placed: PlacedCampusEvent) {
        let isActive = placed.age(at: second) != nil
        let host = layout.host(placed.host)
        let remote = layout.host(placed.host + layout.hostsPerLeaf)
        let port = placed.ports(in: layout)[0]
        switch placed.event.kind {
        case .bridgingLoop:
            if isActive { closeLoop(placed) }
        case .broadcastStorm:
            let rate = packets(percent: placed.event.percent, octets: CampusStream.minimumOctets)
            if isActive {
                streams.append(CampusStream(.arpRequest, from: host, to: remote.address, packetsPerSecond: rate))
            }
        case .routingLoop:
            streams += [host, remote].map { bulk(.udp(port: 514), $0, layout.logServer, percent: 2) }
            if isActive { lostRoute = layout.logServer.address }
        case .blackHole:
            if isActive { withoutVLANs.insert(port) }
        case .standbyPort:
            addUnknownUnicast(from: remote)
            if !isActive { shutDown(port) }
        case .stpChange: changeRootPort(placed)
        case .accessList:
            var backup = bulk(.udp(port: 9_000), host, remote, percent: 40)
            backup.deniedAt = isActive ? port : nil
            streams.append(backup)
        case .multicastVideo:
            if isActive { addVideo(from: host) }
        case .vmMove: moveMachine(placed, between: host, remote)
        case .mlag:
            if isActive { shutDown(port) }
        case .traceroute:
            if isActive { addProbes(from: host) }
        case .rackBoot: boot(placed, from: remote)
        }
    }

    /// At both ends, as for planned work. Without a topology, an end that is only down is rightly reported.
    private mutating func shutDown(_ port: Int) {
        status[port] = .disabled
        if let peer = layout.ports[port].peer { status[peer] = .disabled }
    }

    /// The first broadcasts after the cable is plugged in circulate in both directions, and fill it within a second.
    private mutating func closeLoop(_ placed: PlacedCampusEvent) {
        let vlan = layout.host(placed.host).vlan
        let hosts = (0..<layout.nodes.hostCount).map { layout.host(placed.host + $0) }
        let sources = hosts.filter { $0.vlan == vlan }.prefix(4)
        let rate = packets(percent: placed.event.percent, octets: CampusStream.minimumOctets) / Double(sources.count)
        for (entry, exit) in zip(placed.cable, placed.cable.reversed()) {
            status[entry] = .up
            for (source, wanted) in zip(sources, sources.dropFirst() + sources.prefix(1)) {
                var stream = CampusStream(.arpRequest, from: source, to: wanted.address, packetsPerSecond: rate)
                (stream.port, stream.loopExit) = (entry, exit)
                streams.insert(stream, at: 0)
            }
        }
    }

    /// Without replies, TCP falls to its retransmissions at once. Later only ARP requests are left.
    private mutating func backOff(behind placed: PlacedCampusEvent) {
        guard let age = placed.age(at: second) else { return }
        let layout = layout
        streams = streams.compactMap { stream in
            guard let target = stream.target else { return stream }
            let endsBehind = [stream.origin, target].count { layout.leaf(of: $0) == placed.leaf }
            let isRouted = stream.origin.vlan != target.vlan
            guard endsBehind == 1 || endsBehind == 2 && isRouted else { return stream }
            if age >= CampusConditions.arpSeconds {
                let hasLostGateway = layout.leaf(of: stream.origin) == placed.leaf
                guard hasLostGateway || !isRouted else { return nil }
                return CampusStream(.arpRequest, from: stream.origin, to: target.address, packetsPerSecond: 1)
            }
            var slowed = stream
            if case .tcp = stream.payload { slowed.packetsPerSecond /= 100 }
            return slowed
        }
    }

    /// Traffic to a cluster whose shared address no switch learns, as with network load balancing in unicast mode.
    private mutating func addUnknownUnicast(from host: Station) {
        let cluster = IPAddress(v4: UInt32(truncatingIfNeeded: host.address.low) | 0xFFF0)
        streams.append(
            CampusStream(
                .tcp(port: 443), from: host, to: cluster, mac: MACAddress(0x02BF_0A00_FFF0), octets: 500,
                packetsPerSecond: packets(percent: 1, octets: 500)))
    }

    private mutating func changeRootPort(_ placed: PlacedCampusEvent) {
        if placed.hasChanged(at: second, within: CampusConditions.learningSeconds) { areMACTablesEmpty = true }
        let alternate = layout.uplink(of: placed.leaf, to: 1)
        guard placed.age(at: second) != nil, status[alternate] == .up else { return }
        blocked.remove(alternate)
        blocked.insert(layout.uplink(of: placed.leaf, to: 0))
    }

    /// Each packet has seven MPEG transport packets.
    private mutating func addVideo(from host: Station) {
        for channel: UInt32 in 1...4 {
            streams.append(
                CampusStream(
                    .udp(port: 5_004), from: host, to: IPAddress(v4: 0xEF01_0100 + channel),
                    mac: MACAddress(0x0100_5E01_0100 + UInt64(channel)), octets: 1_362,
                    packetsPerSecond: packets(percent: 8, octets: 1_362)))
        }
    }

    /// The memory is copied in the ten seconds before the move, and gratuitous ARP announces the new location.
    private mutating func moveMachine(_ placed: PlacedCampusEvent, between home: Station, _ other: Station) {
        let (current, next) = placed.age(at: second) == nil ? (home, other) : (other, home)
        let machine = Station(
            mac: MACAddress(home.mac.bits + 1),
            address: IPAddress(v4: UInt32(truncatingIfNeeded: home.address.low) + 100),
            vlan: home.vlan, port: current.port)
        converse(.tcp(port: 5_432), machine, layout.host(placed.host + 2 * layout.hostsPerLeaf + 1), percent: 10)
        if placed.hasChanged(at: second + 10, within: 10) {
            streams.append(bulk(.tcp(port: 8_000), current, next, percent: 60))
        }
        if placed.hasChanged(at: second, within: 1) {
            streams.append(CampusStream(.arpRequest, from: machine, to: machine.address, packetsPerSecond: 5))
        }
    }

    /// As with Paris traceroute, all probes have the same ports.
    private mutating func addProbes(from host: Station) {
        for ttl: UInt8 in 1...16 {
            var probe = CampusStream(
                .udp(port: 33_434), from: host, to: layout.webServer, octets: 78, packetsPerSecond: 100)
            probe.ttl = ttl
            streams.append(probe)
        }
    }

    /// One host after the other gets a link, broadcasts DHCP and ARP requests, and loads its image.
    private mutating func boot(_ placed: PlacedCampusEvent, from server: Station) {
        for slot in 0..<layout.hostsPerLeaf {
            let host = layout.host(placed.leaf * layout.hostsPerLeaf + slot)
            let delay = slot * CampusConditions.powerOnSeconds / layout.hostsPerLeaf
            if second < placed.event.schedule.startSecond + delay { status[host.port] = .down }
            guard let age = placed.age(at: second), (delay..<delay + CampusConditions.bootSeconds).contains(age) else {
                continue
            }
            var unconfigured = host
            unconfigured.address = IPAddress(v4: 0)
            var discover = CampusStream(
                .udp(port: 67), from: unconfigured, to: IPAddress(v4: .max), octets: 346, packetsPerSecond: 5)
            discover.sourcePort = 68
            streams.append(discover)
            streams.append(CampusStream(.arpRequest, from: host, to: server.address, packetsPerSecond: 200))
            streams.append(bulk(.tcp(port: 80), server, host, percent: 50 / Double(layout.hostsPerLeaf)))
        }
    }
}
