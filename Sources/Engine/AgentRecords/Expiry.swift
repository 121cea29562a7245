// When values expire. A value is shown for as long as its structure can be expected to be reported again. Only arrival times
// and the time of a query count, never the machine's clock, so that a replay forgets exactly what the live stream forgot.

/// How long values stay without being refreshed.
@usableFromInline package struct Expiry: Sendable, Hashable, BitwiseCopyable {
    /// Limits for the lifetime of a value, which is five times its last reporting interval. Unit: nanoseconds.
    @usableFromInline package var minimum: Int64
    @usableFromInline package var maximum: Int64

    @inlinable package static var intervals: Int64 { 5 }
    /// Reporting intervals of slow agents, up to an hour. An interval in this range seen twice in a row extends the lifetime
    /// until the next report is due. Unit: nanoseconds.
    @inlinable package static var slowRhythms: ClosedRange<Int64> { 600_000_000_000...3_600_000_000_000 }
    package static let standard = Expiry(minimum: 60_000_000_000, maximum: 600_000_000_000)

    package init(minimum: Int64, maximum: Int64) {
        self.minimum = minimum
        self.maximum = max(minimum, maximum)
    }

    /// Whether lifetimes are extended for slow agents: not when the user has configured shorter ones.
    @usableFromInline package var followsSlowRhythms: Bool { maximum >= Expiry.standard.maximum }

    /// Lifetime of a value whose structure arrived at this interval. 0 means that it arrived only once: then the longest
    /// lifetime applies, so that values of slow agents do not flicker.
    @inlinable package func lifetime(interval: Int64) -> Int64 {
        guard interval > 0 else { return maximum }
        let (intervals, overflow) = interval.multipliedReportingOverflow(by: Expiry.intervals)
        let life = overflow ? maximum : min(max(intervals, minimum), maximum)
        // Long enough for one lost report.
        return Expiry.slowRhythms ~= interval && followsSlowRhythms ? max(life, 2 * interval + interval / 4) : life
    }
}
