// What the scans of a flow query have counted, before it is converted to rates.

struct FlowPoints: Sendable {
    let ranking: FlowRanking
    /// See ``FlowCounts``.
    let points: Tallies
    var combinablePoints: Tallies?
    var sumOfRest = FixedSum()
    let report: ScanReport
    /// The counting margins of all flows.
    let margins: CountingMargins
    /// The number of samples in the first scan; nil if it had too many keys.
    var sampleCount: Int?
}
