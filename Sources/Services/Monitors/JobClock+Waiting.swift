// Waiting for work that cannot be cancelled, such as a write to a disk that has stalled.

package import Clocks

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
}
