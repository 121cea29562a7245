// Counts an agent's recent datagrams, so that the history can protect rare ones from downsampling.
//
// An agent that sends 16 times fewer datagrams than another is downsampled 4 times less. This square-root allocation is
// a compromise between the precision of fabric-wide sums and that of each agent. Datagrams with drop notifications are
// counted separately, and get one more step.

struct AgentActivity: Sendable, BitwiseCopyable {
    private struct Count: Sendable, BitwiseCopyable {
        var current: UInt16 = 0, previous: UInt16 = 0

        /// - Returns: 3 for fewer than 16 datagrams per window (one per second), down to 0 for 4,096 or more.
        mutating func add() -> UInt8 {
            if current < .max { current += 1 }
            return UInt8(truncatingIfNeeded: max(current, previous).leadingZeroBitCount / 4)
        }
    }

    /// Number of the current window of 2^34 nanoseconds, or 17 seconds.
    private var window: UInt16 = 0
    private var samples = Count(), notifications = Count()

    /// Counts a datagram.
    /// - Returns: the number of downsampling steps that it is exempt from.
    mutating func exemptLevels(at arrival: Int64, hasNotifications: Bool) -> UInt8 {
        let now = UInt16(truncatingIfNeeded: arrival >> 34)
        // A late datagram counts for the current window.
        if now != window, now &+ 1 != window {
            let isNext = now == window &+ 1
            samples = Count(previous: isNext ? samples.current : 0)
            notifications = Count(previous: isNext ? notifications.current : 0)
            window = now
        }
        return hasNotifications ? notifications.add() + 1 : samples.add()
    }
}
