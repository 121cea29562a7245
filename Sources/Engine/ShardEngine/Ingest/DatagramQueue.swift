// Datagrams that an executor has received, processed together in the order that suits the processor.
//
// The state of a thousand agents exceeds the caches and the TLB many times over, so in order of arrival nearly every
// table update waits for memory. The queue instead takes them agent by agent, so that all but the first find their
// agent's state cached: the longer the queue, the cheaper a datagram. If a `FlowBatch` needs different agents to fill
// up, eight agents take turns. Agents share no state and each keeps its order, so the results are the same.

package import Bytes
internal import SFlow

@safe
package final class DatagramQueue {
    @safe
    private struct Item: BitwiseCopyable {
        let start: UnsafeRawPointer?
        let byteCount: Int
        let shard: Uncounted<Shard>
        let udpSource: IPAddress
        let arrival: Int64
        let weight: UInt8
        var group: UInt16 = 0

        @inline(__always)
        func withBytes<Result>(_ body: (RawSpan) -> Result) -> Result {
            // Valid: see `append`.
            body(unsafe RawSpan(_unsafeBytes: UnsafeRawBufferPointer(start: start, count: byteCount)))
        }
    }

    /// Longer queues gain little, and delay their first datagrams.
    package static let countMax = 32_768
    /// In a shorter queue few agents occur twice, unless there are so few that all are in the cache.
    private static let reorderedCountMin = 512
    /// Agents are grouped by a hash. Those that share a group stay in order of arrival.
    private static let groups = 4096
    private static let lanes = 8

    private let memory: IngestMemory
    private var items = Slab<Item>()
    /// Indices of `items`: by group, and in the order of processing.
    private var grouped = Slab<Int32>(), order = Slab<Int32>()
    /// Where each group ends in `grouped`.
    private var groupEnds = Slab<Int32>()

    /// - Parameter memory: that of all shards for which datagrams are queued.
    package init(_ memory: IngestMemory) { self.memory = memory }

    package var count: Int { items.count }

    /// Adds a datagram: see `Shard.ingest`. Its bytes and its shard must stay unchanged until `ingestAll` returns.
    @unsafe
    package func append(_ bytes: RawSpan, for shard: Shard, udpSource: IPAddress, arrival: Int64, weight: UInt8 = 1) {
        let start = unsafe bytes.withUnsafeBytes { $0.baseAddress }
        items.append(
            unsafe Item(
                start: start, byteCount: bytes.byteCount, shard: Uncounted(shard), udpSource: udpSource,
                arrival: arrival, weight: weight))
    }

    /// Processes and removes all datagrams.
    package func ingestAll() {
        order.removeAll()
        if items.count < DatagramQueue.reorderedCountMin {
            for index in items.indices { order.append(Int32(truncatingIfNeeded: index)) }
        } else {
            group()
            interleave(lanes: memory.flows.spansDatagrams ? 1 : DatagramQueue.lanes)
        }
        for first in stride(from: 0, to: order.count, by: SampleLookahead.datagramsMax) {
            ingest(first..<min(first + SampleLookahead.datagramsMax, order.count))
        }
        memory.flows.flush()
        items.removeAll()
    }

    /// A stable counting sort.
    private func group() {
        groupEnds.removeAll()
        groupEnds.append(repeating: 0, count: DatagramQueue.groups)
        for index in items.indices {
            items[ifThere: index + 16]?.withBytes { $0.extracting(first: 1).prefetch() }
            let item = items[index]
            let hash = item.withBytes { (try? readAgent($0, udpSource: item.udpSource))?.stableHash } ?? 0
            // The low bits select the shard.
            items[index].group = UInt16(truncatingIfNeeded: (hash >> 32) % UInt64(DatagramQueue.groups))
            groupEnds[Int(items[index].group)] += 1
        }
        var start: Int32 = 0
        for group in groupEnds.indices { (groupEnds[group], start) = (start, start + groupEnds[group]) }
        grouped.removeAll()
        grouped.append(repeating: 0, count: items.count)
        for index in items.indices {
            let group = Int(items[index].group)
            grouped[Int(groupEnds[group])] = Int32(truncatingIfNeeded: index)
            groupEnds[group] += 1
        }
    }

    /// Cuts `grouped` into lanes of complete groups, and takes one datagram from each in turn.
    private func interleave(lanes count: Int) {
        var lanes: [Range<Int>] = []
        var start = 0
        while start < grouped.count {
            let last = min(start + grouped.count / count, grouped.count - 1)
            lanes.append(start..<Int(groupEnds[Int(items[Int(grouped[last])].group)]))
            start = lanes[lanes.count - 1].upperBound
        }
        while order.count < grouped.count {
            for lane in lanes.indices { if let next = lanes[lane].popFirst() { order.append(grouped[next]) } }
        }
    }

    /// With a thousand shards, these are not in the cache either.
    @inline(__always)
    private func prefetch(_ item: Item) {
        item.shard.prefetch(byteCount: Shard.sampledBytes)
        item.withBytes { memory.laterDatagram.begin($0) }
    }

    private func ingest(_ turns: Range<Int>) {
        // The pages of the next datagrams, so that their TLB misses overlap.
        for turn in turns.upperBound..<min(turns.upperBound + turns.count, order.count) {
            items[Int(order[turn])].withBytes { GradualPrefetch.prefetchPages(of: $0) }
        }
        memory.ahead.removeAll()
        for turn in turns {
            let item = items[Int(order[turn])]
            item.withBytes { bytes in item.shard.with { memory.ahead.read(bytes, udpSource: item.udpSource, for: $0) } }
        }
        memory.ahead.prefetch()
        for turn in turns {
            if let next = order[ifThere: turn + SampleLookahead.datagramsMax] { prefetch(items[Int(next)]) }
            if let later = order[ifThere: turn + 2 * SampleLookahead.datagramsMax] { items.prefetch(Int(later)) }
            let item = items[Int(order[turn])]
            let ahead = memory.ahead.datagrams[turn - turns.lowerBound]
            item.withBytes { bytes in
                item.shard.with {
                    $0.ingest(bytes, ahead, udpSource: item.udpSource, arrival: item.arrival, weight: item.weight)
                }
            }
        }
    }
}
