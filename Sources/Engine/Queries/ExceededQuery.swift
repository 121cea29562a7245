// The query for thresholds whose value is above the level now. Unlike `TriggeredQuery`, it leaves out those that wait
// for their timeout.

internal import QueryScope
package import ShardEngine
package import Wire

package struct ExceededQuery: GatheredQuery {
    private let thresholds: [String]

    package init(thresholds: [String]) { self.thresholds = thresholds }

    package static let number: UInt8 = 50

    package func answer(of shards: [Shard], at instant: Instant) -> [TriggeredSource] {
        TriggeredQuery(agents: .all, thresholds: thresholds).answer(of: shards, at: instant, onlyExceeded: true)
    }

    package func encode(into writer: inout WireWriter) { writer.write(thresholds) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(thresholds: try reader.value()) }
}
