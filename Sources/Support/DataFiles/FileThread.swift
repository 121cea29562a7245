// Runs blocking file operations on their own threads: Swift's tasks share a few threads, which must not block.

internal import Dispatch

/// Runs `body` on a thread that may block, and returns its result.
package func onFileThread<Value: Sendable, Failure: Error>(
    _ body: @escaping @Sendable () throws(Failure) -> Value
) async throws(Failure) -> Value {
    // The global queue shares its threads with the cooperative pool, which a task with its own executor must avoid.
    let hasOwnExecutor = unsafe withUnsafeCurrentTask { unsafe $0?.unownedTaskExecutor != nil }
    let queue = hasOwnExecutor ? DispatchQueue(label: "weir-file") : DispatchQueue.global()
    let result: Result<Value, Failure> = await withCheckedContinuation { continuation in
        queue.async {
            do throws(Failure) {
                continuation.resume(returning: .success(try body()))
            } catch {
                continuation.resume(returning: .failure(error))
            }
        }
    }
    return try result.get()
}
