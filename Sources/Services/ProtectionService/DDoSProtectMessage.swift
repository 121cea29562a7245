// Attacks in the syslog fields of sFlow-RT's ddos-protect application, for parsers and dashboards that were made for
// it.

internal import Alerts
internal import Bytes
internal import JSON
internal import Packets
internal import Protection

extension AlertMessage {
    /// nil for what ddos-protect does not report: growth, and outgoing attacks, whose `ip` would be taken for a victim.
    /// - Parameter port: the destination port that most of the attack has.
    init?(ddosProtect event: Detector.Event, port: UInt16?) {
        let attack = event.attack
        let action: String
        guard attack.key.scope != .outgoing else { return nil }
        switch (event, attack.action) {
        case (.grew, _): return nil
        case (.ended, _), (.actionChanged, nil): action = "release"
        case (_, nil): action = "ignore"
        case (_, .discard?): action = "filter"
        case (_, .blackhole?): action = "drop"
        case (_, let other?): action = other.rawValue
        }
        // `protocol` is the last key of the application's flow definition for that attack.
        let (name, detail): (String, UInt16?) =
            switch attack.key.kind {
            case .amplification(let source): ("udp_amplification", source)
            case .quic: ("udp_amplification", 443)
            case .udp: ("udp_flood", port)
            case .synAck: ("tcp_amplification", nil)
            case .syn, .ack, .rst, .pshAck, .tcp: ("tcp_flood", port)
            case .icmp: ("icmp_flood", nil)
            case .fragment: ("ip_fragmentation", nil)
            case .other(let number): ("ip_flood", UInt16(number))
            case .total: ("ip_flood", nil)
            }
        let fields = JSONObject([
            "app": .string("ddos-protect"), "action": .string(action), "attack": .string(name),
            "ip": .string("\(attack.key.target)"),
            "group": .string(attack.group), "protocol": .string(detail.map { "\($0)" } ?? ""),
        ])
        self.init(text: JSONValue.object(fields).text(indent: 0), severity: 5, identifier: "-")
    }
}
