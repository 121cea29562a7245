// The counting rules of one agent, arranged for scans: most samples need one lookup, and not their source address.

package import Bytes

/// What the rules read of a packet apart from its source address. It follows from the source's /24 or /64 prefix, the
/// TTLs, and whether the destination is a multicast group. Without `foreignSubnets`, the /16 or /48 prefix is enough.
package struct PacketClass: Sendable, BitwiseCopyable {
    fileprivate let origin: TrafficClass.Origin, tunnel: TrafficClass.Tunnel
    fileprivate let isMulticast: Bool

    package init(_ packet: PacketIdentity, _ rules: borrowing CountingRules) {
        let onIngress = rules.trafficClass(of: packet, .ingress)
        origin = onIngress.origin
        tunnel = onIngress.tunnel
        isMulticast = packet.isMulticast
    }
}

package final class AgentRules {
    private struct PortRule: BitwiseCopyable {
        let port: UInt64, classNumber: UInt8
        var verdict: CountingVerdict
        var dependsOnSource = false
    }

    private let byClass: [CountingVerdict]
    /// A hash table with open addressing, which is at most a quarter full.
    private var slots: [PortRule?]
    private let multiplier = AgentRules.seed
    private let exceptions: CountingRules.Exceptions

    /// Stands for all that a port receives.
    private static let transitClass = UInt8.max
    /// Agents choose their ports, and must not be able to choose colliding ones.
    private static let seed = UInt64.random(in: .min ... .max) | 1

    package init(_ rules: CountingRules, agent: IPAddress) {
        exceptions = rules.exceptions(of: agent)
        var byClass = rules.byClass
        var byPort: [PortRule] = []
        // Each rule follows the more general ones that it overrides.
        for (selector, verdict) in exceptions.verdicts.ordered(by: { $0.key < $1.key }) {
            let number = selector.classNumber
            guard byClass.indices.contains(number) else { continue }
            guard let port = selector.port else {
                if selector.source == nil { byClass[number] = verdict }
                continue
            }
            if byPort.last?.port != port || byPort.last?.classNumber != UInt8(number) {
                byPort.append(PortRule(port: port, classNumber: UInt8(number), verdict: byClass[number]))
            }
            if selector.source == nil {
                byPort[byPort.count - 1].verdict = verdict
            } else {
                byPort[byPort.count - 1].dependsOnSource = true
            }
        }
        byPort += exceptions.transitPorts.map {
            PortRule(port: UInt64($0), classNumber: Self.transitClass, verdict: .repeated)
        }
        self.byClass = byClass
        slots = Array(repeating: nil, count: 4 * byPort.count + 1)
        for rule in byPort { slots[slot(port: rule.port, classNumber: rule.classNumber)] = rule }
    }

    /// Whether the port takes two samples of such packets, which look identical. Each then counts half.
    package func isSampledTwice(at ingressPort: IngressPort, output: UInt32) -> Bool {
        exceptions.isSampledTwice(at: ingressPort, output: output)
    }

    package var hasDoubledHairpins: Bool { !exceptions.doubledHairpins.isEmpty }

    /// - Parameter identity: is called only if the port has rules for single sources.
    package func verdict(for packet: PacketClass, at ingressPort: IngressPort, identity: () -> PacketIdentity)
        -> CountingVerdict
    {
        let mayBeTransit = ingressPort.sampling != .egress && !exceptions.transitPorts.isEmpty
        if mayBeTransit, slots[slot(port: ingressPort.port, classNumber: Self.transitClass)] != nil { return .repeated }
        let number = TrafficClass(sampling: ingressPort.sampling, origin: packet.origin, tunnel: packet.tunnel).number
        let rule = slots[slot(port: ingressPort.port, classNumber: UInt8(truncatingIfNeeded: number))]
        var verdict = rule?.verdict ?? byClass[number]
        if rule?.dependsOnSource == true {
            let selector = CountingRules.Selector(
                classNumber: number, port: ingressPort.port, source: identity().source)
            verdict = exceptions.verdicts[selector] ?? verdict
        }
        return packet.isMulticast ? verdict.forMulticast(at: ingressPort) : verdict
    }

    /// The one with that rule, or a free one.
    @inline(__always)
    private func slot(port: UInt64, classNumber: UInt8) -> Int {
        let product = (port ^ UInt64(classNumber) << 56) &* multiplier
        let hash = ((product ^ product >> 32) &* 0x9E37_79B9_7F4A_7C15) >> 32
        var slot = (Int(hash) &* slots.count) >> 32
        while let rule = slots[slot], rule.port != port || rule.classNumber != classNumber {
            slot = slot == 0 ? slots.count &- 1 : slot &- 1
        }
        return slot
    }
}
