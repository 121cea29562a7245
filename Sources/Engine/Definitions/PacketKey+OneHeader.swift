// Port keys that belong to the same header as the protocol. `data/flow-language.js` has the same expressions.
//
// The first TCP header of a UDP tunnel is the tenant's, so a key that prefers TCP would report "udp 443".

package import FlowLanguage

extension PacketKey {
    /// VXLAN, Geneve, and VXLAN on Linux.
    private static let tunnelPorts = [4789, 6081, 8472]
    /// No packet has so many headers.
    private static let missingKey = "ipttl.9"

    /// Like `optional(readsTunnels:)`, but the outer ports of a UDP tunnel are its own.
    package func ofOneHeader(isInner: Bool) -> String {
        guard !isInner else { return optional(readsTunnels: true) }
        let ifUDP = "if:[\(Self.ipProtocol.required(readsTunnels: false))]:17"
        let first = required(readsTunnels: false)
        let expression =
            switch self {
            case .sourcePort: "\(ifUDP):udpsourceport:[\(first)]"
            case .destinationPort: "\(ifUDP):udpdestinationport:[\(first)]"
            case .service: "or:[\(ifUDP):[\(Self.tunnelPort)]:\(Self.missingKey)]:[\(first)]"
            default: first
            }
        return "null:[\(expression)]:\(Self.absent)"
    }

    /// Summaries allow a port only in `range:`, so each result is a constant.
    private static var tunnelPort: String {
        tunnelPorts.reduce(missingKey) { others, port in
            "if:[range:udpdestinationport:\(port):\(port)]:true:[null:\(missingKey):\(port)]:[\(others)]"
        }
    }
}
