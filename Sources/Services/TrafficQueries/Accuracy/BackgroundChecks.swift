// Runs the checks behind warnings, so that they take a bounded share of the CPU time and hardly delay a response.

internal import Clocks
internal import Supervision

actor BackgroundChecks<Key: Hashable & Sendable> {
    /// A failed check counts as a result, so that it is not repeated for each request.
    private let results: ResultCache<Key, Bool> = ResultCache(countMax: 256, retention: .seconds(86_400))
    private var running: Set<Key> = []

    private let runningMax: Int = 4
    private let reuse: Reuse = Reuse(factor: 100, atLeast: .seconds(2), atMost: .seconds(300))
    private let waitMax: Duration = .milliseconds(100)

    /// By the latest check that has succeeded. Only the request that starts a check waits for it.
    func holds(_ key: Key, _ check: @escaping @Sendable () async throws -> Bool) async -> Bool {
        let isDue: Bool = results[key]?.isFresh != true
        if isDue, running.count < runningMax, running.insert(key).inserted {
            let task: Task<Void, Never> = Task(executorPreference: CPUMeter.current) { await self.run(key, check) }
            await JobClock.machine.wait(for: task, atMost: waitMax)
        }
        return results[key]?.value == true
    }

    private func run(_ key: Key, _ check: @escaping @Sendable () async throws -> Bool) async {
        defer { running.remove(key) }
        let previous: Bool = results[key]?.value == true
        _ = try? await results.result(for: key) { [reuse] in ((try? await check()) ?? previous, reuse) }
    }
}
