// A flow of equal packets and its path through the fabric.

import Bytes

/// The 5-tuple. Ports of ICMP are 0.
struct FlowTuple: Sendable {
    var source: IPAddress
    var destination: IPAddress
    var transport: UInt8
    var sourcePort: UInt16
    var destinationPort: UInt16

    /// The hash by which switches choose a spine.
    func hash(seed: UInt64) -> UInt64 {
        let ports = UInt64(transport) << 32 | UInt64(sourcePort) << 16 | UInt64(destinationPort)
        return [source.high, source.low, destination.high, destination.low, ports]
            .reduce(SplitMix64.mix(seed)) { SplitMix64.mix($0 &+ 0x9E37_79B9_7F4A_7C15 ^ $1) }
    }
}

enum Transport {
    static let icmp: UInt8 = 1
    static let tcp: UInt8 = 6
    static let udp: UInt8 = 17
    static let icmpv6: UInt8 = 58
}

/// What the packets of a RoCEv2 flow are.
enum RoCEPacket: Sendable {
    /// RDMA writes, of which the spine marks some with ECN's "congestion experienced".
    case write(markedOneIn: Int)
    case acknowledge
    case congestionNotification
}

/// A switch on a flow's path.
struct Hop: Sendable {
    let node: Int
    let input: Int
    let output: Int
    let sourceMAC: MACAddress
    let destinationMAC: MACAddress
    let hopLimit: UInt8
    let sourceVLAN: UInt32
    let destinationVLAN: UInt32
    /// Nil where the frame is bridged.
    let nextHop: IPAddress?
    /// Set where the frame arrives encapsulated.
    var tunnel: LeafTunnel?
}

struct SimulatedFlow: Sendable {
    let tuple: FlowTuple
    let sourceHost: Int
    let destinationHost: Int
    /// Length of the IP packet with its header. Unit: octets.
    let packetOctets: Int
    /// Packets per tick in thousandths.
    let milliPacketsPerTick: Int
    /// The first tick after the flow.
    let endTick: UInt64
    /// 802.1Q tag on all links of the path.
    var vlan: UInt16?
    /// Carries VXLAN (RFC 7348) with this network identifier.
    var vxlanNetwork: UInt32?
    /// Flags of TCP packets; nil for those of a connection with data.
    var flags: UInt8?
    /// Whether the packets are later fragments, without ports.
    var isFragment = false
    /// Whether an access list of the first switch denies the flow.
    var isDenied = false
    /// Whether the spine has a blackhole route for the flow.
    var isBlackholed = false
    var roce: RoCEPacket?
    var hops: [Hop] = []

    var packetsSent = 0
    private var milliPackets = 0

    init(
        _ tuple: FlowTuple, from sourceHost: Int, to destinationHost: Int, packetOctets: Int, milliPacketsPerTick: Int,
        endTick: UInt64
    ) {
        self.tuple = tuple
        self.sourceHost = sourceHost
        self.destinationHost = destinationHost
        self.packetOctets = packetOctets
        self.milliPacketsPerTick = milliPacketsPerTick
        self.endTick = endTick
    }

    /// Length on the wire: 14 octets of Ethernet header, a tag, padding to the minimum, and 4 of FCS; without preamble.
    var frameOctets: Int { max(18 + packetOctets, 64) + (vlan == nil ? 0 : 4) }

    /// Whole packets for this tick; the fraction is carried over to the next.
    mutating func packetsDue() -> Int {
        milliPackets += milliPacketsPerTick
        let (packets, rest) = milliPackets.quotientAndRemainder(dividingBy: 1000)
        milliPackets = rest
        return packets
    }
}

extension FabricLayout {
    /// The switches between two hosts. Between racks the spine is chosen by a hash of the flow's 5-tuple (ECMP, see RFC 2992);
    /// within a rack the leaf bridges.
    func hops(of flow: SimulatedFlow, seed: UInt64, avoiding down: Set<Int>) -> [Hop] {
        let (source, destination) = (flow.sourceHost, flow.destinationHost)
        let (sourceRack, destinationRack) = (rack(ofHost: source), rack(ofHost: destination))
        let (sourceLeaf, destinationLeaf) = (leafNode(sourceRack), leafNode(destinationRack))
        let (hostMAC, firstMAC) = (mac(ofNode: hostNode(source)), mac(ofNode: sourceLeaf))
        let sourceVLAN = flow.vlan.map { UInt32($0) } ?? vlan(ofRack: sourceRack)
        let destinationVLAN = flow.vlan.map { UInt32($0) } ?? vlan(ofRack: destinationRack)
        if sourceRack == destinationRack {
            return [
                Hop(
                    node: sourceLeaf, input: leafPort(toHost: source), output: leafPort(toHost: destination),
                    sourceMAC: hostMAC, destinationMAC: mac(ofNode: hostNode(destination)), hopLimit: 64,
                    sourceVLAN: sourceVLAN, destinationVLAN: destinationVLAN, nextHop: nil)
            ]
        }
        let (spine, up, back) = path(from: sourceRack, to: destinationRack, hash: flow.tuple.hash(seed: seed), avoiding: down)
        let isIPv6 = flow.tuple.source.isIPv6
        let tunnel = hasOverlay ? LeafTunnel(sourceLeaf: sourceLeaf, destinationLeaf: destinationLeaf) : nil
        return [
            Hop(
                node: sourceLeaf, input: leafPort(toHost: source), output: leafPort(sourceRack, toSpine: spine, member: up),
                sourceMAC: hostMAC, destinationMAC: firstMAC, hopLimit: 64,
                sourceVLAN: sourceVLAN, destinationVLAN: 0,
                nextHop: isIPv6 ? ipv6(ofNode: spine) : ipv4(ofNode: spine)),
            Hop(
                node: spine, input: spinePort(spine, toLeaf: sourceRack, member: up),
                output: spinePort(spine, toLeaf: destinationRack, member: back),
                sourceMAC: firstMAC, destinationMAC: mac(ofNode: spine), hopLimit: 63, sourceVLAN: 0,
                destinationVLAN: 0,
                nextHop: isIPv6 ? ipv6(ofNode: destinationLeaf) : ipv4(ofNode: destinationLeaf), tunnel: tunnel),
            Hop(
                node: destinationLeaf, input: leafPort(destinationRack, toSpine: spine, member: back),
                output: leafPort(toHost: destination),
                sourceMAC: mac(ofNode: spine), destinationMAC: mac(ofNode: destinationLeaf), hopLimit: 62,
                sourceVLAN: 0, destinationVLAN: destinationVLAN, nextHop: flow.tuple.destination, tunnel: tunnel),
        ]
    }

    /// The spine, and the LAG members to it and from it. Only flows whose choice is down move, as with resilient hashing.
    private func path(from source: Int, to destination: Int, hash: UInt64, avoiding down: Set<Int>) -> (Int, Int, Int) {
        func choose(among count: Int, _ hash: UInt64, _ isUsable: (Int) -> Bool) -> Int? {
            let first = Int(hash % UInt64(count))
            if isUsable(first) { return first }
            let usable = (0..<count).filter(isUsable)
            return usable.isEmpty ? nil : usable[Int(SplitMix64.mix(hash) % UInt64(usable.count))]
        }
        func member(_ leaf: Int, _ spine: Int, salt: UInt64) -> Int? {
            choose(among: members, SplitMix64.mix(hash &+ salt)) { !down.contains(leafPort(leaf, toSpine: spine, member: $0)) }
        }
        let spine = choose(among: spines, hash) { member(source, $0, salt: 1) != nil && member(destination, $0, salt: 2) != nil } ?? 0
        return (spine, member(source, spine, salt: 1) ?? 0, member(destination, spine, salt: 2) ?? 0)
    }
}
