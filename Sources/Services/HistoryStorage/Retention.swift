// Decides what `history.retention` deletes, and when. All times are in nanoseconds.

struct Retention {
    private let period: Int64
    /// The last reading of the clock that was believed, and the monotonic time of it.
    private var trusted: (time: Int64, at: Int64)?
    private var lastDeletion: Int64?

    /// A clock that steps forward is believed after this time, because deleting cannot be undone.
    private static let probation: Int64 = 600_000_000_000
    private static let tolerance: Int64 = 60_000_000_000

    init(period: Int64) { self.period = period }

    /// The time of the clock before which everything has expired.
    /// - Parameter monotonic: a time that never steps.
    mutating func cutoff(now: Int64, monotonic: Int64) -> Int64 {
        if let (time, at) = trusted, now - time - (monotonic - at) > Retention.tolerance, monotonic - at < Retention.probation {
            return max(0, time + (monotonic - at) - period)
        }
        trusted = (now, monotonic)
        return max(0, now - period)
    }

    /// Deleting copies the oldest segment of each layer, so it is done only twenty times per period, or every hour.
    mutating func isDeletionDue(at cutoff: Int64) -> Bool {
        guard lastDeletion.map({ abs(cutoff - $0) >= min(period / 20, 3_600_000_000_000) }) ?? true else { return false }
        lastDeletion = cutoff
        return true
    }
}
