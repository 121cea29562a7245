// Runs the checks behind warnings, so that they take a bounded share of the CPU time and hardly delay a response.

internal import Clocks
internal import QueryScope
internal import Supervision

actor CachedChecks<Key: Hashable & Sendable, Value: Sendable> {
    private struct Entry {
        var result: Value?
        var expiry = ContinuousClock.now
        var isRunning = false

        var isCurrent: Bool { isRunning || expiry > .now }
    }

    private var entries: [Key: Entry] = [:]

    /// Clients choose the keys.
    private let entriesMax = 256
    private let runningMax = 4
    /// A result is reused for a multiple of the time that it took.
    private let reuse = (factor: 100, shortest: Duration.seconds(2), longest: Duration.seconds(300))
    private let waitMax = Duration.milliseconds(100)

    /// The latest result: nil until a check has succeeded. Only the request that starts a check waits for it.
    func result(for key: Key, _ check: @escaping @Sendable () async throws -> Value) async -> Value? {
        if let entry = entries[key], entry.isCurrent { return entry.result }
        guard entries.values.count(where: \.isRunning) < runningMax else { return entries[key]?.result }
        if entries.count >= entriesMax { entries = entries.filter(\.value.isCurrent) }
        guard entries.count < entriesMax else { return nil }
        await JobClock.machine.wait(for: start(key, check), atMost: waitMax)
        return entries[key]?.result
    }

    private func start(_ key: Key, _ check: @escaping @Sendable () async throws -> Value) -> Task<Void, Never> {
        entries[key, default: Entry()].isRunning = true
        return Task(executorPreference: CPUMeter.current) { await self.run(key, check) }
    }

    private func run(_ key: Key, _ check: @Sendable () async throws -> Value) async {
        let begin = ContinuousClock.now
        // Shards that the check lacks do not make the response partial.
        let result = try? await Completeness.$current.withValue(nil) { try await check() }
        let lifetime = min(max(begin.duration(to: .now) * reuse.factor, reuse.shortest), reuse.longest)
        entries[key] = Entry(result: result ?? entries[key]?.result, expiry: .now + lifetime)
    }
}
