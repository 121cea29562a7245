// What a sampled GRE or IP-in-IP packet carries. Anybody can forge it, so the detector decides whether it counts.

package import Packets

package struct TunnelPayload: Hashable, Sendable {
    /// The inner packet.
    package var packet: FloodPacket
    package var greKey: UInt32?

    package init(_ packet: FloodPacket, greKey: UInt32?) {
        self.packet = packet
        self.greKey = greKey
    }
}

extension FloodKind {
    package static var gre: FloodKind { .other(47) }

    /// Whether the protocol is GRE, or IPv4 or IPv6 in IP.
    package var isTunnel: Bool {
        guard case .other(let number) = self else { return false }
        return number == 47 || number == 4 || number == 41
    }
}
