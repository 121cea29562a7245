// Deadlines for requests to a store.

internal import Clocks

extension JobClock {
    /// The result of `body`, or `.timeout`. After a timeout the body is cancelled and waited for, so it must end when
    /// cancelled.
    func limit<Value: Sendable>(
        _ what: String, to deadline: Duration, _ body: @escaping @Sendable () async throws(StoreFault) -> Value
    ) async throws(StoreFault) -> Value {
        let first = await withTaskGroup(of: Result<Value, StoreFault>.self) { group in
            group.addTask {
                do throws(StoreFault) { return .success(try await body()) } catch { return .failure(error) }
            }
            group.addTask {
                await sleep(deadline)
                return .failure(StoreFault(.timeout, "\(what): timed out after \(deadline)"))
            }
            // There are two, so there is a first.
            let first = await group.next() ?? .failure(StoreFault(.timeout, what))
            group.cancelAll()
            return first
        }
        return try first.get()
    }
}
