// A summary with few rows for each port rarely has the same source at two of them. A switch then looks like a first
// hop although a hypervisor before it samples too, and both count.

internal import Bytes

extension CountingRules {
    /// Generated networks with hypervisors are counted correctly from about half as many.
    private static let observationsPerPointMin = 8
    /// Of the counted packets, if each is counted twice.
    private static let repeatedShareMax = 0.5

    mutating func allowForSparseSummaries(_ evidence: CountingEvidence) {
        guard evidence.hasSummaries, evidence.count < Self.observationsPerPointMin * evidence.points.count else {
            return
        }
        func widened(_ verdict: CountingVerdict) -> CountingVerdict {
            verdict.isCounted ? verdict.uncertain(byAtLeast: Self.repeatedShareMax) : verdict
        }
        byClass = byClass.map(widened)
        byAgent = byAgent.mapValues { $0.mapValues(widened) }
    }
}
