// Packet trimming: instead of dropping a packet, a congested switch forwards its start. It shortens the outer IP
// length, and leaves the UDP length unchanged.
import Bytes

extension LayerStack {
    /// Whether the first UDP datagram extends beyond an IP packet around it. nil without UDP, and where the lengths
    /// prove nothing.
    package func isTrimmed(in header: RawSpan) -> Bool? {
        guard let udp = index(of: LayerKindSet(.udp)), let udpLength = layers[udp].uint16(at: 4, in: header) else {
            return nil
        }
        var ipEnd: Int?
        for index in 0..<udp {
            let layer = layers[index]
            switch layer.kind {
            case .ipv4, .ipv6:
                let isIPv6 = layer.kind == .ipv6
                // A first fragment is shorter than its datagram too.
                if !isIPv6, (layer.uint8(at: 6, in: header) ?? 0) & 0x20 != 0 { return nil }
                // Segmentation offload leaves a length of 0.
                guard let length = layer.uint16(at: isIPv6 ? 4 : 2, in: header), length > 0 else { continue }
                ipEnd = min(ipEnd ?? .max, Int(layer.offset) + Int(length) + (isIPv6 ? 40 : 0))
            case .ipv6Fragment: return nil
            // Mirror sessions truncate the packets that they carry.
            case .gre, .erspan: ipEnd = nil
            default: break
            }
        }
        return ipEnd.map { Int(layers[udp].offset) + Int(udpLength) > $0 }
    }
}
