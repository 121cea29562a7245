// The windows for which the rules of a part of the network are inferred. Those rules are not stored, and other evidence
// can give other rules. So the windows do not depend on the present, and a total does not change with its age.

package import PacketCounting

package struct CountingWindow: Equatable, Sendable {
    /// The times to which the rules apply, and those whose samples are the evidence. Unit: nanoseconds since the Unix
    /// epoch.
    package let times: Range<Int64>, evidence: Range<Int64>

    private static let lengthMin = 4 * CountingTimeline.epoch
    /// Each window takes a scan, so an interval that is longer than this many gets windows of four times the length.
    private static let countMax: Int64 = 6

    /// In order. All intervals of up to two hours have the same windows, so their totals add up.
    package static func ofPart(during interval: Range<Int64>, at now: Int64) -> [CountingWindow] {
        let first = min(max(0, interval.lowerBound), now)
        let last = min(max(first, interval.upperBound - 1), now)
        var length = lengthMin
        while (interval.upperBound - interval.lowerBound - 1) / length >= countMax { length *= 4 }
        // Samples after the interval would continue to change the rules of a long window.
        let limit = (last / lengthMin + 1) * lengthMin
        return (first / length...last / length).map { number in
            let start = number * length
            let end = start + min(length, limit - start)
            let openEnd = end > now ? Int64.max : end
            // A window that has just begun has too few samples of its own.
            return CountingWindow(times: start..<openEnd, evidence: max(0, start - CountingTimeline.epoch)..<openEnd)
        }
    }

    /// Whether the evidence is only that of the last minutes. The last window of a long interval may span days.
    static func isLive(evidence: Range<Int64>, at now: Int64) -> Bool {
        evidence.upperBound == .max && now - evidence.lowerBound <= 2 * lengthMin
    }

    /// The periods that were inferred from the evidence, limited to the window's own times.
    package func applicable(_ periods: [CountingPeriod]) -> [CountingPeriod] {
        periods.filter { $0.interval.overlaps(times) }.map { CountingPeriod($0.interval.clamped(to: times), $0.rules) }
    }
}
