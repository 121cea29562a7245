// Lets tasks wait for a condition without polling. Whoever changes the state that conditions read calls `notify`
// afterwards.

internal import Synchronization

package final class ChangeSignal: Sendable {
    private let waiters = Mutex<(byID: [UInt64: AsyncStream<Void>.Continuation], lastID: UInt64)>(([:], 0))

    package init() {}

    package func notify() {
        for waiter in waiters.withLock({ Array($0.byID.values) }) { waiter.yield() }
    }

    /// Returns when the condition holds, the time limit has passed, or the task is cancelled.
    /// - Returns: whether the condition holds.
    @discardableResult
    package func wait(
        atMost limit: Duration, on clock: JobClock = .machine, isolation: isolated (any Actor)? = #isolation,
        until condition: () async -> Bool
    ) async -> Bool {
        let (changes, waiter) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        // Registered before the first check, so that no change is missed.
        let id = waiters.withLock { waiters in
            waiters.lastID += 1
            waiters.byID[waiters.lastID] = waiter
            return waiters.lastID
        }
        defer { waiters.withLock { $0.byID[id] = nil } }
        if await condition() { return true }
        let timer = Task {
            await clock.sleep(limit)
            waiter.finish()
        }
        defer { timer.cancel() }
        for await _ in changes where await condition() { return true }
        return await condition()
    }
}
