// Widens the uncertainty of counting rules that were inferred from summaries with too few rows.
//
// The inference recognizes that two ports are on one path by finding the same source at both. A summary retains only a
// random part of its small rows, so with few rows per port it rarely has such a pair. A switch then looks like a first
// hop although the hypervisor before it samples too, and the packets count twice. The rows cannot show where that has
// happened, so the total stays the same and its lower bound is reduced.

internal import Bytes
internal import PacketCounting

extension CountingRules {
    /// The mean number of conversations per observation point below which evidence is sparse. A generated network with
    /// hypervisors is counted correctly with three, and 74 % too high with two.
    private static let conversationsPerPointMin = 4
    /// The largest share of the counted packets that can be duplicates. It is reached when each is counted twice.
    private static let repeatedShareMax = 0.5

    /// Marks the packets of every rule that counts as possible duplicates, if the evidence is from sparse summaries.
    mutating func widenUncertaintyIfSparse(_ evidence: CountingEvidence) {
        guard evidence.hasDrawnRows else { return }
        let conversations = Set(
            evidence.observations.lazy.map { observation, _ in
                SIMD3(observation.point, observation.packet.source, observation.packet.destination)
            })
        guard conversations.count < Self.conversationsPerPointMin * evidence.points.count else { return }
        func widened(_ verdict: CountingVerdict) -> CountingVerdict {
            verdict.isCounted ? verdict.uncertain(byAtLeast: Self.repeatedShareMax) : verdict
        }
        byClass = byClass.map(widened)
        byAgent = byAgent.mapValues { $0.mapValues(widened) }
    }
}
