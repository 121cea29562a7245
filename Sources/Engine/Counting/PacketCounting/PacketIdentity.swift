// What identifies a sampled packet at every hop, and how far it has come.

package import Bytes
package import Packets
internal import SFlow

/// Decreases along a packet's path: its innermost TTL, followed by the TTL of its tunnel.
package struct PathPosition: Hashable, Comparable, Sendable, BitwiseCopyable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) {
        self.rawValue = rawValue
    }

    private static let router: UInt32 = 512
    private static let untunneled: UInt32 = 256
    package static let rawValueLimit = 256 * router

    /// 0 for a frame without an IP header.
    private var ttl: UInt8 { UInt8(truncatingIfNeeded: rawValue / Self.router) }
    package var tunnelTTL: UInt8? { UInt8(exactly: rawValue % Self.router) }
    package var routersPassed: Int { ttl == 0 ? 0 : InitialTTL.routersPassed(ttl) }
    package var tunnelRoutersPassed: Int { tunnelTTL.map(InitialTTL.routersPassed) ?? 0 }
    /// After every position in a tunnel with the same inner TTL.
    package var decapsulated: PathPosition { PathPosition(ttl: ttl, tunnelTTL: 0) }
    package var afterRouter: PathPosition { PathPosition(ttl: max(ttl, 1) - 1, tunnelTTL: tunnelTTL) }
    package var isInitial: Bool { tunnelTTL == nil && routersPassed == 0 }
    package var isAtTunnelStart: Bool { tunnelTTL != nil && tunnelRoutersPassed == 0 }

    /// Increases along a path, and is comparable between sources with different initial TTLs.
    package var depth: Int {
        routersPassed * Int(Self.router) + (tunnelTTL.map { 1 + InitialTTL.routersPassed($0) } ?? 0)
    }

    /// Whether one device can have made this position of another, by routing the packet or adding a tunnel.
    package func isWithinOneDevice(of earlier: PathPosition) -> Bool {
        routersPassed <= earlier.routersPassed + 1
            && tunnelRoutersPassed <= (earlier.tunnelTTL == nil ? 0 : 1)
    }

    /// Gives a tunnel that has just inherited the TTL of its packet an initial one.
    package mutating func resetInheritedTTL() {
        if tunnelTTL == ttl { self = PathPosition(ttl: ttl, tunnelTTL: 64) }
    }

    package static func < (a: PathPosition, b: PathPosition) -> Bool { a.rawValue < b.rawValue }
}

extension PathPosition {
    package init(ttl: UInt8, tunnelTTL: UInt8?) {
        rawValue = UInt32(ttl) * Self.router + (tunnelTTL.map(UInt32.init) ?? Self.untunneled)
    }

    /// A few tunnels of another kind do not decide about the others.
    private static let inheritedFactor = 10

    /// Whether the tunnels of a network start with the TTL of their packets. Where they have their own, equal TTLs are
    /// about as common as a larger outer one, which a routed packet has at the first hop of its tunnel. Leaves without
    /// their spines lack that hop, so their hosts' packets count against it too.
    package static func tunnelsInheritTTL(at positions: some Sequence<PathPosition>) -> Bool {
        var (equal, larger, initial) = (0, 0, 0)
        for position in positions {
            if position.isInitial { initial += 1 }
            guard position.routersPassed > 0, let tunnelTTL = position.tunnelTTL else { continue }
            if tunnelTTL == position.ttl { equal += 1 }
            if tunnelTTL > position.ttl { larger += 1 }
        }
        return equal > inheritedFactor * (larger + initial)
    }
}

/// The addresses are hashes, and 0 for a sample without a packet header. They are those of the innermost IP header,
/// which tunnels do not change, or else MAC addresses.
package struct PacketIdentity: Equatable, Sendable, BitwiseCopyable {
    package var source: UInt32 = 0
    package var destination: UInt32 = 0
    /// The source without its initial TTL, as it would be as a destination.
    package var sender: UInt32 = 0
    /// The hash of the /16 or /48 prefix.
    package var sourceNetwork: UInt32 = 0
    package var destinationNetwork: UInt32 = 0
    /// The hash of the /24 or /64 prefix.
    package var sourceSubnet: UInt32 = 0
    /// The hash of the addresses and ports.
    package var flow: UInt32 = 0
    /// The hash of the source address in the outermost Ethernet header.
    package var sourceMAC: UInt32 = 0
    package var destinationMAC: UInt32 = 0
    package var position = PathPosition(rawValue: 0)
    /// Whether the sampled header ends inside a tunnel, so that the addresses are those of the tunnel.
    package var isTruncated = false

    private static let multicastNetwork = UInt32.max

    package init() {}

    /// - Parameter stack: has dissected the header.
    package init(_ header: RawSpan, _ stack: LayerStack) { try? read(header, stack) }

    /// Creates an identity with only what counting rules read, from the innermost IP header.
    package init(from: IPAddress, to: IPAddress, ttl: UInt8, tunnelTTL: UInt8?) {
        setAddresses(from: from, to: to, ttl: ttl)
        position = PathPosition(ttl: ttl, tunnelTTL: tunnelTTL)
    }

    /// Adds the fields that `init(from:to:ttl:tunnelTTL:)` leaves out.
    /// - Parameter ports: the source port above the destination port.
    package mutating func add(ports: UInt32, from: MACAddress, to: MACAddress) {
        (sourceMAC, destinationMAC) = (digest(from.bits), digest(to.bits))
        setFlow(ports: ports)
    }

    /// Includes the reserved IPv4 addresses and the broadcast address.
    package static func isMulticast(_ address: IPAddress) -> Bool {
        address.isIPv6 ? address.high >> 56 == 0xFF : address.low >> 29 == 7
    }

    package var hasHeader: Bool { flow != 0 }
    package var isMulticast: Bool { destinationNetwork == Self.multicastNetwork }
    /// Bridges preserve it, and routers replace it.
    package var macPair: UInt64 { UInt64(sourceMAC) << 32 | UInt64(destinationMAC) }

    private mutating func read(_ header: RawSpan, _ stack: LayerStack) throws(OutOfBounds) {
        var inner: Layer?
        var ports: UInt32 = 0
        var tunnelTTL: UInt8?
        for index in 0..<stack.count {
            let layer = stack[index]
            if layer.hasIPAddresses {
                if tunnelTTL == nil { tunnelTTL = try inner?.ttl(in: header) }
                inner = layer
                ports = 0
            } else if layer.kind == .mpls, inner == nil, tunnelTTL == nil {
                tunnelTTL = try layer.ttl(in: header)
            } else if LayerKindSet.withPorts.contains(layer.kind), layer.length >= 4 {
                ports = try header.uint32(at: Int(layer.offset))
            }
        }
        let isEthernet = stack.count > 0 && stack[0].kind == .ethernet
        if isEthernet {
            destinationMAC = digest(try header.mac(at: 0).bits)
            sourceMAC = digest(try header.mac(at: 6).bits)
        }
        let ttl = try inner?.ttl(in: header) ?? 0
        if let inner {
            try readAddresses(of: inner, in: header, ttl: ttl)
            isTruncated = stack.endsBeforeAddresses
        } else {
            guard isEthernet else { return }
            source = sourceMAC
            sender = sourceMAC
            destination = destinationMAC
        }
        position = PathPosition(ttl: ttl, tunnelTTL: tunnelTTL)
        setFlow(ports: ports)
    }

    private mutating func setFlow(ports: UInt32) {
        flow = digest(UInt64(source) << 32 | UInt64(destination), UInt64(ports))
    }

    private mutating func readAddresses(of layer: Layer, in header: RawSpan, ttl: UInt8) throws(OutOfBounds) {
        let offset = Int(layer.offset)
        let from = try layer.kind == .ipv4 ? header.ipv4(at: offset + 12) : header.ipv6(at: offset + 8)
        let to = try layer.kind == .ipv4 ? header.ipv4(at: offset + 16) : header.ipv6(at: offset + 24)
        setAddresses(from: from, to: to, ttl: ttl)
    }

    private mutating func setAddresses(from: IPAddress, to: IPAddress, ttl: UInt8) {
        // A host may use several initial TTLs, such as 64 for TCP and 255 for ICMP. Each counts as a source of its own.
        source = digest(from.stableHash &+ UInt64((max(ttl, 1) - 1) / 64))
        sender = ttl <= 64 ? source : digest(from.stableHash)
        destination = digest(to.stableHash)
        sourceNetwork = network(of: from)
        sourceSubnet = from.isIPv6 ? digest(from.high, 6) : digest(from.low >> 8, 4)
        destinationNetwork = network(of: to)
    }

    private func network(of address: IPAddress) -> UInt32 {
        guard !Self.isMulticast(address) else { return Self.multicastNetwork }
        return address.isIPv6 ? digest(address.high >> 16, 6) : digest(address.low >> 16, 4)
    }

    /// Never 0. Stored rules depend on its values.
    private func digest(_ a: UInt64, _ b: UInt64 = 0) -> UInt32 {
        max(1, UInt32(truncatingIfNeeded: IPAddress(v6High: a, low: b).stableHash))
    }
}

extension Layer {
    fileprivate var hasIPAddresses: Bool { kind == .ipv4 && length >= 20 || kind == .ipv6 && length >= 40 }

    /// The TTL of an IP or MPLS header.
    fileprivate func ttl(in header: RawSpan) throws(OutOfBounds) -> UInt8 {
        switch kind {
        case .ipv4: try header.uint8(at: Int(offset) + 8)
        case .ipv6: try header.uint8(at: Int(offset) + 7)
        default: try header.uint8(at: Int(offset) + 3)
        }
    }
}

extension LayerStack {
    /// - Parameter record: the body of a sampled header.
    package func identify(sampledHeader record: RawSpan) -> PacketIdentity {
        guard let header = try? SampledHeader.read(record) else { return PacketIdentity() }
        let packet = record.extracting(header.headerRange)
        dissect(packet, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        return PacketIdentity(packet, self)
    }
}
