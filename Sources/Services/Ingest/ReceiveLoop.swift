// The work of one thread on one socket.

internal import Bytes
internal import CSocket
internal import DatagramForwarding
internal import Datagrams
internal import Glibc

struct ReceiveLoop {
    /// Largest number of datagrams per system call.
    static let slots = 128
    /// Memory per datagram: the largest UDP payload. Pages that were never written take no memory.
    private static let slotBytes = 65_536
    /// Distance between datagrams that fit into an ordinary Ethernet frame, as most do: they take a third of the
    /// memory. The odd number of cache lines prevents their first bytes, which are read most, from competing for the
    /// same places in the cache.
    static let headBytes = 25 * 64
    /// Largest number of batches that are passed on together, so that their readers are woken once.
    private static let batchesTogetherMax = 8
    /// Pause between system calls under load, so that each receives many datagrams instead of waking the thread for
    /// every few: this saves two thirds of the cost at 10,000 datagrams per second. Unit: microseconds.
    private static let restMax = 4_000
    /// Rate at which 200,000 datagrams per second fill a receive buffer, if the kernel counts some 2,300 bytes for
    /// each. The pause is short enough to leave half of the buffer free. Unit: bytes per microsecond.
    private static let fillRate = 460

    var forwarder: DatagramForwarder?
    /// True for one of the loops that share a pool.
    var trimsPool = false
    private let socket: UDPSocket
    private let sink: any DatagramSink
    private let pool: BatchPool
    private let counters: IngestCounters
    /// The kernel's description of the batch that receives the datagrams.
    private let slots: OpaquePointer
    /// Pause between system calls under load. Unit: microseconds.
    private let rest: UInt32
    /// Batches that have not been passed on yet.
    private var received: [DatagramBatch] = []
    private(set) var arrivals: ArrivalTimes
    private var kernelDrops: UInt32 = 0
    private var isUnderLoad = false
    private var queueLength = QueueLength()
    private var periodStart = ContinuousClock.now

    /// The batches of all sockets together.
    static func makePool(bytesMax: Int) -> BatchPool {
        BatchPool(
            batches: min(max(bytesMax / (slots * headBytes), QueueLength.short), QueueLength.long),
            capacityBytes: slots * (headBytes + slotBytes), envelopesPerBatch: slots)
    }

    init(socket: UDPSocket, sink: any DatagramSink, pool: BatchPool, counters: IngestCounters) {
        self.socket = socket
        self.sink = sink
        self.pool = pool
        self.counters = counters
        arrivals = ArrivalTimes(opened: socket.opened)
        guard let slots = csocket_batch_new(ReceiveLoop.headBytes, ReceiveLoop.slotBytes, UInt32(ReceiveLoop.slots))
        else {
            fatalError("BUG: no memory for \(ReceiveLoop.slots) receive slots")
        }
        self.slots = slots
        // The kernel's actual limit is twice `receiveBufferBytes`, so this leaves half of the buffer free.
        rest = UInt32(clamping: min(ReceiveLoop.restMax, socket.receiveBufferBytes / ReceiveLoop.fillRate))
    }

    /// Waits up to a fifth of a second for a datagram, and passes on what has arrived.
    mutating func receive() {
        let (count, isEmpty) = receiveSome(waits: true)
        endPeriodIfDue()
        guard isEmpty else { return }
        // A single datagram after a pause is passed on at once; a continuous stream is collected.
        if count > 1 || count == 1 && isUnderLoad { usleep(rest) }
        isUnderLoad = count > 0
    }

    /// Receives everything that has already arrived, then closes the socket.
    mutating func finish() {
        var rounds = 0
        while receiveSome(waits: false).count > 0, rounds < 10_000 / ReceiveLoop.batchesTogetherMax { rounds += 1 }
        close(socket.descriptor)
        csocket_batch_free(slots)
    }

    private mutating func endPeriodIfDue() {
        guard periodStart.duration(to: .now) >= QueueLength.period else { return }
        periodStart = .now
        queueLength.endPeriod()
        if trimsPool { pool.releaseUnused() }
    }

    /// - Returns: the number of datagrams, and whether the socket has no more.
    private mutating func receiveSome(waits: Bool) -> (count: Int, isEmpty: Bool) {
        let free = pool.takeIfFree(inUseMax: queueLength.batches)
        if free == nil { queueLength.noteFull() }
        var last = receive(into: free ?? pool.take(inUseMax: queueLength.batches), waits: waits)
        var count = last
        while last == ReceiveLoop.slots, count < ReceiveLoop.batchesTogetherMax * ReceiveLoop.slots,
            let batch = pool.takeIfFree(inUseMax: queueLength.batches)
        {
            last = receive(into: batch, waits: false)
            count += last
        }
        let isDeferrable = pool.hasSpare(inUseMax: queueLength.batches)
        for batch in received { batch.isDeferrable = isDeferrable }
        if !received.isEmpty { sink.accept(received) }
        received = []
        return (count, last < ReceiveLoop.slots)
    }

    /// Makes one system call.
    private mutating func receive(into batch: DatagramBatch, waits: Bool) -> Int {
        guard let memory = batch.writableBytes.bindMemory(to: UInt8.self).baseAddress,
            batch.capacityBytes >= csocket_batch_bytes(slots)
        else { fatalError("BUG: a batch too small for \(ReceiveLoop.slots) datagrams") }
        let count = Int(csocket_batch_receive(slots, memory, socket.descriptor, waits ? 1 : 0))
        arrivals.beginRead(at: .read())
        defer { if count == -Int(EAGAIN) || (0..<ReceiveLoop.slots).contains(count) { arrivals.noteEmpty() } }
        if count < 0, count != -Int(EAGAIN), count != -Int(EINTR) {
            counters.noteReceiveError()
            // A persistent error, such as lack of memory, must not keep a processor busy.
            usleep(UInt32(ReceiveLoop.restMax))
        }
        guard count > 0 else {
            pool.giveBack(batch)
            return 0
        }
        let largest = (0..<count).reduce(0) { max($0, csocket_batch_length(slots, UInt32($1))) }
        queueLength.noteLargest(largest)
        batch.releasesMemory = largest > QueueLength.jumboBytes
        fillEnvelopes(of: batch, from: UnsafeRawBufferPointer(batch.writableBytes), count: count)
        let drops = csocket_batch_kernel_drops(slots)
        // A port that was opened again counts from 0.
        counters.noteKernelDrops(drops < kernelDrops ? drops : drops - kernelDrops)
        kernelDrops = drops
        if batch.envelopes.isEmpty { pool.giveBack(batch) } else { received.append(batch) }
        return count
    }

    private mutating func fillEnvelopes(of batch: DatagramBatch, from memory: UnsafeRawBufferPointer, count: Int) {
        let shardCount = sink.shardCount
        let readTime = socket.hasTimestamps ? nil : csocket_now_ns()
        let (counters, allowLists, forwarder, slots) = (counters, counters.allowLists, forwarder, slots)
        var bytesReceived = 0
        for index in 0..<count {
            let offset = csocket_batch_offset(slots, UInt32(index))
            let byteCount = csocket_batch_length(slots, UInt32(index))
            let datagram = UnsafeRawBufferPointer(rebasing: memory[offset..<offset + byteCount])
            let arrival = arrivals.next(timestamp: readTime ?? csocket_batch_timestamp(slots, UInt32(index)))
            let udpSource = ReceiveLoop.source(index, in: slots)
            if csocket_batch_is_truncated(slots, UInt32(index)) != 0 { counters.noteTruncated() }
            guard allowLists.admit(datagram.bytes, from: udpSource) else { continue }
            if let forwarder, forwarder.isLooping(datagram.bytes, from: udpSource, at: arrival) {
                allowLists.rejectAsLoop(from: udpSource)
                continue
            }
            let shard = shard(of: datagram.bytes, udpSource: udpSource, count: shardCount)
            bytesReceived += byteCount
            batch.envelopes.append(
                Envelope(offset: offset, byteCount: byteCount, udpSource: udpSource, arrival: arrival, shard: shard))
        }
        counters.note(datagrams: batch.envelopes.count, bytes: bytesReceived)
    }

    private static func source(_ index: Int, in slots: OpaquePointer) -> IPAddress {
        var address = InlineArray<16, UInt8>(repeating: 0)
        var span = address.mutableSpan
        let count = span.withUnsafeMutableBufferPointer { buffer in
            buffer.baseAddress.map { csocket_batch_source(slots, UInt32(index), $0) } ?? 0
        }
        let bytes = address.span.bytes
        if count == 4 { return (try? bytes.ipv4(at: 0)) ?? IPAddress(v4: 0) }
        return ((try? bytes.ipv6(at: 0)) ?? IPAddress(v4: 0)).unmapped
    }
}
