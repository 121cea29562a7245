// Whether a leader may still act as one, by the clock alone. A process that was suspended goes on before it hears that
// another has taken over, and would answer from what it knew.

internal import Clocks
internal import Synchronization

package final class LeaderLease: Sendable {
    private struct Term {
        let end: Duration
        let time: JobClock
    }

    /// nil while only the end of the process ends its lead.
    private let term = Mutex<Term?>(nil)
    private let abstentionEnd = Mutex(ContinuousClock.now)

    package init() {}

    package var isOver: Bool { term.withLock { $0.map { $0.end <= $0.time.elapsed() } ?? false } }

    package var isAbstaining: Bool { abstentionEnd.withLock { .now < $0 } }

    /// Keeps the candidate from asking for the lease during this time. It replaces an earlier one.
    package func abstain(for duration: Duration) { abstentionEnd.withLock { $0 = .now + duration } }

    func renew(until end: Duration?, _ time: JobClock) { term.withLock { $0 = end.map { Term(end: $0, time: time) } } }
}
