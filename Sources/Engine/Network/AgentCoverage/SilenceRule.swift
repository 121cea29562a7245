// When a device or one of its sub-agents counts as silent. Unit of all times in this folder: nanoseconds.

/// The time without a datagram, while Weir is listening, in which two polls were missed.
package func silenceLimit(_ pollingInterval: Int64) -> Int64 { max(10 * Nanoseconds.second, pollingInterval / 2 * 5) }

package enum SilenceRule {
    /// For a device whose polling interval is unknown. Most agents poll every 20 or 30 seconds by default.
    package static let defaultInterval = 30 * Nanoseconds.second
    package static let defaultLimit = silenceLimit(defaultInterval)

    /// What stands in for the polling interval of a switch without counters. Its samples come at random, so it is
    /// silent only after ten times its longest pause.
    package static func interval(longestPause: Int64) -> Int64 {
        min(Nanoseconds.hour, (4 * min(longestPause, Nanoseconds.hour) / defaultInterval + 1) * defaultInterval)
    }

    /// The parts of a time without datagrams in which Weir was listening for longer than the limit.
    static func silences(in pause: Range<Int64>, limit: Int64, listening: () -> [Range<Int64>]) -> [Range<Int64>] {
        guard pause.count > limit else { return [] }
        return listening().map { $0.clamped(to: pause) }.filter { $0.count > limit }
    }
}
