// The interval and the step of a request.

package import HTTPRouter
package import ShardEngine

extension RouteRequest {
    /// `from` and `to`. Unit: nanoseconds since the Unix epoch, in whole milliseconds.
    /// - Parameter length: of the interval if `from` is missing. Unit: seconds.
    package func interval(now: Instant, default length: Int64 = 900) throws -> Range<Int64> {
        // Rounded up, so that the interval includes the last datagram of a capture.
        let now = min(now.nanoseconds / 1_000_000 + 1, TimeText.millisecondsMax)
        let to = try time("to", now: now) ?? now
        let from = try time("from", now: now) ?? max(0, to - length * 1000)
        guard from < to else {
            throw HTTPProblem.invalidParameter(
                "from", "the interval is empty: from (\(from)) must be before to (\(to))")
        }
        return from * 1_000_000..<to * 1_000_000
    }

    /// `step`; by default a round one that gives at most 120 points, and fewer for very many series. Unit: nanoseconds.
    package func step(for interval: Range<Int64>, seriesCount: Int) throws -> Int64 {
        guard let text = text("step") else {
            let points = Int64(min(max(120_000 / max(1, seriesCount), 1), 120))
            let least = (Int64(interval.count) - 1) / points / 1_000_000_000 + 1
            let day: Int64 = 86_400
            let round: [Int64] = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200]
            return (round.first { $0 >= least } ?? (least + day - 1) / day * day) * 1_000_000_000
        }
        guard let step = TimeText.duration(text[...]), step > 0 else {
            throw HTTPProblem.invalidParameter(
                "step",
                "step=\(text): expected a positive number of milliseconds, or a duration such as 10s, 5m or 1h")
        }
        return step * 1_000_000
    }

    /// Unit: milliseconds since the Unix epoch.
    package func time(_ name: String, now: Int64) throws -> Int64? {
        guard let text = text(name) else { return nil }
        guard let time = TimeText.time(text, now: now), (0...TimeText.millisecondsMax).contains(time) else {
            throw HTTPProblem.invalidParameter(
                name,
                """
                \(name)=\(text): expected epoch milliseconds or seconds, an RFC 3339 time such as 2026-01-31T12:00:00Z, \
                or a relative time such as -15m
                """
            )
        }
        return time
    }
}
