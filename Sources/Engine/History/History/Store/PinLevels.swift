// The times of an agent's pins that were copied from a downsampled level. The copies have their level too, but
// downsampling may have left none, and that must not look like an agent that sent nothing.

internal import Wire

struct PinLevels: Sendable {
    /// Level 1 first.
    private var times: [Intervals] = []

    var isEmpty: Bool { times.allSatisfy(\.isEmpty) }

    mutating func insert(_ added: Intervals, level: Int) {
        guard level > 0, !added.isEmpty else { return }
        times += repeatElement(Intervals(), count: max(0, level - times.count))
        times[level - 1].formUnion(added)
    }

    mutating func formUnion(_ other: PinLevels) {
        for (index, added) in other.times.enumerated() { insert(added, level: index + 1) }
    }

    func map(_ transform: (Intervals) -> Intervals) -> PinLevels { PinLevels(times: times.map(transform)) }

    /// 0 if none of these times was downsampled.
    func coarsest(at wanted: Intervals) -> Int {
        times.lastIndex { $0.ranges.contains(where: wanted.overlaps) }.map { $0 + 1 } ?? 0
    }
}

extension PinLevels: WireCodable {
    func encode(into writer: inout WireWriter) { writer.write(times) }

    init(from reader: inout WireReader) throws(WireError) {
        times = try reader.value()
        guard Layer.ranks.contains(times.count) else { throw reader.fault(.badValue) }
    }
}
