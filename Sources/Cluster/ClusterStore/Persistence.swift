// Repeats requests. A request without an answer may have been executed or not. With compare-and-swap repeating a write is
// harmless: it takes effect once, and a conflict with one's own value shows that it did.

internal import Clocks
internal import Synchronization

struct Persistence: Sendable {
    /// Time after the first attempt within which further ones may start.
    let patience: Duration
    /// Pause after an attempt that failed immediately.
    let pause: Duration
    let time: JobClock

    /// Calls `attempt` with 0, 1, 2 … until the result is known.
    func callAsFunction<Value>(
        _ attempt: (Int) async throws(StoreFault) -> Value
    ) async throws(StoreFault) -> Value {
        let end = time.elapsed() + patience
        var number = 0
        while true {
            do throws(StoreFault) {
                return try await attempt(number)
            } catch {
                number += 1
                if error.isWorthAnotherTry, error.reason != .timeout { await time.sleep(pause) }
                guard error.isWorthAnotherTry, time.elapsed() < end, !Task.isCancelled else { throw error }
            }
        }
    }
}

/// Several equivalent servers; the one that answered last is used.
final class Endpoints: Sendable {
    private let servers: [String]
    private let index = Mutex(0)

    /// - Parameter servers: at least one.
    init(_ servers: [String]) { self.servers = servers }

    var current: String { servers[index.withLock { $0 } % servers.count] }

    /// Switches to the next server, unless another call has already done so.
    func leave(_ server: String) {
        index.withLock { index in
            if servers[index % servers.count] == server { index = (index + 1) % servers.count }
        }
    }
}
