// The recorded intervals of shards that a process gave up together. Each restart of a worker ends hundreds of them, so
// they are stored, selected and expired as a group.

internal import Bytes
internal import Wire

struct EndedIntervals: Sendable {
    let shardCount: Int
    let isOriginal: Bool
    /// The interval from the earliest start to the common end.
    let bounds: Range<Int64>
    /// In order of time, and never empty.
    private let starts: [(shard: Int, time: Int64)]

    var count: Int { starts.count }

    var intervals: [RecordedInterval] {
        starts.map { RecordedInterval(shard: $0.shard, interval: $0.time..<bounds.upperBound, isOriginal: isOriginal) }
    }

    static func groups(of intervals: [RecordedInterval], shardCount: Int) -> [EndedIntervals] {
        let sorted = intervals.ordered { $0.interval.lowerBound < $1.interval.lowerBound }
        var groups: [EndedIntervals] = []
        for isOriginal in [true, false] {
            let byEnd = Dictionary(grouping: sorted.filter { $0.isOriginal == isOriginal }) { $0.interval.upperBound }
            groups += byEnd.values.map { members in
                EndedIntervals(
                    shardCount: shardCount, isOriginal: isOriginal, bounds: members[0].interval,
                    starts: members.map { ($0.shard, $0.interval.lowerBound) })
            }
        }
        return groups.ordered { $0.bounds.upperBound < $1.bounds.upperBound }
    }
}

extension EndedIntervals: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(shardCount)
        writer.write(isOriginal)
        writer.write(bounds.upperBound)
        writer.write(unsigned: UInt64(starts.count))
        var previous: Int64 = 0
        for (shard, time) in starts {
            writer.write(shard)
            writer.write(time - previous)
            previous = time
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        shardCount = try reader.integer(in: 1...RecordedIntervals.shardsMax)
        isOriginal = try reader.value()
        let end = try reader.integer(in: 0...Int.max)
        var starts: [(shard: Int, time: Int64)] = []
        var time = 0
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            let shard = try reader.integer(in: 0...shardCount - 1)
            time += try reader.integer(in: 0...end - time)
            starts.append((shard, Int64(time)))
        }
        guard let first = starts.first else { throw reader.fault(.badValue) }
        bounds = first.time..<Int64(end)
        self.starts = starts
    }
}
