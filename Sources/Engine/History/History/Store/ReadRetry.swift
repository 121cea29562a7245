// Summaries, rollups and usage are computed once, so they wait for a disk error that may be transient.

internal import Bytes

struct ReadRetry {
    private let countMax: Int
    private var count = 0
    private var nextAttempt: Int64 = 0

    private static let delay = 300 * second
    /// Older times are a backlog, which does not wait.
    private static let ageMax = 3_600 * second

    /// - Parameter countMax: the number of retries until the next `reset`.
    init(countMax: Int) { self.countMax = countMax }

    func isWaiting(at now: Int64) -> Bool { now < nextAttempt }

    /// - Parameter end: the end of the period that could not be read completely.
    /// - Returns: false if the period must be computed from what is readable.
    mutating func postpone(periodEndingAt end: Int64, now: Int64) -> Bool {
        guard count < countMax, now - end < Self.ageMax else { return false }
        count += 1
        nextAttempt = now + Self.delay
        return true
    }

    mutating func reset() { self = ReadRetry(countMax: countMax) }
}
