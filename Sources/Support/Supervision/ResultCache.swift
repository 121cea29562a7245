// Retains each result for a multiple of the time that it took. So repeating a computation takes a bounded share of the
// CPU time, and the results of cheap ones are always fresh.

package import Clocks
internal import Synchronization

/// For how long a result is reused.
package struct Reuse: Sendable {
    private let factor: Int
    private let limits: ClosedRange<Duration>
    private let costMin: Duration

    package static let never: Reuse = Reuse(factor: 0, atMost: .zero)

    /// - Parameter costMin: a faster computation is repeated each time.
    package init(factor: Int, atLeast shortest: Duration = .zero, atMost longest: Duration, costMin: Duration = .zero) {
        self.factor = factor
        self.costMin = costMin
        limits = shortest...longest
    }

    fileprivate func lifetime(cost: Duration) -> Duration {
        guard cost >= costMin else { return .zero }
        return min(max(cost * factor, limits.lowerBound), limits.upperBound)
    }
}

package final class ResultCache<Key: Equatable & Sendable, Value: Sendable>: Sendable {
    package typealias Computation = @Sendable () async throws -> (value: Value, reuse: Reuse)

    package struct Entry: Sendable {
        package let value: Value
        package let lifetime: Duration
        /// Negative when it has expired.
        package let timeLeft: Duration

        package var isFresh: Bool { timeLeft > .zero }
    }

    private struct Stored {
        let key: Key
        let value: Value
        let lifetime: Duration
        let expiry: Duration
    }

    /// The latest last.
    private let stored: Mutex<[Stored]> = Mutex([])
    private let countMax: Int
    private let retention: Duration
    private let clock: JobClock

    /// - Parameters:
    ///   - countMax: clients may choose the keys.
    ///   - retention: how long an expired result can still be looked up, at least.
    package init(countMax: Int, retention: Duration = .seconds(60), clock: JobClock = .machine) {
        self.countMax = countMax
        self.retention = retention
        self.clock = clock
    }

    /// The latest result, even if it has expired.
    package subscript(key: Key) -> Entry? {
        guard let found = stored.withLock({ $0.last { $0.key == key } }) else { return nil }
        return Entry(value: found.value, lifetime: found.lifetime, timeLeft: found.expiry - clock.elapsed())
    }

    /// A fresh result, or else a new one.
    /// - Throws: the error of the computation, which leaves the previous result in place.
    @discardableResult
    package func result(for key: Key, _ compute: Computation) async throws -> Value {
        if let known = self[key], known.isFresh { return known.value }
        let begin: Duration = clock.elapsed()
        let (value, reuse): (Value, Reuse) = try await compute()
        let now: Duration = clock.elapsed()
        let lifetime: Duration = reuse.lifetime(cost: now - begin)
        stored.withLock { stored in
            stored.removeAll { $0.key == key || $0.expiry + retention < now }
            if stored.count >= countMax { stored.remove(at: stored.firstIndex { $0.expiry <= now } ?? 0) }
            stored.append(Stored(key: key, value: value, lifetime: lifetime, expiry: now + lifetime))
        }
        return value
    }
}
