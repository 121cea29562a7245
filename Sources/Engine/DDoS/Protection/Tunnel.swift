// A GRE or IP-in-IP tunnel that brings traffic to protected addresses, such as the return path from a scrubber.

package import Bytes
internal import FloodSampling
internal import Packets

package struct Tunnel: Hashable, Sendable, CustomStringConvertible {
    /// How the detector knows of a tunnel. Mitigations spare all of them.
    package enum State: String, Sendable {
        /// Listed in the settings.
        case declared
        /// Learned from a minute of ordinary traffic.
        case established
        /// Carries ordinary traffic, but is too new for its inner headers to be trusted.
        case provisional
    }

    /// The outer addresses: prefixes in a declaration, otherwise single addresses.
    package let source: AddressPrefix, destination: AddressPrefix
    /// A declaration without a key matches any key.
    package let greKey: UInt32?
    package let state: State

    package init(source: AddressPrefix, destination: AddressPrefix, greKey: UInt32? = nil, state: State) {
        self.source = source
        self.destination = destination
        self.greKey = greKey
        self.state = state
    }

    package var description: String { "from \(source) to \(destination)" }

    /// Whether the packet has the tunnel's outer addresses, which is all that a router's rule can test.
    func hasAddresses(of packet: FloodPacket) -> Bool {
        destination.contains(address: packet.destination) && source.contains(address: packet.source)
    }

    /// A total order, so that no result depends on that of a dictionary.
    package static func precedes(_ first: Tunnel, _ second: Tunnel) -> Bool {
        (first.destination.address, first.source.address, first.greKey.map(Int.init) ?? -1)
            < (second.destination.address, second.source.address, second.greKey.map(Int.init) ?? -1)
    }
}

/// Established tunnels, with the day on which each last carried traffic. Unit: days since the Unix epoch.
package typealias EstablishedTunnels = [Tunnel: Int]

extension FloodKind {
    /// Whether a rule against this kind can match the outer header of a tunnel's packets.
    var includesTunnels: Bool { isTunnel || self == .fragment || self == .total }
}

/// Why a mitigation needs approval even in the mode `automatic`.
enum TunnelRisk: Sendable {
    case fewSources, routeOverEndpoint

    var warning: String {
        switch self {
        case .fewSources: "the packets have few sources and may be an undeclared tunnel, so a mitigation needs approval"
        case .routeOverEndpoint: "the route would cut off a learned tunnel, so it needs approval"
        }
    }
}

extension Attack {
    /// Keeps a warning short enough for syslog.
    private static let namedTunnelsMax = 4

    /// Whether forged packets or a wrong inference could have caused it, or its mitigation could cut off a tunnel.
    var isDoubtful: Bool { isUnverified || isInferred || tunnelRisk != nil }

    /// What tunnels mean for the mitigation, in every mode.
    package var tunnelWarning: String? {
        let warnings = [reachWarning, tunnelRisk?.warning, exposureWarning].compactMap(\.self)
        return warnings.isEmpty ? nil : warnings.joined(separator: "; ")
    }

    private var reachWarning: String? {
        guard let tunnel else { return nil }
        let reach =
            "the attack arrives inside the tunnel \(tunnel): routers match the outer header, "
            + "so a mitigation works only after decapsulation or at the tunnel's source"
        guard isUnverified else { return reach }
        return reach + "; the tunnel is not declared and could be forged, so a mitigation needs approval"
    }

    private var exposureWarning: String? {
        guard !exposedTunnels.isEmpty else { return nil }
        let named = exposedTunnels.prefix(Self.namedTunnelsMax).map { "the tunnel \($0)" }
        let rest = exposedTunnels.count - named.count
        return "a filter must spare " + (named + (rest > 0 ? ["\(rest) more"] : [])).joined(separator: " and ")
    }
}
