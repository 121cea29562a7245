// The query for the shards' statistics: the results for everything that they received.

package import ShardEngine
package import Wire

package struct ShardBooks: Sendable {
    package var counters = ShardCounters()
    package var agentCount = 0

    package init() {}

    package mutating func add(_ other: ShardBooks) {
        counters.add(other.counters)
        agentCount += other.agentCount
    }
}

extension ShardBooks: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(counters)
        writer.write(unsigned: UInt64(agentCount))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init()
        counters = try reader.value()
        agentCount = try reader.quantity()
    }
}

package struct ShardStatisticsQuery: GatheredQuery {
    package init() {}

    package static let number: UInt8 = 8

    package func answer(of shards: [Shard], at instant: Instant) -> ShardBooks {
        var books = ShardBooks()
        for shard in shards.beginningInSlice { books.counters.add(shard.counters) }
        shards.forEachView(at: instant) { _ in books.agentCount += 1 }
        return books
    }

    package func merge(_ answers: [ShardBooks]) -> ShardBooks { answers.reduce(into: ShardBooks()) { $0.add($1) } }

    package func encode(into writer: inout WireWriter) {}
    package init(from reader: inout WireReader) {}
}
