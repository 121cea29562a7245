// The clock for queries, ages and expiry. For live data it is `SteadyClock`. For a capture that is replayed fast it is
// the arrival time of the last frame, and stops at the end of the capture, so that answers can be reproduced exactly.

internal import Synchronization

package final class StateClock: Sendable {
    package enum Source: Sendable { case machine, capture }

    private let followsCapture: Atomic<Bool>
    private let capture = Atomic<Int64>(0)

    package init(_ source: Source) { followsCapture = Atomic(source == .capture) }

    /// Unit: nanoseconds since the Unix epoch.
    package var now: Int64 { isCapture ? capture.load(ordering: .acquiring) : SteadyClock.now }

    /// Whether the time comes from a capture.
    package var isCapture: Bool { followsCapture.load(ordering: .acquiring) }

    /// Switches to the time of a capture that another node replays, which is at least `time` by now.
    package func follow(capture time: Int64) {
        advance(to: time)
        followsCapture.store(true, ordering: .releasing)
    }

    /// Switches to the machine's clock, for live sources.
    package func followMachine() { followsCapture.store(false, ordering: .releasing) }

    /// Advances a capture's time; it never decreases.
    package func advance(to time: Int64) { _ = capture.max(time, ordering: .releasing) }
}
