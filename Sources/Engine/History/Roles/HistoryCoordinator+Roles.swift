// Collects the evidence of all hosts and infers the port roles. They are derived from the history when a query needs
// them, so they cost ingest nothing, and a past interval has the roles of its time.

internal import Bytes
package import Queries
internal import SFlow
package import ShardEngine

package struct RoleSurvey: Sendable {
    package struct Point: Sendable {
        package let id: ObservationPoint
        package let role: PortRole
        /// Estimated from the samples.
        package let packets: Double
        /// Whether a configured link ends at the port.
        package let hasLink: Bool
    }

    /// Those with samples, in order.
    package let points: [Point]
    package private(set) var roles = PortRoles()
    /// Number of shards whose samples were compared, and of all shards that the agents need.
    package let shardCount: Int, neededCount: Int

    /// The shortest interval whose samples are compared. Unit: nanoseconds.
    package static let lengthMin: Int64 = 300_000_000_000

    fileprivate init(_ evidence: RoleEvidence, gap: HistoryGap?) {
        let inference = RoleInference(evidence)
        let found = inference.roles
        points = evidence.points.enumerated().map {
            Point(id: $1.id, role: found[$0], packets: inference.packets[$0], hasLink: $1.peer != nil)
        }.ordered { $0.id < $1.id }
        neededCount = gap?.neededCount ?? 0
        shardCount = neededCount - (gap?.shardCount ?? 0)
        for point in points where point.role != .unknown {
            let direction: WritableKeyPath<PortRoles.Directions, PortRole> = point.id.isIngress ? \.ingress : \.egress
            roles.byAgent[point.id.agent, default: [:]][
                .numbered(point.id.source), default: PortRoles.Directions(.unknown)][
                    keyPath: direction] =
                point.role
        }
    }
}

extension HistoryCoordinator {
    /// The roles that count each packet once among the selected ports.
    /// - Throws: ``HistoryError``.
    package func roles(of agents: AgentSelector, source: SourceName?, in interval: Range<Int64>) async throws
        -> RoleSurvey
    {
        let request = SurveyRequest(agents: agents, interval: interval, reading: .datagrams, needsNames: true)
        return try await admitted {
            // Too much evidence is downsampled, which treats all ports alike. If that does not help, all roles are
            // unknown.
            for costMax in [1, 4, 16, 256].map({ ScanPlan.costMax / $0 }) {
                var plan = try await plan(request, isExact: false, costMax: costMax)
                var evidence = RoleEvidence()
                // While a shard is missing, the ports after its agents would seem to be the first.
                let gaps = plan.unrecorded(in: interval, unreadable: Intervals()).filter {
                    plan.held.overlaps($0.interval)
                }
                let complete = plan.held.subtracting(gaps.reduce(into: Intervals()) { $0.insert($1.interval) })
                if !gaps.isEmpty, !complete.isEmpty { plan = plan.restricted(to: complete) }
                // Between 8 and 16 slots, and long enough for the delay of datagrams: at least 17 seconds.
                let slotLength = 1 << max(34, 60 - plan.held.duration.leadingZeroBitCount)
                _ = try await plan.scan {
                    RoleEvidenceRequest(selection: $0, source: source, slotLength: slotLength)
                } merge: {
                    evidence.merge($0)
                }
                if !evidence.isOverLimit { return RoleSurvey(evidence, gap: complete.isEmpty ? gaps.last : nil) }
            }
            return RoleSurvey(RoleEvidence(), gap: nil)
        }
    }
}
