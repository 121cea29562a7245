// A summary with few rows for each port rarely has the same source at two of them. A switch then looks like a first
// hop although a hypervisor before it samples too, and both count.

internal import Bytes

extension CountingRules {
    /// A generated network with hypervisors is counted correctly with three, and 74 % too high with two.
    private static let conversationsPerPointMin = 4
    /// Of the counted packets, if each is counted twice.
    private static let repeatedShareMax = 0.5

    mutating func allowForSparseSummaries(_ evidence: CountingEvidence) {
        guard evidence.hasDrawnRows else { return }
        let conversations = Set(
            evidence.observations.lazy.map { one, _ in SIMD3(one.point, one.packet.source, one.packet.destination) })
        guard conversations.count < Self.conversationsPerPointMin * evidence.points.count else { return }
        func widened(_ verdict: CountingVerdict) -> CountingVerdict {
            verdict.isCounted ? verdict.uncertain(byAtLeast: Self.repeatedShareMax) : verdict
        }
        byClass = byClass.map(widened)
        byAgent = byAgent.mapValues { $0.mapValues(widened) }
    }
}
