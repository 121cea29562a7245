// Waiting for work that cannot be cancelled, such as a write to a disk that has stalled.

package import Clocks
internal import Synchronization

extension JobClock {
    /// The task continues if it takes longer.
    package func wait(for task: Task<Void, Never>?, atMost limit: Duration) async {
        guard let task else { return }
        // It is a task of its own, so that a job that is being stopped also waits.
        let timer = Task { await sleep(limit) }
        Task {
            await task.value
            timer.cancel()
        }
        await timer.value
    }

    /// Throws if `operation` takes longer than five seconds, and lets it continue.
    package func withStoreLimit(_ operation: @escaping @Sendable () async throws -> Void) async throws {
        let result = Mutex<Result<Void, any Error>>(.failure(JobError("the store does not respond")))
        let task = Task {
            do {
                try await operation()
                result.withLock { $0 = .success(()) }
            } catch {
                result.withLock { $0 = .failure(error) }
            }
        }
        await wait(for: task, atMost: .seconds(5))
        try result.withLock { $0 }.get()
    }
}
