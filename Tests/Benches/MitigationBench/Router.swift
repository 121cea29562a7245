// A simulated router's filter: applies FlowSpec rules with the ordering and matching of RFC 8955, and RTBH routes. It
// parses the rules itself, independently of the code that writes them.

import Bytes
import FloodSampling
import Packets
import Protection

struct Packet {
    var source: IPAddress, destination: IPAddress
    var protocolNumber: UInt8
    var sourcePort: UInt16 = 0, destinationPort: UInt16 = 0, flags: UInt16 = 0
    var bytes: UInt32
    var isFragment = false
    /// The inner packet of a tunnel, if any.
    var payload: [Packet] = []
    var greKey: UInt32?

    var sampledPayload: TunnelPayload? { payload.first.map { TunnelPayload($0.sampled, greKey: greKey) } }

    /// The packet as the shard engine classifies it.
    var sampled: FloodPacket {
        let hasData = bytes > FloodKind.ackBytesMax(isIPv6: destination.isIPv6)
        let kind: FloodKind =
            switch protocolNumber {
            case _ where isFragment: .fragment
            case 6: .tcp(flags: flags, hasData: hasData)
            case 17: .udp(sourcePort: sourcePort)
            default: .protocol(protocolNumber)
            }
        var packet = FloodPacket(source: source, destination: destination, kind: kind, bytes: bytes)
        if kind.hasPorts {
            (packet.sourcePort, packet.destinationPort) = (protocolNumber == 17 ? sourcePort : 0, destinationPort)
        }
        packet.refineKind(tcpFlags: flags)
        return packet
    }
}

struct Filter {
    private struct Rule {
        var prefixes: [Int: AddressPrefix] = [:]
        /// By component type: alternatives, each with comparisons that must all hold.
        var conditions: [(type: Int, text: String, alternatives: [[(operation: String, value: UInt32)]])] = []
        var drops = false

        var types: [Int] { (Array(prefixes.keys) + conditions.map(\.type)).sorted() }
    }

    private var rules: [Rule] = []
    private var blackholes: [AddressPrefix] = []

    private static let types = [
        "destination": 1, "source": 2, "protocol": 3, "destination-port": 5, "source-port": 6, "tcp-flags": 9,
        "length": 10, "fragment": 12,
    ]
    private static let flags: [Character: UInt32] = ["F": 1, "S": 2, "R": 4, "P": 8, "A": 16, "I": 2]

    var hasBlackhole: Bool { !blackholes.isEmpty }

    /// - Parameter appliesRules: false for a router that accepts FlowSpec rules without installing them.
    init(_ mitigations: [Mitigation], appliesRules: Bool) {
        for mitigation in mitigations {
            switch mitigation.content {
            case .route(let members):
                blackholes += members.filter { $0.name == "prefix" }.compactMap { AddressPrefix($0.text) }
            case .rule(let match, let then): if appliesRules { rules.append(Filter.rule(match, then)) }
            }
        }
        rules.sort(by: Filter.precedes)
    }

    func drops(_ packet: Packet) -> Bool {
        blackholes.contains { Filter.contains($0, packet.destination) }
            || rules.first { Filter.matches($0, packet) }?.drops == true
    }

    private static func rule(_ match: [RuleMember], _ then: [RuleMember]) -> Rule {
        var rule = Rule(drops: then.contains(.init("traffic-rate", "0")))
        for member in match {
            guard let type = types[member.name] else { preconditionFailure("unknown component \(member.name)") }
            guard type > 2 else {
                rule.prefixes[type] = AddressPrefix(member.text)
                continue
            }
            let alternatives = member.text.split(separator: "|").map { alternative in
                alternative.split(separator: "&").map { text -> (operation: String, value: UInt32) in
                    let operation = text.prefix { "<>=!".contains($0) }
                    let rest = text.dropFirst(operation.count)
                    return (String(operation), UInt32(rest) ?? rest.reduce(0) { $0 | flags[$1, default: 0] })
                }
            }
            rule.conditions.append((type, member.text, alternatives))
        }
        return rule
    }

    /// Section 5.1: by component types, then the longer of overlapping prefixes, then by the conditions.
    private static func precedes(_ a: Rule, _ b: Rule) -> Bool {
        for (first, second) in zip(a.types + [.max], b.types + [.max]) {
            guard first == second else { return first < second }
            if let x = a.prefixes[first], let y = b.prefixes[first], x != y {
                return contains(x, y.address) || contains(y, x.address) ? x.length > y.length : x.address < y.address
            }
            let texts = [a, b].map { $0.conditions.first { $0.type == first }?.text ?? "" }
            if texts[0] != texts[1] { return texts[0] < texts[1] }
        }
        return false
    }

    private static func contains(_ prefix: AddressPrefix, _ address: IPAddress) -> Bool {
        AddressPrefix(address, length: prefix.length) == prefix
    }

    /// Section 4.2: ports and flags match only packets that have them.
    private static func matches(_ rule: Rule, _ packet: Packet) -> Bool {
        guard rule.prefixes.allSatisfy({ contains($0.value, $0.key == 1 ? packet.destination : packet.source) }) else {
            return false
        }
        return rule.conditions.allSatisfy { type, _, alternatives in
            guard !packet.isFragment || ![5, 6, 9].contains(type) else { return false }
            let actual: UInt32 =
                switch type {
                case 3: UInt32(packet.protocolNumber)
                case 5: UInt32(packet.destinationPort)
                case 6: UInt32(packet.sourcePort)
                case 9: UInt32(packet.flags)
                case 10: packet.bytes
                default: packet.isFragment ? 2 : 0
                }
            return alternatives.contains {
                $0.allSatisfy { holds($0.operation, $0.value, actual, isBits: type == 9 || type == 12) }
            }
        }
    }

    private static func holds(_ operation: String, _ value: UInt32, _ actual: UInt32, isBits: Bool) -> Bool {
        switch (operation, isBits) {
        case ("=", true): actual & value == value
        case ("!", true): actual & value == 0
        case ("=", false): actual == value
        case ("<=", false): actual <= value
        case (">=", false): actual >= value
        default: preconditionFailure("unknown operator \(operation)")
        }
    }
}
