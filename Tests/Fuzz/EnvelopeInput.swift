// Batches of datagrams that an ingest node sends to a worker.

import AgentRecords
import Datagrams
import MetricCatalogue
import ShardEngine

/// An accepted message is encoded again, and its datagrams and times are passed to a shard as a worker would pass them.
func fuzzEnvelopeMessage(_ input: [UInt8]) {
    let bytes = input.span.bytes
    let shardCount = 1024
    var envelopes: [Envelope] = []
    guard let header = try? EnvelopeMessage.readHeader(bytes),
        (try? EnvelopeMessage.readEnvelopes(bytes, header, shardCount: shardCount, into: &envelopes)) != nil
    else { return }
    check(envelopes.count == header.count, "the header counts the datagrams")

    let encoded = UnsafeMutableRawBufferPointer.allocate(byteCount: input.count, alignment: 1)
    defer { encoded.deallocate() }
    EnvelopeMessage.write(header, to: encoded)
    var offset = EnvelopeMessage.headerBytes
    let shard = Shard()
    for envelope in envelopes {
        check((0..<shardCount).contains(envelope.shard) && envelope.weight > 0, "shard and weight are valid")
        let datagram = bytes.extracting(envelope.offset..<envelope.offset + envelope.byteCount)
        EnvelopeMessage.write(datagram, envelope, to: UnsafeMutableRawBufferPointer(rebasing: encoded[offset...]))
        offset += EnvelopeMessage.byteCount(of: envelope)
        shard.ingest(datagram, udpSource: envelope.udpSource, arrival: envelope.arrival, weight: envelope.weight)
    }
    check(encoded[..<offset].elementsEqual(input), "encoding reproduces the message")
    readShard(shard, at: Instant(nanoseconds: envelopes.last?.arrival ?? 0))
    guard header.kind == .time else { return }
    shard.advance(to: max(0, header.time))
    shard.removeExpired(asOf: max(0, header.time))
}
