// The fields of a sampled packet that DDoS detection uses.

package import Bytes

package struct FloodPacket: Hashable, Sendable {
    package var source: IPAddress
    package var destination: IPAddress
    package var kind: FloodKind
    /// Length of the frame.
    package var bytes: UInt32
    /// Of UDP only; otherwise 0.
    package var sourcePort: UInt16 = 0
    /// Of UDP and TCP; otherwise 0.
    package var destinationPort: UInt16 = 0

    package init(source: IPAddress, destination: IPAddress, kind: FloodKind, bytes: UInt32) {
        self.source = source
        self.destination = destination
        self.kind = kind
        self.bytes = bytes
    }

    /// Separates RST and PSH-ACK floods from other TCP traffic. The flow key `floodkind` calls both `tcp`.
    package mutating func refineKind(tcpFlags: UInt16) {
        guard case .tcp = kind else { return }
        if tcpFlags & 0x04 != 0 {
            kind = .rst
        } else if tcpFlags & 0x1F == 0x18, bytes <= FloodKind.pshAckBytesMax {
            kind = .pshAck
        }
    }
}

extension FloodPacket {
    /// Reads a packet that is a `FastPathPacket`; `SampleFacts.floodPacket` takes all others.
    package init(_ header: RawSpan, _ shape: FastPathShape, bytes: UInt32) throws(OutOfBounds) {
        let network = shape.networkOffset
        let transport = shape.transportOffset
        let isIPv6 = shape.isIPv6
        self.init(
            source: try isIPv6 ? header.ipv6(at: network + 8) : header.ipv4(at: network + 12),
            destination: try isIPv6 ? header.ipv6(at: network + 24) : header.ipv4(at: network + 16), kind: .udp,
            bytes: bytes)
        destinationPort = try header.uint16(at: transport + 2)
        if shape.isUDP {
            sourcePort = try header.uint16(at: transport)
            kind = .udp(sourcePort: sourcePort)
        } else {
            let word = try header.uint16(at: transport + 12)
            let length = try header.uint16(at: network + (isIPv6 ? 4 : 2))
            kind = .tcp(flags: word, hasData: length > 4 * (word >> 12) + (isIPv6 ? 0 : 20))
            refineKind(tcpFlags: word)
        }
    }
}

extension FloodKind {
    /// Longer segments are what bulk transfers consist of.
    package static let pshAckBytesMax: UInt32 = 1200

    /// Length of an IP packet with a TCP header, its options and no data.
    package static func ackBytesMax(isIPv6: Bool) -> UInt32 { isIPv6 ? 100 : 80 }

    package var isTCP: Bool {
        switch self {
        case .syn, .synAck, .ack, .rst, .pshAck, .tcp: true
        case .amplification, .quic, .udp, .icmp, .fragment, .other, .total: false
        }
    }

    /// Whether servers send this kind at line rate in normal operation, so that a high outgoing rate says nothing.
    package var isBulk: Bool {
        switch self {
        case .quic, .ack, .pshAck, .tcp, .total: true
        case .amplification, .udp, .syn, .synAck, .rst, .icmp, .fragment, .other: false
        }
    }
}
