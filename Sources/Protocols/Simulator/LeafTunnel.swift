// The VXLAN tunnel between two leaves, as with EVPN and symmetric IRB: both leaves route, and the spines see only the
// outer header. RFC 7348 section 5.

internal import Bytes
internal import Capture

struct LeafTunnel: Sendable {
    let sourceLeaf: Int, destinationLeaf: Int

    /// Of Ethernet, IPv4, UDP and VXLAN.
    fileprivate static let overheadOctets = 50
    private static let vni: UInt32 = 10_000
    private static let udpPort: UInt16 = 4789
    /// 10.255.0.0, to which the number of a leaf's node is added.
    private static let firstEndpoint: UInt32 = 0x0AFF_0000
    private static let firstRouterMAC: UInt64 = 0x0600_0000_0000

    /// From the outer EtherType to the inner MAC addresses.
    func appendHeaders(of flow: SimulatedFlow, at hop: Hop, to bytes: inout [UInt8]) {
        // The UDP and VXLAN headers, and the frame without its FCS.
        let udpOctets = 16 + flow.frameOctets - 4
        bytes.append16(0x0800)
        IPHeader(
            source: IPAddress(v4: Self.firstEndpoint + UInt32(sourceLeaf)),
            destination: IPAddress(v4: Self.firstEndpoint + UInt32(destinationLeaf)), transport: Transport.udp,
            payloadBytes: udpOctets, hopLimit: hop.hopLimit + 1, identification: 0
        ).append(to: &bytes)
        bytes.append16(0xC000 | UInt16(truncatingIfNeeded: flow.tuple.hash(seed: 0)))
        bytes.append16(Self.udpPort)
        bytes.append16(UInt16(truncatingIfNeeded: udpOctets))
        bytes.append16(0)
        bytes.append32(0x0800_0000)
        bytes.append32(Self.vni << 8)
        bytes.append(MACAddress(Self.firstRouterMAC + UInt64(destinationLeaf)))
        bytes.append(MACAddress(Self.firstRouterMAC + UInt64(sourceLeaf)))
    }
}

extension Hop {
    var overheadOctets: Int { tunnel == nil ? 0 : LeafTunnel.overheadOctets }

    /// In a tunnel, only the first leaf has routed the packet.
    var innerHopLimit: UInt8 { tunnel == nil ? hopLimit : 63 }
}
