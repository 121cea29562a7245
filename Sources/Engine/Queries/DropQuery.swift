// The query for what workers have dropped to save memory (`/analyzer`).

package import QueryScope
package import ShardEngine
package import Wire

package struct DropQuery: GatheredQuery {
    package init() {}

    package static let number: UInt8 = 12
    package var sliceSize: SliceSize { .undivided }

    package func answer(of shards: [Shard], at instant: Instant) -> Dropped { merge(shards.map(\.dropped)) }

    package func merge(_ answers: [Dropped]) -> Dropped { answers.reduce(into: Dropped()) { $0.add($1) } }

    package func encode(into writer: inout WireWriter) {}
    package init(from reader: inout WireReader) {}
}
