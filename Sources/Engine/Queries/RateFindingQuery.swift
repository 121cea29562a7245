// The query for the ports whose sampling rate is suspected, corrected or stated. It also gives the stored decisions
// to the shards that have lost them.

package import AgentRecords
package import Bytes
internal import QueryScope
package import ShardEngine
package import Wire

package struct RateFindingQuery: GatheredQuery {
    private let decisions: [RateCorrection]

    package init(resuming decisions: [RateCorrection]) { self.decisions = decisions }

    package static let number: UInt8 = 76

    package func part(forAgents isIncluded: (IPAddress) -> Bool) -> RateFindingQuery {
        RateFindingQuery(resuming: decisions.filter { isIncluded($0.port.agent) })
    }

    package func answer(of shards: [Shard], at instant: Instant) -> [RateFinding] {
        let byAgent: [IPAddress: [RateCorrection]] = Dictionary(grouping: decisions, by: \.port.agent)
        return shards.views(of: .all, at: instant).flatMap { (view: AgentView) -> [RateFinding] in
            let outdated: [RateCorrection] = byAgent[view.agent.address, default: []].filter { !view.resume($0) }
            let ended: [RateFinding] = outdated.map { RateFinding(state: .ended, current: $0) }
            return view.agent.rateFindings(at: instant.nanoseconds) + ended
        }
    }

    /// Sorted by port, ingress first.
    package func sorted(_ answer: [RateFinding]) -> [RateFinding] {
        func rank(_ finding: RateFinding) -> (SwitchPort, Int, Int, UInt8) {
            let current: RateCorrection = finding.current
            return (current.port, current.isEgress ? 1 : 0, current.isStated ? 1 : 0, finding.state.rawValue)
        }
        return answer.ordered { rank($0) < rank($1) }
    }
}

extension RateFindingQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(decisions) }

    package init(from reader: inout WireReader) throws(WireError) { decisions = try reader.value() }
}
