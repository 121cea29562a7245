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
        guard kind == .tcp else { return }
        if tcpFlags & 0x04 != 0 {
            kind = .rst
        } else if tcpFlags & 0x1F == 0x18, bytes <= FloodKind.pshAckBytesMax {
            kind = .pshAck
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
