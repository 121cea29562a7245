// Sets of times. All times in this module are nanoseconds since the Unix epoch, and are not negative.

internal import Bytes
package import Wire

package struct Intervals: Hashable, Sendable {
    /// Sorted, not empty, and neither overlapping nor adjacent.
    package private(set) var ranges: [Range<Int64>] = []

    package init() {}

    package init(_ range: Range<Int64>) { insert(range) }

    package init(union all: [Range<Int64>]) {
        for range in all.ordered(by: { $0.lowerBound < $1.lowerBound }) { insert(range) }
    }

    /// Empty unless `from` is before `to`.
    package init(from: Int64, to: Int64) { if from < to { ranges = [from..<to] } }

    package var isEmpty: Bool { ranges.isEmpty }

    /// The interval from the first time to the last.
    package var bounds: Range<Int64>? { ranges.first.map { $0.lowerBound..<ranges[ranges.count - 1].upperBound } }

    package var duration: Int64 { ranges.reduce(0) { $0 + ($1.upperBound - $1.lowerBound) } }

    package func contains(_ time: Int64) -> Bool { range(containing: time) != nil }

    package func range(containing time: Int64) -> Range<Int64>? {
        let index = firstIndex(endingAfter: time)
        return index < ranges.count && ranges[index].lowerBound <= time ? ranges[index] : nil
    }

    package func overlaps(_ range: Range<Int64>) -> Bool {
        let index = firstIndex(endingAfter: range.lowerBound)
        return index < ranges.count && ranges[index].overlaps(range)
    }

    package mutating func insert(_ range: Range<Int64>) {
        guard !range.isEmpty else { return }
        var first = firstIndex(endingAfter: range.lowerBound)
        if first > 0, ranges[first - 1].upperBound == range.lowerBound { first -= 1 }
        let end = ranges[first...].firstIndex { $0.lowerBound > range.upperBound } ?? ranges.count
        guard first < end else { return ranges.insert(range, at: first) }
        let merged = min(range.lowerBound, ranges[first].lowerBound)..<max(range.upperBound, ranges[end - 1].upperBound)
        ranges.replaceSubrange(first..<end, with: CollectionOfOne(merged))
    }

    mutating func remove(_ range: Range<Int64>) {
        let affected = ranges(overlapping: range).indices
        guard !affected.isEmpty else { return }
        let before = Intervals(from: ranges[affected.lowerBound].lowerBound, to: range.lowerBound)
        let after = Intervals(from: range.upperBound, to: ranges[affected.upperBound - 1].upperBound)
        ranges.replaceSubrange(affected, with: before.ranges + after.ranges)
    }

    package mutating func formUnion(_ other: Intervals) { for range in other.ranges { insert(range) } }

    package func union(_ other: Intervals) -> Intervals { other.ranges.reduce(into: self) { $0.insert($1) } }

    package func clamped(to limits: Range<Int64>) -> Intervals {
        var result = Intervals()
        for range in ranges(overlapping: limits) { result.ranges.append(range.clamped(to: limits)) }
        return result
    }

    package func subtracting(_ other: Intervals) -> Intervals {
        guard !other.isEmpty else { return self }
        var result = Intervals()
        for range in ranges {
            var start = range.lowerBound
            for hole in other.ranges(overlapping: range) {
                if start < hole.lowerBound { result.ranges.append(start..<hole.lowerBound) }
                start = hole.upperBound
            }
            if start < range.upperBound { result.ranges.append(start..<range.upperBound) }
        }
        return result
    }

    package func intersection(_ other: Intervals) -> Intervals { subtracting(subtracting(other)) }

    /// The smallest superset with at most so many ranges.
    package func joined(to countMax: Int) -> Intervals {
        guard ranges.count > countMax, let bounds else { return self }
        let pauses = Intervals(bounds).subtracting(self).ranges.ordered { $0.count < $1.count }
        return Intervals(union: ranges + pauses.prefix(ranges.count - countMax))
    }

    private func ranges(overlapping limits: Range<Int64>) -> ArraySlice<Range<Int64>> {
        ranges[firstIndex(endingAfter: limits.lowerBound)...].prefix { $0.overlaps(limits) }
    }

    /// A binary search: a year of restarts or outages has thousands of ranges.
    private func firstIndex(endingAfter time: Int64) -> Int {
        var low = 0
        var high = ranges.count
        while low < high {
            let middle = (low + high) / 2
            if ranges[middle].upperBound > time { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

extension Intervals: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(ranges.count))
        for range in ranges { writer.write(interval: range) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            let range = try reader.interval()
            guard !range.isEmpty, range.lowerBound > ranges.last?.upperBound ?? -1 else {
                throw reader.fault(.badValue)
            }
            ranges.append(range)
        }
    }
}

extension WireWriter {
    package mutating func write(interval: Range<Int64>) {
        write(signed: interval.lowerBound)
        write(signed: interval.upperBound)
    }
}

extension WireReader {
    package mutating func interval() throws(WireError) -> Range<Int64> {
        let from = try signed()
        let to = try signed()
        guard from >= 0, from <= to else { throw fault(.badValue) }
        return from..<to
    }

    package mutating func integer(in range: ClosedRange<Int>) throws(WireError) -> Int {
        let value: Int = try integer()
        guard range.contains(value) else { throw fault(.badValue) }
        return value
    }
}

/// Later times are not recorded or queried, so that sums of a time and a duration cannot overflow. It is in the year
/// 2116.
package let historyTimeMax: Int64 = 1 << 62

package let second: Int64 = 1_000_000_000
