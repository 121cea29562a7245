// A scrubber's tunnel to the site, and forged packets that imitate one.

import Bytes
import Packets
import Protection
import SeededRandom

package enum TunnelCase: CaseIterable, Sendable {
    /// All traffic arrives in the tunnel. Border routers see the outer header, and the router behind them the inner.
    case scrubbed
    /// Beside the tunnel, a GRE flood to its endpoint carries what looks like an NTP flood to a protected host.
    case forged
}

/// The outer header that a stream's packets get.
struct Encapsulation {
    /// nil: that of the inner packet, as an attacker forges both.
    var source: IPAddress?
    let destination: IPAddress
    var protocolNumber: UInt8 = 47
    var greKey: UInt32?

    func wrap(_ inner: Packet) -> Packet {
        var outer = Packet(
            source: source ?? inner.source, destination: destination, protocolNumber: protocolNumber,
            bytes: max(inner.bytes, source == nil ? Stream.bytes(of: .other(47)) : 0))
        outer.payload = [inner]
        outer.greKey = greKey
        return outer
    }
}

struct Scrubber {
    let tunnelCase: TunnelCase
    let encapsulation: Encapsulation
    let isDeclared: Bool
    let isEndpointProtected: Bool

    /// Long enough to establish the tunnel even if the leader changes meanwhile. Unit: seconds.
    var leadTime: Double { isDeclared ? 0 : 135 }
    var endpoint: AddressPrefix { AddressPrefix(host: encapsulation.destination) }

    init(_ tunnelCase: TunnelCase, isInnerIPv6: Bool, _ random: inout SeededGenerator) {
        let isIPv6 = tunnelCase == .forged ? isInnerIPv6 : random.chance(3)
        let isGRE = tunnelCase == .forged || !random.chance(3)
        self.tunnelCase = tunnelCase
        encapsulation = Encapsulation(
            source: isIPv6 ? IPAddress(v6High: 0x3FFF_0005 << 32, low: 1) : IPAddress(v4: 0xC633_6401),
            destination: isIPv6 ? IPAddress(v6High: 0x3FFF_0006 << 32, low: 2) : IPAddress(v4: 0xC000_0202),
            protocolNumber: isGRE ? 47 : isInnerIPv6 ? 41 : 4, greKey: isGRE && random.chance(2) ? 7 : nil)
        isDeclared = random.chance(2)
        isEndpointProtected = tunnelCase == .forged || !random.chance(3)
    }

    func configure(_ policy: inout Policy) {
        if isEndpointProtected { policy.groups.append(.init(name: "endpoint", prefixes: [endpoint])) }
        // Neither the tunnel's endpoint nor the victim may ever be blackholed.
        policy.actions = [.discard, .blackhole]
        policy.blackhole.nextHop = IPAddress("198.51.100.66")
        policy.blackhole.nextHop6 = IPAddress("100::1")
        guard isDeclared, let source = encapsulation.source else { return }
        policy.tunnels = [
            Tunnel(
                source: AddressPrefix(host: source), destination: endpoint, greKey: encapsulation.greKey,
                state: .declared)
        ]
    }
}
