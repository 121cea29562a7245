// Decides what `history.retention` deletes, and when. All times are in nanoseconds.

internal import History

struct Retention {
    private let period: Int64
    /// The stored time up to which this process has recorded, and the monotonic time at which it got there.
    private var progress: (until: Int64?, at: Int64)?
    private var lastDeletion: Int64?

    init(period: Int64) { self.period = period }

    /// Hides and evicts what has expired.
    /// - Parameter monotonic: a time that never steps.
    /// - Returns: the time of the clock before which files may be deleted.
    mutating func apply(to store: HistoryStore, now: Int64, monotonic: Int64) -> Int64 {
        let until = store.seen?.upperBound
        var idle: Int64 = 0
        if let progress, progress.until == until {
            // Data also ages while nothing is recorded, as on a worker without an ingest node.
            idle = monotonic - progress.at
        } else {
            progress = (until, monotonic)
        }
        return store.expire(before: max(0, now - period), followedBy: period - idle)
    }

    /// Deleting copies the oldest segment of each layer, so it is done only twenty times per period, or every hour.
    static func deletionInterval(period: Int64) -> Int64 { min(period / 20, 3_600_000_000_000) }

    mutating func isDeletionDue(at now: Int64) -> Bool {
        guard lastDeletion.map({ abs(now - $0) >= Self.deletionInterval(period: period) }) ?? true else { return false }
        lastDeletion = now
        return true
    }
}
