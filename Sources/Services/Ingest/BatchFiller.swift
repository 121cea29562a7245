// Collects single datagrams in batches for the shards' owners; used for captures and the simulator. (The UDP receiver lets the
// kernel write directly into a batch.)

package import Bytes
package import Datagrams
internal import SFlow

/// The shard of a datagram, determined by its agent's address. 0 when that cannot be read: the decoder will then refuse the
/// datagram there, and count the reason.
func shard(of bytes: RawSpan, udpSource: IPAddress, count: Int) -> Int {
    guard count > 1, let agent = try? readAgent(bytes, udpSource: udpSource) else { return 0 }
    return Int(agent.stableHash % UInt64(count))
}

package struct BatchFiller {
    /// Memory of a batch: with their headers, its datagrams fit into one message to a worker. Unit: bytes.
    private static let capacityBytes = 960 << 10
    private static let envelopesPerBatch = 1024
    private static let batches = 16

    private let sink: any DatagramSink
    private let pool = BatchPool(
        batches: batches, capacityBytes: capacityBytes, envelopesPerBatch: envelopesPerBatch)
    private let counters: IngestCounters
    private var batch: DatagramBatch?
    private var filledBytes = 0

    package init(sink: any DatagramSink, counters: IngestCounters) {
        self.sink = sink
        self.counters = counters
    }

    /// Adds a datagram, and passes the batch on when it is full. Blocks while the owners have no free batch.
    package mutating func add(_ bytes: RawSpan, udpSource: IPAddress, arrival: Int64) {
        guard counters.allowLists.admit(bytes, from: udpSource) else { return }
        if filledBytes + bytes.byteCount > BatchFiller.capacityBytes { flush() }
        let batch = self.batch ?? pool.take()
        self.batch = batch
        bytes.withUnsafeBytes { source in
            UnsafeMutableRawBufferPointer(rebasing: batch.writableBytes[filledBytes...]).copyMemory(from: source)
        }
        batch.envelopes.append(
            Envelope(
                offset: filledBytes, byteCount: bytes.byteCount, udpSource: udpSource, arrival: arrival,
                shard: shard(of: bytes, udpSource: udpSource, count: sink.shardCount)))
        counters.note(datagrams: 1, bytes: bytes.byteCount)
        filledBytes += bytes.byteCount
        if batch.envelopes.count >= BatchFiller.envelopesPerBatch { flush() }
    }

    package mutating func flush() {
        guard let batch else { return }
        self.batch = nil
        filledBytes = 0
        sink.accept(batch)
    }
}
