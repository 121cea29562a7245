// The present of a sub-agent, for fabric health. Only faults and recent changes are reported, so a healthy fabric of
// any size reports nothing.

package import Bytes
package import Wire

package struct StreamStatus: Equatable, Sendable {
    package enum State: UInt8, Sendable, WireCodable {
        /// Datagrams arrive, but there has been no sample since they began to.
        case heard
        case sampling
        case unsampled
        /// Silent while another sub-agent of the device is heard.
        case silent
        /// Its gap was accepted, or another sub-agent has taken over its ports.
        case retired
    }

    package let stream: StreamID
    package let state: State
    package var since: Int64
    /// Whether it has ever sent packet samples.
    package let hasSampled: Bool
}

extension CoverageLog {
    /// A recovery is reported for this long, which outlasts a failover of the leader.
    private static let recoveryLifetime = 900 * Nanoseconds.second

    package func statuses(of agent: IPAddress, at now: Int64) -> [StreamStatus] {
        let streams = byAgent[agent] ?? []
        return streams.compactMap { stream in
            guard let (state, since) = stream.coverage.state(among: streams, at: now) else { return nil }
            let isFault = state == .silent || state == .unsampled
            guard isFault || now - since < CoverageLog.recoveryLifetime else { return nil }
            return StreamStatus(
                stream: StreamID(agent: agent, subAgent: stream.subAgent), state: state, since: since,
                hasSampled: stream.coverage.usualRate > 0)
        }
    }
}

extension StreamCoverage {
    fileprivate func state(among streams: [CoverageLog.Stream], at now: Int64) -> (StreamStatus.State, since: Int64)? {
        if let retired { return (.retired, retired) }
        let isOverdue = now - lastArrival > pauseMax
        if isOverdue, streams.contains(where: { isMissed(by: $0.coverage) }) { return (.silent, lastArrival) }
        if let unsampledSince { return (.unsampled, unsampledSince) }
        guard !isOverdue else { return nil }
        return sampledSince.map { (.sampling, $0) } ?? (.heard, heardSince)
    }

    /// The datagrams of another sub-agent prove that the path works. They may still have paused for up to its own
    /// limit, and on a lossy path several polls in a row can be lost.
    private func isMissed(by witness: StreamCoverage) -> Bool {
        guard pollingInterval > 0 else { return false }
        let isLossy = witness.spans.all.suffix(4).contains { $0.missing > 0 && $0.interval.upperBound > lastArrival }
        let witnessed = witness.lastArrival - max(lastArrival, witness.heardSince)
        return witnessed > pauseMax * (isLossy ? 4 : 2)
    }
}

extension StreamStatus: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(stream)
        writer.write(state)
        writer.write(since)
        writer.write(hasSampled)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            stream: try reader.value(), state: try reader.value(), since: try reader.coveredTime(),
            hasSampled: try reader.value())
    }
}
