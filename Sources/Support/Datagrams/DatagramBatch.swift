// Datagrams on their way from a source (socket, capture, simulator) to the owners of their shards. They travel in
// batches through reused memory: one synchronisation a batch, no allocation and no copy a datagram.

package import Bytes
internal import Synchronization

/// Metadata of a datagram before it is decoded.
package struct Envelope: Sendable, BitwiseCopyable {
    /// Offset of its bytes in the batch.
    package var offset: Int
    package var byteCount: Int
    /// Address of the sender.
    package var udpSource: IPAddress
    /// Arrival, stamped once when the datagram enters the system. Unit: nanoseconds since the Unix epoch.
    package var arrival: Int64
    /// The shard of its agent; 0 when the agent cannot be determined, so that the datagram is still counted.
    package var shard: Int
    /// Number of datagrams that this one represents, itself included; more than 1 when others were dropped on purpose.
    package var weight: UInt8

    package init(offset: Int, byteCount: Int, udpSource: IPAddress, arrival: Int64, shard: Int, weight: UInt8 = 1) {
        self.offset = offset
        self.byteCount = byteCount
        self.udpSource = udpSource
        self.arrival = arrival
        self.shard = shard
        self.weight = weight
    }
}

/// Identifies a batch of a sender. All receivers of its parts see the same identity, and the numbers increase.
package struct BatchOrigin: Hashable, Sendable {
    /// The sending process.
    package let sender: UInt64
    package let number: UInt64
    /// Epoch of the shard map under which it was sent.
    package let epoch: UInt64

    package init(sender: UInt64, number: UInt64, epoch: UInt64) {
        self.sender = sender
        self.number = number
        self.epoch = epoch
    }
}

/// A batch of datagrams with their memory.
///
/// One source fills it, then all owners read it at the same time, and the last to finish returns it to its pool. This order
/// makes sharing safe without a lock.
package final class DatagramBatch: @unchecked Sendable {
    /// Written by the source before the batch is handed on.
    package var envelopes: [Envelope] = []
    /// nil for datagrams that this process received itself.
    package var origin: BatchOrigin?
    package let capacityBytes: Int
    /// Called once when the last owner has finished, before the batch is returned. Set it before the batch is passed on.
    package var whenFinished: (@Sendable () -> Void)?
    /// Whether its pages go back to the kernel when the batch is returned.
    package var releasesMemory = false
    /// Whether it may wait to be processed with later batches: nothing waits for it, and its source has memory to spare.
    package var isDeferrable = false
    private let memory: SparseBuffer
    /// The memory with the datagrams, and its owner if that is not the batch itself.
    private var bytes: UnsafeRawBufferPointer
    private var owner: AnyObject?
    private let readers = Atomic<Int>(0)
    private let pool: BatchPool

    init(capacityBytes: Int, envelopes count: Int, pool: BatchPool) {
        self.capacityBytes = capacityBytes
        self.pool = pool
        let memory = SparseBuffer(byteCount: capacityBytes)
        bytes = UnsafeRawBufferPointer(start: memory.start, count: capacityBytes)
        self.memory = memory
        envelopes.reserveCapacity(count)
    }

    /// The memory for receiving datagrams.
    package var writableBytes: UnsafeMutableRawBufferPointer {
        UnsafeMutableRawBufferPointer(start: memory.start, count: capacityBytes)
    }

    /// Uses the datagrams in somebody else's memory until the batch is returned to its pool.
    /// - Parameters:
    ///   - bytes: the memory that the envelopes' offsets refer to. It must not change while `owner` is retained.
    ///   - owner: keeps that memory alive.
    package func borrow(_ bytes: UnsafeRawBufferPointer, of owner: AnyObject) { (self.bytes, self.owner) = (bytes, owner) }

    /// Removes everything from the batch.
    func empty() {
        envelopes.removeAll(keepingCapacity: true)
        origin = nil
        bytes = UnsafeRawBufferPointer(start: memory.start, count: capacityBytes)
        owner = nil
        if releasesMemory { releaseMemory() }
        (releasesMemory, isDeferrable) = (false, false)
    }

    func releaseMemory() { memory.release() }

    /// The bytes of one datagram.
    package func withBytes<Result>(of envelope: Envelope, _ body: (RawSpan) -> Result) -> Result {
        precondition(
            envelope.offset >= 0 && envelope.byteCount >= 0
                && envelope.byteCount <= bytes.count - envelope.offset, "BUG: an envelope outside its batch")
        return body(UnsafeRawBufferPointer(rebasing: bytes[envelope.offset..<envelope.offset + envelope.byteCount]).bytes)
    }

    /// Sets the number of owners that will read the batch; each must call `finishReading` once.
    package func startReading(by owners: Int) { readers.store(owners, ordering: .releasing) }

    package func finishReading() {
        guard readers.subtract(1, ordering: .acquiringAndReleasing).newValue == 0 else { return }
        if let finished = whenFinished {
            whenFinished = nil
            finished()
        }
        pool.giveBack(self)
    }
}

/// Receives batches.
package protocol DatagramSink: Sendable {
    /// Number of shards to which agents are hashed.
    var shardCount: Int { get }
    /// Hands the batches, in order, to the owners of the shards in their envelopes. A sink can wake its threads once for all of them.
    func accept(_ batches: [DatagramBatch])
}

extension DatagramSink {
    package func accept(_ batch: DatagramBatch) { accept([batch]) }
}
