// Runs expensive computations one at a time. Equal requests share one, and it is cancelled when nobody waits for it.
//
// A request never joins a computation that has begun, whose result might not reflect a change that the client has just
// made. So any number of simultaneous equal requests cost two computations.

internal import Clocks
internal import Synchronization

package final class SharedComputation<Request: Equatable & Sendable>: Sendable {
    private struct Computation {
        let request: Request
        let body: @Sendable () async throws -> Void
        /// That of the first caller. The task may be started by the previous computation.
        let meter = CPUMeter.current
        var waiters: [UInt64: CheckedContinuation<Void, any Error>]
        var task: Task<Void, Never>?
    }

    /// The first computation is running.
    private let queue = Mutex<[Computation]>([])
    private let lastID = Atomic<UInt64>(0)

    package init() {}

    /// The number of callers that wait.
    package var waiterCount: Int { queue.withLock { $0.reduce(0) { $0 + $1.waiters.count } } }

    /// Returns when `body`, or that of an equal request, has run. Throws its error, or `CancellationError`.
    package func run(_ request: Request, _ body: @escaping @Sendable () async throws -> Void) async throws {
        let id = lastID.add(1, ordering: .relaxed).newValue
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { (waiter: CheckedContinuation<Void, any Error>) in
                queue.withLock { queue in
                    // Checked under the lock, because the cancellation handler may have run already.
                    guard !Task.isCancelled else { return waiter.resume(throwing: CancellationError()) }
                    if let index = queue.firstIndex(where: { $0.task == nil && $0.request == request }) {
                        queue[index].waiters[id] = waiter
                    } else {
                        queue.append(Computation(request: request, body: body, waiters: [id: waiter]))
                        startFirst(&queue)
                    }
                }
            }
        } onCancel: {
            leave(id)
        }
    }

    private func startFirst(_ queue: inout [Computation]) {
        guard let first = queue.first, first.task == nil else { return }
        let executor: (any TaskExecutor)? = first.meter ?? ReservedExecutor.ofStep
        queue[0].task = Task(executorPreference: executor) { [self, body = first.body, meter = first.meter] in
            let result: Result<Void, any Error>
            do { result = .success(try await CPUMeter.$current.withValue(meter, operation: body)) } catch {
                result = .failure(error)
            }
            let waiters = self.queue.withLock { queue in
                defer { startFirst(&queue) }
                return queue.removeFirst().waiters
            }
            for waiter in waiters.values { waiter.resume(with: result) }
        }
    }

    private func leave(_ id: UInt64) {
        var abandoned: Task<Void, Never>?
        let waiter = queue.withLock { queue -> CheckedContinuation<Void, any Error>? in
            guard let index = queue.firstIndex(where: { $0.waiters[id] != nil }) else { return nil }
            let waiter = queue[index].waiters.removeValue(forKey: id)
            if queue[index].waiters.isEmpty {
                abandoned = queue[index].task
                if abandoned == nil { queue.remove(at: index) }
            }
            return waiter
        }
        abandoned?.cancel()
        waiter?.resume(throwing: CancellationError())
    }
}
