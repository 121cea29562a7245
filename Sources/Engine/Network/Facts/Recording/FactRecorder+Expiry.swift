// Decides when facts expire. The state of that is in the log, so that frequent restarts do not postpone it for ever.

internal import Bytes

extension FactRecorder {
    private static let day = 24 * 60 * minute
    /// Facts outlast the history by this time, since a summary or a gap can begin before the oldest sample.
    private static let expiryMargin = 2 * day

    private var readings: [Fact] { log[.network][.oldestTime][Item.source] }

    /// Whether a day has passed since the last call of ``expiryHorizon(oldestTime:at:)``, or since the first facts.
    package mutating func isExpiryDue(at now: Int64) -> Bool {
        guard let last = readings.current(at: now) else {
            if !log.isEmpty { record(oldestTime: 0, at: now) }
            return false
        }
        return abs(now - last.since) >= Self.day
    }

    /// The time before which no facts are needed. A missing worker must not expire any, so two readings must agree.
    /// - Parameter oldestTime: of the history; 0 if it is unknown.
    package mutating func expiryHorizon(oldestTime: Int64, at now: Int64) -> Int64 {
        let previous = readings.current(at: now)?.value.flatMap { Int64($0) } ?? 0
        record(oldestTime: oldestTime, at: now)
        return max(Self.expiryMargin, min(oldestTime, previous)) - Self.expiryMargin
    }

    /// Whether `FactLog.expiringHosts` would remove anything.
    package func hasHostChanges(before horizon: Int64) -> Bool {
        accessPorts.hasChanges(before: horizon) || primaryAddresses.hasChanges(before: horizon)
            || sharingHosts.hasChanges(before: horizon)
    }

    private mutating func record(oldestTime: Int64, at now: Int64) {
        let fact = Fact(since: readings.time(following: now), value: "\(oldestTime)")
        append(Series(items: [Item.source: [fact]]), to: .oldestTime, of: .network)
    }
}
