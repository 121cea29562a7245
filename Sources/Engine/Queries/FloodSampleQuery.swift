// The query with which DDoS detection collects samples. Unlike other queries it consumes what it returns.

package import FloodSampling
package import ShardEngine
package import Wire

package struct FloodSampleQuery: GatheredQuery {
    private let poll: SamplePoll

    package init(_ poll: SamplePoll) { self.poll = poll }

    package static let number: UInt8 = 21
    package var sliceSize: SliceSize { .undivided }

    package func answer(of shards: [Shard], at instant: Instant) -> SampleBatch {
        shards.reduce(into: SampleBatch()) { $0.merge($1.takeFloodSamples(poll, at: instant)) }
    }

    package func merge(_ answers: [SampleBatch]) -> SampleBatch { answers.reduce(into: SampleBatch()) { $0.merge($1) } }

    package func encode(into writer: inout WireWriter) { writer.write(poll) }
    package init(from reader: inout WireReader) throws(WireError) { poll = try reader.value() }
}
