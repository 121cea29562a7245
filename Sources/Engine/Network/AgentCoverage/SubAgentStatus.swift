// The present of a sub-agent, for fabric health. Only faults and recent changes are reported, so a healthy fabric of
// any size reports nothing.

package import Bytes
package import Wire

package struct SubAgentStatus: Equatable, Sendable {
    package enum State: UInt8, Sendable, WireCodable {
        /// Datagrams arrive, but there has been no sample since they began to.
        case heard
        case sampling
        case unsampled
        /// Silent while another sub-agent of the device is heard.
        case silent
        /// The sub-agent's gap was accepted, or another sub-agent has taken over its ports.
        case retired
    }

    package let subAgentID: SubAgentID
    package let state: State
    package var since: Int64
    /// Whether it has ever sent packet samples.
    package let hasSampled: Bool
}

extension CoverageLog {
    /// A recovery is reported for this long, which outlasts a failover of the leader.
    private static let recoveryLifetime = 900 * Nanoseconds.second

    package func statuses(of agent: IPAddress, at now: Int64) -> [SubAgentStatus] {
        let entries = byAgent[agent] ?? []
        return entries.compactMap { entry in
            guard let (state, since) = entry.coverage.state(among: entries, at: now) else { return nil }
            let isFault = state == .silent || state == .unsampled
            guard isFault || now - since < CoverageLog.recoveryLifetime else { return nil }
            return SubAgentStatus(
                subAgentID: SubAgentID(agent: agent, subAgent: entry.subAgent), state: state, since: since,
                hasSampled: entry.coverage.usualRate > 0)
        }
    }
}

extension SubAgentCoverage {
    fileprivate func state(among entries: [CoverageLog.Entry], at now: Int64) -> (SubAgentStatus.State, since: Int64)? {
        if let retired { return (.retired, retired) }
        let isOverdue = now - lastArrival > pauseMax
        if isOverdue, entries.contains(where: { isMissed(by: $0.coverage) }) { return (.silent, lastArrival) }
        if let unsampledSince { return (.unsampled, unsampledSince) }
        guard !isOverdue else { return nil }
        return sampledSince.map { (.sampling, $0) } ?? (.heard, heardSince)
    }

    /// The datagrams of another sub-agent prove that the path works. They may still have paused for up to its own
    /// limit, and on a lossy path several polls in a row can be lost.
    private func isMissed(by witness: SubAgentCoverage) -> Bool {
        guard pollingInterval > 0 else { return false }
        let isLossy = witness.spans.all.suffix(4).contains { $0.missing > 0 && $0.interval.upperBound > lastArrival }
        let witnessed = witness.lastArrival - max(lastArrival, witness.heardSince)
        return witnessed > pauseMax * (isLossy ? 4 : 2)
    }
}

extension SubAgentStatus: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(subAgentID)
        writer.write(state)
        writer.write(since)
        writer.write(hasSampled)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            subAgentID: try reader.value(), state: try reader.value(), since: try reader.coveredTime(),
            hasSampled: try reader.value())
    }
}
