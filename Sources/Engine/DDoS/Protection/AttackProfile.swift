// The composition of an attack, from its latest samples: for display, and to narrow rules to a port or a few sources.

package import Bytes
internal import FloodSampling
internal import Packets

package struct AttackProfile: Sendable {
    private var samples: [FloodSample] = []
    private var next = 0

    private static let samplesMax = 512
    /// A rule is narrowed if it still matches this share of at least so many samples.
    private static let focusShare = 0.98, focusSamplesMin = 100
    /// Each source needs a rule of its own.
    private static let focusSourcesMax = 4

    mutating func add(_ sample: FloodSample) {
        if samples.count < AttackProfile.samplesMax { samples.append(sample) } else { samples[next] = sample }
        next = (next + 1) % AttackProfile.samplesMax
    }

    /// Shares of the packets from 0 to 1, largest first.
    package var sources: [(address: IPAddress, share: Double)] {
        shares { $0.packet.source }.map { ($0.key, $0.share) }
    }

    package var ports: [(port: UInt16, share: Double)] {
        shares { $0.packet.kind.hasPorts ? $0.packet.destinationPort : nil }.map { ($0.key, $0.share) }
    }

    /// The port through which most of the attack arrives.
    package var entry: (agent: IPAddress, ifIndex: UInt32)? {
        guard let agent = (shares { $0.isEdge ? $0.agent : nil }.first ?? shares { $0.agent }.first)?.key else {
            return nil
        }
        return (agent, shares { $0.agent == agent ? $0.inputPort : nil }.first?.key ?? 0)
    }

    /// The number of sources including those that were not sampled, from how many were sampled once and twice (the
    /// bias-corrected Chao1 estimator). If nearly all occur once, as with spoofing, the real number can be higher
    /// still.
    var estimatedSourceCount: Double {
        var counts: [IPAddress: Int] = [:]
        for sample in samples { counts[sample.packet.source, default: 0] += 1 }
        let once = Double(counts.values.count { $0 == 1 })
        let twice = Double(counts.values.count { $0 == 2 })
        return min(Double(counts.count) + once * (once - 1) / (2 * (twice + 1)), samples.reduce(0) { $0 + $1.packets })
    }

    /// The share of the bytes that have the outer addresses of one of the tunnels, and the tunnel with most of them;
    /// nil without samples.
    func share(of tunnels: [Tunnel]) -> (largest: Tunnel?, share: Double)? {
        var bytes = [Double](repeating: 0, count: tunnels.count)
        var all = 0.0
        for sample in samples {
            let amount = sample.packets * Double(sample.packet.bytes)
            all += amount
            if let index = tunnels.firstIndex(where: { $0.hasAddresses(of: sample.packet) }) { bytes[index] += amount }
        }
        guard all > 0 else { return nil }
        return (bytes.indices.max { bytes[$0] < bytes[$1] }.map { tunnels[$0] }, bytes.reduce(0, +) / all)
    }

    /// Whether more than a random share comes from the source ports that the main rule against a UDP flood omits.
    var usesOmittedPorts: Bool {
        let count = samples.count { $0.packet.kind == .udp && FloodKind.omittedUDPPorts.contains($0.packet.sourcePort) }
        return count >= 4 && count * 50 > samples.count
    }

    /// What nearly all packets have in common, and the share of those that do not; nil if there is nothing.
    var focus: (focus: Focus, rest: Double)? {
        guard samples.count >= AttackProfile.focusSamplesMin else { return nil }
        var focus = Focus()
        var covered = 0.0
        for source in sources.prefix(AttackProfile.focusSourcesMax) where covered < AttackProfile.focusShare {
            focus.sources.append(AddressPrefix(host: source.address))
            covered += source.share
        }
        focus.sources = covered < AttackProfile.focusShare ? [] : focus.sources.ordered { $0.address < $1.address }
        if let largest = ports.first, largest.share >= AttackProfile.focusShare { focus.port = largest.port }
        guard focus != Focus() else { return nil }
        return (focus, shares { focus.matches($0.packet) ? nil : 0 }.first?.share ?? 0)
    }

    private func shares<Key: Hashable & Comparable>(by key: (FloodSample) -> Key?) -> [(key: Key, share: Double)] {
        var packets: [Key: Double] = [:]
        var all = 0.0
        for sample in samples {
            all += sample.packets
            if let key = key(sample) { packets[key, default: 0] += sample.packets }
        }
        return packets.ordered { $0.value != $1.value ? $0.value > $1.value : $0.key < $1.key }.map {
            ($0.key, $0.value / all)
        }
    }
}

/// The sources and the destination port to which a rule is narrowed.
package struct Focus: Hashable, Sendable {
    /// Empty for all.
    package var sources: [AddressPrefix] = []
    package var port: UInt16?

    func matches(_ packet: FloodPacket) -> Bool {
        (port ?? packet.destinationPort) == packet.destinationPort
            && (sources.isEmpty || sources.contains { $0.contains(address: packet.source) })
    }
}

extension AddressPrefix {
    package init(host address: IPAddress) {
        guard let prefix = AddressPrefix(address, length: address.isIPv6 ? 128 : 32) else {
            preconditionFailure("the length is valid")
        }
        self = prefix
    }
}
