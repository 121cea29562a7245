// A scan between its thread and the task that waits for it. A thread that waits for a hung disk cannot be stopped, so
// the scan is abandoned: its task and its slot are released, and the thread ends when the disk responds.

internal import Clocks
internal import Datagrams
internal import Synchronization

package struct AbandonedScan: Error {
    package let reason: String
}

final class RunningScan<Response: Sendable>: Sendable {
    private struct State {
        var continuation: CheckedContinuation<Response, any Error>?
        var slot: Datagrams.Semaphore?
    }

    private let state = Mutex(State())
    private let isStopped = Atomic(false)
    private let hasAdvanced = Atomic(false)

    private static var checkInterval: Duration { .milliseconds(250) }
    /// The limits for a scan without progress, on a disk that has stalled and otherwise. The latter allows for the
    /// timeouts of a bucket.
    private static var idleTimeMax: (onStalledDisk: Duration, otherwise: Duration) { (.seconds(3), .seconds(120)) }

    /// Whether the thread should stop. Scans ask before each frame, so a call counts as progress.
    func shouldStop() -> Bool {
        // The threads of a scan share the flag, and a store would take it from their caches.
        if !hasAdvanced.load(ordering: .relaxed) { hasAdvanced.store(true, ordering: .relaxed) }
        return isStopped.load(ordering: .relaxed)
    }

    func stop() { isStopped.store(true, ordering: .relaxed) }

    /// - Parameter start: starts the thread, which calls ``finish(with:)``.
    func result(on disk: DiskActivity, start: () -> Void) async throws -> Response {
        // A task of its own, because a cancelled scan may hang too.
        let watchdog = Task { await abandonWhenStalled(on: disk) }
        defer { watchdog.cancel() }
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                state.withLock { $0.continuation = continuation }
                start()
            }
        } onCancel: {
            stop()
        }
    }

    /// The slot is signalled when the scan finishes.
    func hold(_ slot: Datagrams.Semaphore) { state.withLock { $0.slot = slot } }

    /// Only the first result counts.
    func finish(with result: Result<Response, any Error>) {
        let ended = state.withLock { exchange(&$0, with: State()) }
        ended.slot?.signal()
        ended.continuation?.resume(with: result)
    }

    private func abandonWhenStalled(on disk: DiskActivity) async {
        // Counted in checks, so that a pause of the process is not held against the scan.
        var idleTime = Duration.zero
        await JobClock.machine.every(Self.checkInterval) {
            let isDiskStalled = disk.isStalled
            if hasAdvanced.exchange(false, ordering: .relaxed) {
                idleTime = .zero
            } else if isDiskStalled || !disk.isWriting {
                // A backup waits for a flush, which may take any time on a slow disk.
                idleTime += Self.checkInterval
            }
            guard idleTime >= (isDiskStalled ? Self.idleTimeMax.onStalledDisk : Self.idleTimeMax.otherwise) else {
                return
            }
            stop()
            let reason = isDiskStalled ? "its disk does not respond" : "a scan makes no progress"
            finish(with: .failure(AbandonedScan(reason: reason)))
        }
    }
}
