// A FlowSpec rule or a route that protection announces, and the names from which another process can continue.

package import Bytes

package struct Mitigation: Hashable, Sendable {
    package enum Content: Hashable, Sendable {
        case rule(match: [RuleMember], then: [RuleMember])
        case route([RuleMember])
    }

    /// `ddos_ACTION_ATTACK`, followed by what distinguishes it from others for the same attack.
    package let name: String
    package let content: Content
    /// Empty for all.
    package let neighbors: [String]

    private static let namePrefix = "ddos_", passPrefix = "ddos_pass_"
    /// Introduce the part of a wide target, a source, the range of source ports and the upstream.
    static let qualifiers = (part: "_to_", source: "_from_", ports: "_ports", upstream: "_via_")
    /// The limit for names of definitions.
    private static let nameBytesMax = 128

    init(_ action: Policy.Action, against key: AttackKey, qualifier: String, _ content: Content, neighbors: [String]) {
        name = Mitigation.shortened("\(Mitigation.namePrefix)\(action.rawValue)_\(key.name)\(qualifier)")
        (self.content, self.neighbors) = (content, neighbors)
    }

    /// A rule that accepts packets before other rules are tried: routers try longer destinations first, and for equal
    /// destinations rules with a source first (RFC 8955, section 5.1).
    init(passing source: AddressPrefix?, to target: AddressPrefix, neighbors: [String]) {
        name = "\(Mitigation.passPrefix)\(source?.namePart ?? "any")_\(target.namePart)"
        let match =
            [RuleMember("destination", target.description)]
            + (source.map { [RuleMember("source", $0.description)] } ?? [])
        (content, self.neighbors) = (.rule(match: match, then: [.init("traffic-action", "none")]), neighbors)
    }

    package var isPass: Bool { name.hasPrefix(Mitigation.passPrefix) }

    /// nil for a route.
    package var match: [RuleMember]? { if case .rule(let match, _) = content { match } else { nil } }

    /// Whether a definition with this name belongs to protection.
    package static func isOwnName(_ name: String) -> Bool { name.hasPrefix(passPrefix) || parts(of: name) != nil }

    /// The attack against which a definition with this name is directed; nil for pass rules and other definitions.
    package static func attack(of name: String) -> AttackKey? { parts(of: name)?.key }

    /// nil for pass rules and for names of other definitions.
    static func parts(of name: String) -> (action: Policy.Action, key: AttackKey)? {
        guard name.hasPrefix(namePrefix) else { return nil }
        let ends = [qualifiers.part, qualifiers.source, qualifiers.ports, qualifiers.upstream].compactMap {
            name.firstRange(of: $0)
        }
        let parts = name[..<(ends.map(\.lowerBound).min() ?? name.endIndex)].dropFirst(namePrefix.count).split(
            separator: "_", maxSplits: 1)
        guard parts.count == 2, let action = Policy.Action(rawValue: String(parts[0])),
            let key = AttackKey(name: String(parts[1]))
        else {
            return nil
        }
        return (action, key)
    }

    /// Replaces the end of an overlong name by a hash (FNV-1a). Action and attack always fit.
    private static func shortened(_ name: String) -> String {
        guard name.utf8.count > nameBytesMax else { return name }
        let hash = name.utf8.reduce(0x811C_9DC5 as UInt32) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
        return name.prefix(nameBytesMax - 8) + String(hash, radix: 16)
    }
}

/// Why an attack cannot be mitigated.
package enum Refusal: Error, Hashable, Sendable, CustomStringConvertible {
    case exception(AddressPrefix)
    case prefixTooShort
    case tooManyRules
    case noAction
    case outgoing
    case tunnel(Tunnel)

    package var description: String {
        switch self {
        case .exception(let prefix): "\(prefix) is an exception"
        case .prefixTooShort: "the prefix is shorter than minLength allows"
        case .tooManyRules: "the mitigation needs more rules than maxRules allows"
        case .noAction:
            "no configured action applies: the kind total needs mark, redirect, blackhole or divert, and a route "
                + "needs a next hop and must not affect partners, exceptions, tunnels or other groups"
        case .tunnel(let tunnel) where tunnel.state == .provisional:
            "the traffic \(tunnel) looks like a new tunnel, which a rule would cut off: "
                + "declare it in tunnels, or set learnTunnels to false if it is forged"
        case .tunnel(let tunnel):
            "the packets have the outer addresses of the tunnel \(tunnel), so a rule would cut off the tunnel"
        case .outgoing: "outgoing attacks are reported, not mitigated"
        }
    }
}
