// Equal frames at a steady rate, and their bytes.

internal import Bytes
internal import Capture

struct CampusStream: Sendable {
    enum Payload: Sendable {
        case tcp(port: UInt16)
        case udp(port: UInt16)
        /// ICMP, about a packet that was sent to this address.
        case timeExceeded(IPAddress)
        case arpRequest
        case bpdu
    }

    static let broadcastMAC = MACAddress(0xFFFF_FFFF_FFFF)
    /// The preamble and the gap between frames, which take time on the wire but are not counted.
    static let gapOctets = 20
    static let minimumOctets = 64

    let origin: Station
    /// nil if no switch knows where the destination is.
    var target: Station?
    let payload: Payload
    /// The length of a frame with its FCS, and without a VLAN tag.
    let octets: Int
    var packetsPerSecond: Double
    var sourceMAC: MACAddress, destinationMAC: MACAddress
    var destination: IPAddress
    var vlan: UInt16
    var sourcePort: UInt16 = 49_152
    var ttl: UInt8 = 64
    /// The port at which the frames arrive next.
    var port: Int
    /// The port whose access list denies the frames.
    var deniedAt: Int?
    /// For frames that circulate in a bridging loop, the port at which their lap ends.
    var loopExit: Int?

    /// Flooded frames.
    init(
        _ payload: Payload, from origin: Station, to destination: IPAddress, mac: MACAddress = broadcastMAC,
        octets: Int = minimumOctets, packetsPerSecond: Double
    ) {
        self.origin = origin
        self.payload = payload
        self.octets = octets
        self.packetsPerSecond = packetsPerSecond
        self.destination = destination
        (sourceMAC, destinationMAC, vlan, port) = (origin.mac, mac, origin.vlan, origin.port)
    }

    /// Unicast packets, which go to the gateway if the target is in another VLAN.
    init(_ payload: Payload, from origin: Station, to target: Station, octets: Int, packetsPerSecond: Double) {
        self.init(
            payload, from: origin, to: target.address,
            mac: origin.vlan == target.vlan ? target.mac : CampusLayout.gatewayMAC, octets: octets,
            packetsPerSecond: packetsPerSecond)
        self.target = target
    }

    func frameOctets(isTagged: Bool) -> Int { octets + (isTagged ? 4 : 0) }

    /// Appends the first bytes of a frame, as many as a sample holds.
    func appendFrame(isTagged: Bool, packet: UInt32, to bytes: inout [UInt8]) {
        let start = bytes.count
        bytes.append(destinationMAC)
        bytes.append(sourceMAC)
        if isTagged {
            bytes.append16(0x8100)
            bytes.append16(vlan)
        }
        appendPayload(packet: packet, to: &bytes)
        let length = min(SimulatedFlow.sampledBytesMax, frameOctets(isTagged: isTagged) - 4)
        bytes += repeatElement(0, count: length - (bytes.count - start))
    }

    private func appendPayload(packet: UInt32, to bytes: inout [UInt8]) {
        // Without the Ethernet header, the FCS and the IP header.
        let segmentOctets = octets - 38
        func appendIP(_ transport: UInt8) {
            bytes.append16(0x0800)
            IPHeader(
                source: origin.address, destination: destination, transport: transport, payloadBytes: segmentOctets,
                hopLimit: ttl, identification: UInt16(truncatingIfNeeded: packet)
            ).append(to: &bytes)
        }
        switch payload {
        case .tcp(let port):
            appendIP(Transport.tcp)
            for half in [sourcePort, port] { bytes.append16(half) }
            // Sequence and acknowledgement numbers; header length, PSH+ACK and window.
            for word in [packet &* UInt32(segmentOctets - 20), 1, 0x5018_FFFF] { bytes.append32(word) }
        case .udp(let port):
            appendIP(Transport.udp)
            for half in [sourcePort, port, UInt16(segmentOctets)] { bytes.append16(half) }
        case .timeExceeded(let original):
            appendIP(Transport.icmp)
            bytes.append64(11 << 56)
            IPHeader(source: destination, destination: original, transport: Transport.udp, payloadBytes: 8, hopLimit: 1)
                .append(to: &bytes)
        case .arpRequest:
            // RFC 826: Ethernet, IPv4, the lengths of their addresses, and the operation.
            for half: UInt16 in [0x0806, 1, 0x0800, 0x0604, 1] { bytes.append16(half) }
            bytes.append(origin.mac)
            bytes.append(origin.address)
            bytes.append(MACAddress(0))
            bytes.append(destination)
        case .bpdu:
            // The length, the LLC header, and the version and type of RSTP.
            bytes += [0, 39, 0x42, 0x42, 3, 0, 0, 2, 2]
        }
    }
}
