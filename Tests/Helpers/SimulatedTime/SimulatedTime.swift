// A clock that only the test advances.

package import Clocks
import Synchronization

package final class SimulatedTime: Sendable {
    private struct State {
        var elapsed = Duration.zero
        var sleepers: [Int: (end: Duration, wake: AsyncStream<Void>.Continuation)] = [:]
        var lastID = 0
    }

    private let start: Int64
    private let state = Mutex(State())

    /// - Parameter start: nanoseconds since the Unix epoch.
    package init(start: Int64 = 1_700_000_000_000_000_000) { self.start = start }

    package var now: Int64 { start + state.withLock { $0.elapsed.nanoseconds } }

    package var clock: JobClock {
        JobClock(now: { self.now }, elapsed: { self.state.withLock { $0.elapsed } }, sleep: sleep)
    }

    /// The remaining time of each task that sleeps, the shortest first.
    package var sleepers: [Duration] {
        state.withLock { state in state.sleepers.values.map { $0.end - state.elapsed }.sorted() }
    }

    package func advance(seconds: Double) {
        let due = state.withLock { state in
            state.elapsed += .seconds(seconds)
            return state.sleepers.filter { $0.value.end <= state.elapsed }.keys.compactMap {
                state.sleepers.removeValue(forKey: $0)
            }
        }
        for sleeper in due { sleeper.wake.finish() }
    }

    @Sendable private func sleep(_ duration: Duration) async {
        let (wakes, wake) = AsyncStream.makeStream(of: Void.self)
        let id = state.withLock { state in
            state.lastID += 1
            state.sleepers[state.lastID] = (state.elapsed + duration, wake)
            return state.lastID
        }
        if duration > .zero { for await _ in wakes {} }
        state.withLock { $0.sleepers[id] = nil }
    }
}
