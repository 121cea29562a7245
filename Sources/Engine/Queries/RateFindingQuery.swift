// The query for the ports whose sampling rate is suspected, corrected or stated.

package import AgentRecords
internal import Bytes
internal import QueryScope
package import ShardEngine
package import Wire

package struct RateFindingQuery: GatheredQuery {
    package init() {}

    package static let number: UInt8 = 76

    package func answer(of shards: [Shard], at instant: Instant) -> [RateFinding] {
        shards.views(of: .all, at: instant).flatMap { $0.agent.rateFindings(at: instant.nanoseconds) }
    }

    /// Sorted by port, ingress first.
    package func sorted(_ answer: [RateFinding]) -> [RateFinding] {
        answer.ordered {
            ($0.current.port, $0.current.isEgress ? 1 : 0) < ($1.current.port, $1.current.isEgress ? 1 : 0)
        }
    }
}

extension RateFindingQuery: WireCodable {
    package func encode(into writer: inout WireWriter) {}

    package init(from reader: inout WireReader) throws(WireError) {}
}
