// The results of the queries by which `TrafficTraits` are learned. A page repeats its queries every few seconds, but
// tunnel endpoints and services seldom change.

internal import Synchronization

package final class RecentProbes<Value: Sendable>: Sendable {
    private struct Entry {
        let interval: Range<Int64>
        let value: Value
        let expiry: ContinuousClock.Instant
    }

    private let entries = Mutex<[Entry]>([])

    /// A result is reused for a multiple of the time that it took, so that of a small network is always current.
    private static var reuseFactor: Int { 50 }
    private static var lifetimeMax: Duration { .seconds(300) }
    private static var entriesMax: Int { 16 }
    /// A live interval moves on, so one part in so many of it may be new.
    private static var uncoveredParts: Int { 4 }

    package func value(for interval: Range<Int64>, probe: () async throws -> Value) async rethrows -> Value {
        let start = ContinuousClock.now
        func covers(_ entry: Entry) -> Bool {
            interval.count - entry.interval.clamped(to: interval).count <= interval.count / Self.uncoveredParts
        }
        if let known = entries.withLock({ $0.last { $0.expiry > start && covers($0) } }) { return known.value }
        let value = try await probe()
        let lifetime = min((ContinuousClock.now - start) * Self.reuseFactor, Self.lifetimeMax)
        let entry = Entry(interval: interval, value: value, expiry: start + lifetime)
        entries.withLock { $0 = $0.suffix(Self.entriesMax - 1) + [entry] }
        return value
    }
}
