// The port roles for queries with `aggMode=dedup`. Those of a large fabric take a while to infer, and are reused for a few seconds.

internal import Definitions
package import History
internal import NetworkTopology
package import Queries
package import ShardEngine
internal import Synchronization

final class RoleCache: Sendable {
    fileprivate struct Entry {
        let agents: AgentSelector, source: SourceName?, topologyVersion: UInt64
        let interval: Range<Int64>
        let expiry: ContinuousClock.Instant
        let survey: RoleSurvey
    }

    fileprivate let entries = Mutex<[Entry]>([])

    fileprivate static let countMax = 8
    /// A faster inference is repeated. The result of a slower one is reused for 20 times as long as it took, within limits.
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
        let window = max(0, min(interval?.lowerBound ?? .max, end - RoleSurvey.lengthMin))..<end
        let version = definitions().topology.version, begin = ContinuousClock.now, shiftMax = RoleSurvey.lengthMin / (mayBeStale ? 5 : 15)
        let cached = roleCache.entries.withLock { entries in
            entries.removeAll { $0.expiry + RoleCache.staleLifetime < begin || $0.topologyVersion != version }
            return entries.last {
                $0.agents == agents && $0.source == source && abs($0.interval.lowerBound - window.lowerBound) <= shiftMax
                    && abs($0.interval.upperBound - end) <= shiftMax && (mayBeStale || $0.expiry >= begin)
            }
        }
        if let cached { return cached.survey }
        let survey = try await history.roles(of: agents, source: source, in: window), duration = ContinuousClock.now - begin
        // Roles that lack a shard would count its packets twice when it returns.
        guard duration >= RoleCache.durationMin, survey.shardCount == survey.neededCount else { return survey }
        let entry = RoleCache.Entry(
            agents: agents, source: source, topologyVersion: version, interval: window,
            expiry: .now + min(duration * 20, RoleCache.lifetimeMax), survey: survey)
        roleCache.entries.withLock { $0 = $0.suffix(RoleCache.countMax - 1) + [entry] }
        return survey
    }
}
