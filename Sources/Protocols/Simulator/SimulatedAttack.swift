// Attacks on a host of the simulated fabric: to see protection at work, and to test it with traffic that is known.

internal import Bytes

package struct SimulatedAttack: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case dns, ntp, cldap, memcached, ssdp, udp, syn, synack, ack, icmp, fragment, gre
    }

    package var kind: Kind
    package var isIPv6 = false
    /// Whether it is spread over all addresses of a rack's network, also those without a host.
    package var isCarpet = false
    /// Whether it comes in waves of three seconds.
    package var hasPulses = false
    /// When the first one begins; another one follows each minute.
    package var firstSecond = 10

    package static let seconds = 30, periodSeconds = 60
    private static let pulseSeconds = 3

    /// Reads `ntp`, or `syn:ipv6:carpet:pulses`; nil for anything else.
    package init?(_ text: String) {
        let words = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard let kind = words.first.flatMap({ Kind(rawValue: $0) }),
            words.dropFirst().allSatisfy(["ipv6", "carpet", "pulses"].contains)
        else { return nil }
        self.kind = kind
        isIPv6 = words.contains("ipv6")
        isCarpet = words.contains("carpet")
        hasPulses = words.contains("pulses")
    }

    /// For how many seconds packets flow if they begin to flow in this one; 0 when they do not.
    func length(from second: Int) -> Int {
        let within = (second - firstSecond) % SimulatedAttack.periodSeconds
        guard second >= firstSecond, within < SimulatedAttack.seconds else { return 0 }
        guard hasPulses else { return within == 0 ? SimulatedAttack.seconds : 0 }
        return within % (2 * SimulatedAttack.pulseSeconds) == 0 ? SimulatedAttack.pulseSeconds : 0
    }

    /// Protocol, UDP or TCP source port (0 for any), bytes of the IP packet.
    var packet: (transport: UInt8, sourcePort: UInt16, octets: Int) {
        switch kind {
        case .dns: (Transport.udp, 53, 1400)
        case .ntp: (Transport.udp, 123, 468)
        case .cldap: (Transport.udp, 389, 1400)
        case .memcached: (Transport.udp, 11211, 1400)
        case .ssdp: (Transport.udp, 1900, 330)
        case .udp: (Transport.udp, 0, 800)
        case .syn, .synack, .ack: (Transport.tcp, kind == .synack ? 443 : 0, isIPv6 ? 60 : 40)
        case .icmp: (isIPv6 ? Transport.icmpv6 : Transport.icmp, 0, 64)
        case .fragment: (Transport.udp, 0, 1400)
        case .gre: (47, 0, 1000)
        }
    }

    /// Flags of TCP packets.
    var flags: UInt8? {
        switch kind {
        case .syn: 0x02
        case .synack: 0x12
        case .ack: 0x10
        default: nil
        }
    }

    /// An address outside of the fabric: networks for benchmarks and for documentation.
    func source(_ random: inout SplitMix64) -> IPAddress {
        isIPv6
            ? IPAddress(v6High: 0x2001_0DB8_FFFF_0000, low: UInt64(random.next(below: 1 << 40)))
            : IPAddress(v4: 198 << 24 | 18 << 16 | UInt32(random.next(below: 1 << 17)))
    }

    /// An address that is attacked if that of the host is this one.
    func target(_ host: IPAddress, _ random: inout SplitMix64) -> IPAddress {
        guard isCarpet else { return host }
        let number = UInt64(1 + random.next(below: 250))
        return isIPv6
            ? IPAddress(v6High: host.high, low: number)
            : IPAddress(v4: UInt32(truncatingIfNeeded: host.low & ~0xFF | number))
    }
}
