// The FlowSpec match conditions for each kind of flood.

package import Packets

extension FloodKind {
    /// A UDP flood is everything except DNS, NTP and QUIC responses. That takes six comparisons, and FRR resets the
    /// session at more than five. So the main rule omits this range, and a second rule covers it when an attack uses
    /// it.
    static let omittedUDPPorts: ClosedRange<UInt16> = 54...122
    static let omittedUDPConditions: [RuleMember] = [
        .init("protocol", "=17"),
        .init("source-port", ">=\(omittedUDPPorts.lowerBound)&<=\(omittedUDPPorts.upperBound)"),
    ]

    /// What a rule matches besides the destination, as `/bgp/flow` takes it.
    package func conditions(isIPv6: Bool) -> [RuleMember] {
        switch self {
        case .amplification(let port): [.init("protocol", "=17"), .init("source-port", "=\(port)")]
        case .quic: [.init("protocol", "=17"), .init("source-port", "=443")]
        case .udp: [.init("protocol", "=17"), .init("source-port", "<=52|>=124&<=442|>=444")]
        case .syn: [.init("protocol", "=6"), .init("tcp-flags", "=S&!A")]
        case .synAck: [.init("protocol", "=6"), .init("tcp-flags", "=SA")]
        case .ack:
            [
                .init("protocol", "=6"), .init("tcp-flags", "=A&!FSR"),
                .init("length", "<=\(FloodKind.ackBytesMax(isIPv6: isIPv6))"),
            ]
        case .rst: [.init("protocol", "=6"), .init("tcp-flags", "=R")]
        case .pshAck:
            [.init("protocol", "=6"), .init("tcp-flags", "=PA&!FSR"), .init("length", "<=\(FloodKind.pshAckBytesMax)")]
        case .tcp: [.init("protocol", "=6")]
        case .icmp: [.init("protocol", isIPv6 ? "=58" : "=1")]
        case .fragment: [.init("fragment", "=I")]
        case .other(let number): [.init("protocol", "=\(number)")]
        case .total: []
        }
    }
}

/// A member of a rule's `match` or `then`, or of a route.
package struct RuleMember: Hashable, Sendable {
    package let name: String
    package let text: String

    package init(_ name: String, _ text: String) { (self.name, self.text) = (name, text) }
}
