// Joins the causes of successive polls into outages, and decides which of them are reported.
//
//     closed ──a cause──▶ brief ──causes span the delay──▶ reported ──no cause for the hold──▶ closed
//                           └──no cause for the hold──▶ closed, and a past outage if it has cost data

internal import Bytes

struct OutageLog: Sendable {
    private struct Outage {
        let start: Int64
        /// The latest poll that had a cause.
        var end: Int64
        var latestCause: OutageCause
        /// Whether any of its causes has cost data.
        var hasLostData: Bool
    }

    private enum State {
        case closed
        /// The outage may still turn out to be a restart or a failover, so it is not a problem yet.
        case brief(Outage)
        /// The outage is a critical problem.
        case reported(Outage)
    }

    /// The alert service turns past outages into incidents within seconds, so a few are enough.
    private static let pastCountMax: Int = 8
    /// A shorter past outage is only informative.
    private static let warningDurationMin: Int64 = 60 * second

    private var state: State = .closed
    /// The latest outages that were over before they could be reported, the oldest first.
    private(set) var past: [FabricProblem.Past] = []

    /// Whether an outage is in progress, reported or not.
    var isOpen: Bool { current != nil }

    /// The outage in progress, once it is reported.
    var problem: FabricProblem? {
        guard case .reported(let outage) = state else { return nil }
        return FabricProblem(.collectorDown, .critical, at: .collector, start: outage.start, outage.latestCause.summary)
    }

    private var current: Outage? {
        switch state {
        case .closed: nil
        case .brief(let outage), .reported(let outage): outage
        }
    }

    /// Opens an outage, or extends the one in progress.
    /// - Parameter since: the start of a new outage, if its cause began before this poll.
    mutating func note(_ cause: OutageCause, since: Int64? = nil, at now: Int64) {
        var outage: Outage = current ?? Outage(start: since ?? now, end: now, latestCause: cause, hasLostData: false)
        outage.end = now
        outage.latestCause = cause
        if cause.hasLostData { outage.hasLostData = true }
        let isLong: Bool = outage.end - outage.start >= CollectorHealth.delay
        state = isLong ? .reported(outage) : .brief(outage)
    }

    /// Call it after the causes of a poll have been noted.
    mutating func closeIfOver(at now: Int64) {
        // The clock may have been set back, both here and between the start and the end.
        guard let outage = current, abs(now - outage.end) >= CollectorHealth.hold else { return }
        if case .brief = state, outage.hasLostData {
            let lastPoll: Int64 = max(outage.start, outage.end)
            append(outage.latestCause, during: outage.start..<lastPoll + 1, hasLostData: true)
        }
        state = .closed
    }

    /// Adds an outage that was detected only after its end. It is independent of the one in progress.
    mutating func record(_ cause: OutageCause, during period: Range<Int64>) {
        append(cause, during: period, hasLostData: cause.hasLostData)
    }

    private mutating func append(_ cause: OutageCause, during period: Range<Int64>, hasLostData: Bool) {
        let seconds: String = (Double(period.count) / 1e9).rounded(.up).brief
        let duration: String = cause.isDurationUpperBound ? "at most \(seconds) s" : "\(seconds) s"
        let severity: FabricProblem.Severity = period.count < Self.warningDurationMin ? .info : .warning
        let problem = FabricProblem(
            .collectorDown, severity, at: .collector, start: period.lowerBound, "\(cause.summary) (\(duration))")
        past.append((problem: problem, end: period.upperBound, hasLostData: hasLostData))
        if past.count > Self.pastCountMax { past.removeFirst() }
    }
}
