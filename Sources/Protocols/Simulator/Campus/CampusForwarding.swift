// Bridges, floods and routes the streams of one second, and records their rates at each port.

internal import Bytes

/// The counters of one direction of a port, or their rates per second.
struct DirectionCounters: Sendable {
    var octets = 0.0, unicast = 0.0, multicast = 0.0, broadcast = 0.0, discards = 0.0

    var packets: Double { unicast + multicast + broadcast }

    mutating func add(_ rates: DirectionCounters, seconds: Double) {
        octets += rates.octets * seconds
        unicast += rates.unicast * seconds
        multicast += rates.multicast * seconds
        broadcast += rates.broadcast * seconds
        discards += rates.discards * seconds
    }

    mutating func add(_ stream: CampusStream, isTagged: Bool) {
        let rate = stream.packetsPerSecond
        octets += rate * Double(stream.frameOctets(isTagged: isTagged))
        if stream.destinationMAC.isBroadcast {
            broadcast += rate
        } else if stream.destinationMAC.isMulticast {
            multicast += rate
        } else {
            unicast += rate
        }
    }
}

/// What a switch does with the frames of a stream.
enum CampusOutcome: Sendable {
    /// Source: sFlow version 5, and "sFlow Dropped Packet Notification Structures".
    enum DropReason: UInt32, Sendable {
        case ttlExceeded = 257
        case accessList = 258
        case vlanFilter = 265
        case spanningTreeFilter = 266
        /// The destination was learned at the ingress port.
        case loopbackFilter = 268
    }

    case forwarded(port: Int)
    case flooded(portCount: Int)
    /// They are for the switch's processor.
    case local
    case dropped(DropReason)
}

/// The traffic of a port in one second.
struct PortTraffic: Sendable {
    var arrivals: [(stream: CampusStream, outcome: CampusOutcome)] = []
    var received = DirectionCounters(), sent = DirectionCounters()
    /// What the switch tries to send, including the gaps between frames. Unit: bits per second.
    fileprivate var offered = 0.0
}

struct CampusForwarding {
    /// The expired packets per second and stream that a router's control plane accepts and answers.
    private static let expiredPacketsMax = 100.0

    private let conditions: CampusConditions
    private let layout: CampusLayout
    /// For each port, the share of the offered traffic that fits.
    private let admitted: [Double]
    private var traffic: [PortTraffic]
    /// For each switch, the ports at which it learns the sources of circulating frames, and their VLAN.
    private var loopInputs: [Set<Int>]
    private var loopVLAN: UInt16?

    /// The traffic of each port. A second pass discards what exceeds the speed of a port.
    static func traffic(under conditions: CampusConditions) -> [PortTraffic] {
        let ports = conditions.layout.ports
        let unlimited = CampusForwarding(conditions, admitted: ports.map { _ in 1 }).traffic
        let admitted = zip(ports, unlimited).map { min(1, Double($0.speedBitsPerSecond) / $1.offered) }
        return admitted.contains { $0 < 1 } ? CampusForwarding(conditions, admitted: admitted).traffic : unlimited
    }

    private init(_ conditions: CampusConditions, admitted: [Double]) {
        self.conditions = conditions
        self.admitted = admitted
        layout = conditions.layout
        traffic = admitted.map { _ in PortTraffic() }
        loopInputs = Array(repeating: [], count: layout.switchCount)
        for stream in conditions.streams where conditions.status[stream.port] == .up { receive(stream) }
    }

    private mutating func receive(_ arriving: CampusStream) {
        var stream = arriving
        let port = stream.port
        traffic[port].received.add(stream, isTagged: layout.ports[port].peer != nil)
        if isDestinationFlapping(stream) {
            stream.packetsPerSecond /= 2
            traffic[port].arrivals.append((stream, .dropped(.loopbackFilter)))
        }
        let outcome = forward(stream, at: layout.ports[port].node)
        traffic[port].arrivals.append((stream, outcome))
    }

    /// A switch in a loop learns each address alternately at two ports, so half of the time at the ingress port.
    private func isDestinationFlapping(_ stream: CampusStream) -> Bool {
        guard stream.vlan == loopVLAN, stream.destinationMAC == stream.target?.mac else { return false }
        let inputs = loopInputs[layout.ports[stream.port].node]
        return inputs.count > 1 && inputs.contains(stream.port)
    }

    private mutating func forward(_ stream: CampusStream, at node: Int) -> CampusOutcome {
        if case .bpdu = stream.payload { return .local }
        if conditions.blocked.contains(stream.port) { return .dropped(.spanningTreeFilter) }
        if conditions.withoutVLANs.contains(stream.port) { return .dropped(.vlanFilter) }
        if stream.deniedAt == stream.port { return .dropped(.accessList) }
        if stream.loopExit != nil {
            loopInputs[node].insert(stream.port)
            loopVLAN = stream.vlan
        }
        if let target = stream.target, isRouter(node, for: stream) { return route(stream, to: target, at: node) }
        return bridge(stream, at: node, from: stream.port)
    }

    // MARK: Routing

    /// spine1 is the gateway of the hosts, and so is spine2 with MLAG.
    private func isRouter(_ node: Int, for stream: CampusStream) -> Bool {
        guard layout.leaf(ofNode: node) == nil else { return false }
        guard stream.destinationMAC == CampusLayout.gatewayMAC else {
            return stream.destinationMAC == layout.nodes.mac(ofNode: node)
        }
        return node == 0 || conditions.isMLAG || stream.port == layout.borderPort
    }

    private mutating func route(_ stream: CampusStream, to target: Station, at spine: Int) -> CampusOutcome {
        guard stream.ttl > 1 else { return expire(stream, at: spine) }
        var routed = stream
        routed.ttl -= 1
        routed.sourceMAC = layout.nodes.mac(ofNode: spine)
        let hasDirectRoute = target.port != layout.borderPort || spine == 1 && target.address != conditions.lostRoute
        if hasDirectRoute {
            (routed.destinationMAC, routed.vlan) = (target.mac, target.vlan)
            return bridge(routed, at: spine, from: nil)
        }
        (routed.destinationMAC, routed.vlan) = (layout.nodes.mac(ofNode: 1 - spine), CampusLayout.transitVLAN)
        transmit(routed, on: layout.peerPort(of: spine))
        return .forwarded(port: layout.peerPort(of: spine))
    }

    private mutating func expire(_ stream: CampusStream, at spine: Int) -> CampusOutcome {
        let router = Station(
            mac: layout.nodes.mac(ofNode: spine), address: layout.nodes.ipv4(ofNode: spine), vlan: stream.origin.vlan,
            port: stream.port)
        let reply = CampusStream(
            .timeExceeded(stream.destination), from: router, to: stream.origin, octets: 74,
            packetsPerSecond: min(stream.packetsPerSecond, CampusForwarding.expiredPacketsMax))
        _ = bridge(reply, at: spine, from: nil)
        return stream.packetsPerSecond > CampusForwarding.expiredPacketsMax ? .dropped(.ttlExceeded) : .local
    }

    // MARK: Bridging

    /// - Parameter input: nil for frames that the switch has routed or created.
    private mutating func bridge(_ stream: CampusStream, at node: Int, from input: Int?) -> CampusOutcome {
        guard let output = learnedPort(for: stream, at: node) else { return flood(stream, at: node, from: input) }
        guard output != input else { return .dropped(.loopbackFilter) }
        transmit(stream, on: output)
        return .forwarded(port: output)
    }

    /// nil if the destination is a group, or unknown.
    private func learnedPort(for stream: CampusStream, at node: Int) -> Int? {
        guard let target = stream.target else { return nil }
        let isForGateway = stream.destinationMAC == CampusLayout.gatewayMAC
        if conditions.areMACTablesEmpty, !isForGateway { return nil }
        let lastNode = isForGateway ? 0 : layout.ports[target.port].node
        if lastNode == node { return target.port }
        if let leaf = layout.leaf(ofNode: node) { return uplink(of: leaf, for: stream) }
        guard let leaf = layout.leaf(ofNode: lastNode), conditions.isForwarding(layout.uplink(of: leaf, to: node))
        else {
            return layout.peerPort(of: node)
        }
        let downlink = layout.downlink(of: node, to: leaf)
        return conditions.withoutVLANs.contains(downlink) ? nil : downlink
    }

    /// The root port, or the member of the LAG that the stream hashes to.
    private func uplink(of leaf: Int, for stream: CampusStream) -> Int {
        let spine = Int(SplitMix64.mix(stream.sourceMAC.bits &+ UInt64(stream.sourcePort)) % 2)
        let preferred = layout.uplink(of: leaf, to: spine)
        return conditions.isForwarding(preferred) ? preferred : layout.uplink(of: leaf, to: 1 - spine)
    }

    private mutating func flood(_ stream: CampusStream, at node: Int, from input: Int?) -> CampusOutcome {
        var count = 0
        for port in layout.ports(ofNode: node) where port != input && floods(stream, to: port, from: input) {
            transmit(stream, on: port)
            count += 1
        }
        return .flooded(portCount: count)
    }

    private func floods(_ stream: CampusStream, to port: Int, from input: Int?) -> Bool {
        guard conditions.isForwarding(port), !conditions.withoutVLANs.contains(port) else { return false }
        guard let peer = layout.ports[port].peer else {
            return conditions.accessVLANs[port] == stream.vlan || port == stream.loopExit
        }
        let node = layout.ports[port].node
        if let leaf = layout.leaf(ofNode: node) {
            let isFromSpine = input.map { layout.ports[$0].peer != nil } ?? false
            return !isFromSpine && port == uplink(of: leaf, for: stream)
        }
        // An MLAG peer has already flooded to each leaf that it has a link to.
        guard conditions.isMLAG, input == layout.peerPort(of: node) else { return true }
        guard let leaf = layout.leaf(ofNode: layout.ports[peer].node) else { return false }
        return !conditions.isForwarding(layout.uplink(of: leaf, to: 1 - node))
    }

    private mutating func transmit(_ offered: CampusStream, on port: Int) {
        let peer = layout.ports[port].peer
        let octets = offered.frameOctets(isTagged: peer != nil) + CampusStream.gapOctets
        var stream = offered
        stream.packetsPerSecond *= admitted[port]
        traffic[port].offered += offered.packetsPerSecond * Double(8 * octets)
        traffic[port].sent.discards += offered.packetsPerSecond - stream.packetsPerSecond
        traffic[port].sent.add(stream, isTagged: peer != nil)
        guard let peer else { return }
        stream.port = peer
        receive(stream)
    }
}
