// Applies counting rules to the evidence, to explain and to compare them.

package import PacketCounting

extension CountingRules {
    /// Less than the sampling error of most totals.
    private static let miscountedShareMax = 0.005
    private static let boundsShiftMax = 0.02

    /// The verdicts at each of the evidence's points.
    package func verdicts(at evidence: CountingEvidence) -> [VerdictMix] {
        var mixes = Array(repeating: VerdictMix(), count: evidence.points.count)
        for (observation, amount) in evidence.observations {
            mixes[Int(observation.point)].add(verdict(for: observation, in: evidence), packets: Double(amount.packets))
        }
        return mixes
    }

    /// By point: the uncounted packets of local hosts that have passed a router or are in a tunnel.
    package func transitPackets(at evidence: CountingEvidence) -> [Double] {
        var packets = Array(repeating: 0.0, count: evidence.points.count)
        for (observation, amount) in evidence.observations {
            let origin = trafficClass(of: observation.packet, .ingress).origin
            guard origin == .local, !verdict(for: observation, in: evidence).isCounted else { continue }
            packets[Int(observation.point)] += Double(amount.packets)
        }
        return packets
    }

    /// Whether both count the samples of this evidence alike.
    package func agree(with other: CountingRules, on evidence: CountingEvidence) -> Bool {
        guard hasAddressTranslation == other.hasAddressTranslation else { return false }
        guard hasPartialTunnels == other.hasPartialTunnels else { return false }
        var total = 0.0
        var miscounted = 0.0
        var shift = 0.0
        for (observation, amount) in evidence.observations {
            let own = verdict(for: observation, in: evidence)
            let theirs = other.verdict(for: observation, in: evidence)
            let packets = Double(amount.packets)
            if theirs.isCounted { total += packets }
            if own.isCounted != theirs.isCounted { miscounted += packets }
            if isHalved(observation, in: evidence) != other.isHalved(observation, in: evidence) {
                miscounted += packets / 2
            }
            if isEgressOnly(observation, in: evidence) != other.isEgressOnly(observation, in: evidence) {
                miscounted += packets
            }
            shift += packets * (abs(own.low - theirs.low) + abs(own.high - theirs.high))
        }
        return miscounted <= Self.miscountedShareMax * total && shift <= Self.boundsShiftMax * total
    }

    private func isEgressOnly(_ one: FlowObservation, in evidence: CountingEvidence) -> Bool {
        !egressOnlyPorts.isEmpty && egressOnlyPorts[evidence.agent(of: one)].includes(evidence.ingressPort(of: one))
    }

    private func isHalved(_ one: FlowObservation, in evidence: CountingEvidence) -> Bool {
        guard !doubledHairpins.isEmpty else { return false }
        let exceptions = exceptions(of: evidence.agent(of: one))
        return exceptions.isSampledTwice(at: evidence.ingressPort(of: one), output: one.output)
    }

    private func verdict(for one: FlowObservation, in evidence: CountingEvidence) -> CountingVerdict {
        verdict(for: one.packet, at: evidence.ingressPort(of: one), exceptions(of: evidence.agent(of: one)))
    }
}
