// What a worker has received from each ingest process. An ownership interval only says that the worker was meant to get
// a shard's datagrams; these say whether it did. They are a part of the index. All times are the clock's.

internal import Bytes
internal import Wire

/// What one message of an ingest process proves, once the worker has recorded it.
package struct IngestDelivery: Sendable {
    /// Times at which the process had datagrams, for any worker.
    package var traffic: Intervals
    /// Times of which it has dropped nothing for this worker, and those of which it has not downsampled either.
    package var delivered: Intervals, complete: Intervals
    package var datagramCount: Int

    package init(traffic: Intervals, delivered: Intervals, complete: Intervals, datagramCount: Int) {
        self.traffic = traffic
        self.delivered = delivered
        self.complete = complete
        self.datagramCount = datagramCount
    }
}

/// Why a worker has no further messages of an ingest process.
package enum IngestAbsence: Sendable {
    /// It may be dead, cut off or slow, and may have had datagrams up to this time.
    case awaited(until: Int64)
    /// The same, but it has been replaced, or counts as dead from this time on.
    case givenUp(at: Int64)
    /// It has delivered everything.
    case stopped
}

/// The sum of the deliveries of one ingest process.
struct Receipt: Sendable {
    var traffic = Intervals(), delivered = Intervals(), complete = Intervals()
    /// Times for which the worker expected messages, and has none.
    fileprivate(set) var awaited = Intervals()
    /// From this time on the process has no traffic, even if a worker that does not know of its end still awaits it.
    fileprivate(set) var expectedUntil: Int64 = historyTimeMax
    /// In a survey, this is the number per second, because the times are clamped there.
    private(set) var datagrams: Double = 0

    private static let rangesMax = 256

    /// The times at which the process had or may have had datagrams.
    var possibleTraffic: Intervals { traffic.union(awaited) }

    fileprivate var end: Int64 { possibleTraffic.bounds?.upperBound ?? 0 }
    fileprivate var isEmpty: Bool { possibleTraffic.isEmpty && delivered.isEmpty && expectedUntil == historyTimeMax }
    private var heardUntil: Int64 { max(traffic.bounds?.upperBound ?? 0, delivered.bounds?.upperBound ?? 0) }

    /// At the limit of ranges, a receipt claims less and expects more, so that no loss is forgotten.
    fileprivate mutating func add(_ delivery: IngestDelivery) {
        traffic.formUnion(delivery.traffic)
        delivered.formUnion(delivery.delivered)
        complete.formUnion(delivery.complete)
        datagrams += Double(delivery.datagramCount)
        if !awaited.isEmpty { awaited = awaited.subtracting(delivery.delivered) }
        if heardUntil > expectedUntil { expectedUntil = historyTimeMax }
        if traffic.ranges.count > Self.rangesMax { traffic = traffic.joined(to: Self.rangesMax / 4 * 3) }
        if delivered.ranges.count > Self.rangesMax { delivered = delivered.longest(Self.rangesMax / 4 * 3) }
        if complete.ranges.count > Self.rangesMax { complete = complete.longest(Self.rangesMax / 4 * 3) }
    }

    fileprivate mutating func add(_ absence: IngestAbsence) {
        switch absence {
        case .awaited(let time):
            awaited.formUnion(Intervals(from: heardUntil, to: time))
            expectedUntil = historyTimeMax
        case .givenUp(let time):
            awaited.formUnion(Intervals(from: heardUntil, to: time))
            expectedUntil = max(heardUntil, time)
        case .stopped: expectedUntil = heardUntil
        }
        if awaited.ranges.count > Self.rangesMax { awaited = awaited.joined(to: Self.rangesMax / 4 * 3) }
    }

    fileprivate func clamped(to interval: Range<Int64>) -> Receipt {
        let seconds = Double(traffic.intersection(delivered).duration) / Double(second)
        return Receipt(
            traffic: traffic.clamped(to: interval), delivered: delivered.clamped(to: interval),
            complete: complete.clamped(to: interval), awaited: awaited.clamped(to: interval),
            expectedUntil: expectedUntil, datagrams: datagrams / max(1, seconds))
    }
}

struct Receipts: Sendable {
    /// By the incarnation of the ingest process. One that has never had a datagram has none.
    private(set) var bySource: [UInt64: Receipt] = [:]
    /// Times whose datagrams came after the worker had given up their shard: by the number of shards, then by shard.
    private(set) var discarded: [Int: [Int: Intervals]] = [:]
    /// The times before each process's first message. It has a shard at those only because the previous owner's
    /// snapshot showed that no datagram had arrived.
    private(set) var beforeStarts = Intervals()
    /// Earlier times have no receipts: those have expired, or a release before 0.8 has recorded the times.
    var unknownUntil: Int64 = 0

    private static let sourcesMax = 4_096, startsMax = 4_096, discardsPerShardMax = 64

    mutating func add(_ delivery: IngestDelivery, from source: UInt64) {
        guard !delivery.traffic.isEmpty || bySource[source] != nil else { return }
        bySource[source, default: Receipt()].add(delivery)
        if bySource.count > Self.sourcesMax, let oldest = bySource.values.map(\.end).min() { expire(before: oldest) }
    }

    mutating func add(_ absence: IngestAbsence, of source: UInt64) { bySource[source]?.add(absence) }

    mutating func add(discarded times: Range<Int64>, of shard: Int, shardCount: Int) {
        let all: Intervals = (discarded[shardCount]?[shard] ?? Intervals()).union(Intervals(times))
        discarded[shardCount, default: [:]][shard] = all.longest(Self.discardsPerShardMax)
    }

    mutating func add(beforeStart times: Intervals) {
        beforeStarts = beforeStarts.union(times).longest(Self.startsMax)
    }

    mutating func expire(before time: Int64) {
        for (source, receipt) in bySource where receipt.end <= time {
            bySource[source] = nil
            unknownUntil = max(unknownUntil, receipt.end)
        }
        discarded = discarded(in: time..<Int64.max)
        beforeStarts = beforeStarts.clamped(to: time..<Int64.max)
    }

    /// What a query needs.
    /// - Parameter ambiguous: times that the clock has passed twice, whose traffic may be hidden.
    func clamped(to interval: Range<Int64>, ambiguous: Intervals) -> Receipts {
        var result = Receipts()
        for (source, receipt) in bySource {
            var part: Receipt = receipt.clamped(to: interval)
            part.traffic = part.traffic.subtracting(ambiguous)
            part.awaited = part.awaited.subtracting(ambiguous)
            if !part.isEmpty { result.bySource[source] = part }
        }
        result.discarded = discarded(in: interval)
        result.beforeStarts = beforeStarts.clamped(to: interval)
        result.unknownUntil = unknownUntil
        return result
    }

    private func discarded(in interval: Range<Int64>) -> [Int: [Int: Intervals]] {
        discarded.mapValues { byShard in byShard.mapValues { $0.clamped(to: interval) }.filter { !$0.value.isEmpty } }
            .filter { !$0.value.isEmpty }
    }
}

extension Intervals {
    fileprivate func longest(_ count: Int) -> Intervals {
        guard ranges.count > count else { return self }
        return Intervals(union: Array(ranges.ordered { $0.count > $1.count }.prefix(count)))
    }
}

extension Receipt: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(traffic)
        writer.write(delivered)
        writer.write(complete)
        writer.write(awaited)
        writer.write(expectedUntil)
        writer.write(datagrams)
    }

    init(from reader: inout WireReader) throws(WireError) {
        traffic = try reader.value()
        delivered = try reader.value()
        complete = try reader.value()
        awaited = try reader.value()
        expectedUntil = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        datagrams = try reader.value()
        guard datagrams >= 0 else { throw reader.fault(.badValue) }
    }
}

extension Receipts: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(bySource)
        writer.write(discarded)
        writer.write(beforeStarts)
        writer.write(unknownUntil)
    }

    init(from reader: inout WireReader) throws(WireError) {
        bySource = try reader.value()
        discarded = try reader.value()
        beforeStarts = try reader.value()
        unknownUntil = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        guard discarded.keys.allSatisfy((1...RecordedIntervals.shardsMax).contains) else {
            throw reader.fault(.badValue)
        }
    }
}
