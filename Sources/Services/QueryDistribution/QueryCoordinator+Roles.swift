// The port roles for queries with `aggMode=dedup`. Those of a large fabric take a while to infer, and are reused for a
// few seconds.

internal import Definitions
package import History
internal import NetworkTopology
package import Queries
package import ShardEngine
internal import Synchronization

final class RoleCache: Sendable {
    struct Window {
        let interval: Range<Int64>
        /// The time of the request.
        let now: Int64

        /// Only windows that follow the present may be shifted: the result for a past interval must not depend on
        /// earlier queries.
        func substitutes(for other: Window, shiftMax: Int64) -> Bool {
            let isCurrent = [self, other].allSatisfy { $0.now - $0.interval.upperBound <= shiftMax }
            let shift = max(
                abs(interval.lowerBound - other.interval.lowerBound),
                abs(interval.upperBound - other.interval.upperBound))
            return shift <= (isCurrent ? shiftMax : 0)
        }
    }

    fileprivate struct Entry {
        let agents: AgentSelector, source: SourceName?, topologyVersion: UInt64
        let window: Window
        let expiry: ContinuousClock.Instant
        let survey: RoleSurvey
    }

    fileprivate let entries = Mutex<[Entry]>([])

    fileprivate static let countMax = 8
    /// A faster inference is repeated. The result of a slower one is reused for 20 times as long as it took, within
    /// limits.
    fileprivate static let durationMin = Duration.milliseconds(25), lifetimeMax = Duration.seconds(20)
    fileprivate static let staleLifetime = Duration.seconds(60)
}

extension QueryCoordinator {
    /// - Parameter interval: nil for the present. Unit: nanoseconds since the Unix epoch.
    /// - Parameter mayBeStale: whether a cached result that is up to a minute old will do.
    /// - Throws: `HistoryError`.
    package func roles(
        of agents: AgentSelector, source: SourceName? = nil, in interval: Range<Int64>? = nil, mayBeStale: Bool = false
    ) async throws -> RoleSurvey {
        let end = max(0, min(interval?.upperBound ?? .max, min(now.nanoseconds, .max - 1) + 1))
        let start = max(0, min(interval?.lowerBound ?? .max, end - RoleSurvey.lengthMin))
        let window = RoleCache.Window(interval: start..<end, now: now.nanoseconds)
        let version = definitions().topology.version
        let begin = ContinuousClock.now
        let shiftMax = RoleSurvey.lengthMin / (mayBeStale ? 5 : 15)
        let cached = roleCache.entries.withLock { entries in
            entries.removeAll { $0.expiry + RoleCache.staleLifetime < begin || $0.topologyVersion != version }
            return entries.last {
                $0.agents == agents && $0.source == source && $0.window.substitutes(for: window, shiftMax: shiftMax)
                    && (mayBeStale || $0.expiry >= begin)
            }
        }
        if let cached { return cached.survey }
        let survey = try await history.roles(of: agents, source: source, in: window.interval)
        let duration = ContinuousClock.now - begin
        // Roles that lack a shard would count its packets twice when it returns.
        guard duration >= RoleCache.durationMin, survey.shardCount == survey.neededCount else { return survey }
        let entry = RoleCache.Entry(
            agents: agents, source: source, topologyVersion: version, window: window,
            expiry: .now + min(duration * 20, RoleCache.lifetimeMax), survey: survey)
        roleCache.entries.withLock { $0 = $0.suffix(RoleCache.countMax - 1) + [entry] }
        return survey
    }
}
