// A value that changes over time. Times are nanoseconds since the Unix epoch.

package import Bytes
package import Wire

package struct Dated<Value: Hashable & Sendable>: Hashable, Sendable {
    package struct Change: Hashable, Sendable {
        package let time: Int64
        package let value: Value
    }

    /// The oldest known value, which also applies to all earlier times.
    package private(set) var first: Value
    /// Times ascend, and each value differs from the previous one.
    package private(set) var changes: [Change] = []

    package init(_ value: Value) { first = value }

    package var isConstant: Bool { changes.isEmpty }
    package var last: Value { changes.isEmpty ? first : changes[changes.count - 1].value }
    package var values: [Value] { [first] + changes.map(\.value) }

    package var periods: [(times: Range<Int64>, value: Value)] {
        let bounds = [0] + changes.map(\.time) + [.max]
        return values.enumerated().map { (bounds[$0]..<bounds[$0 + 1], $1) }
    }

    package subscript(time: Int64) -> Value {
        let count = changes.lowerBound { $0.time > time }
        return count == 0 ? first : changes[count - 1].value
    }

    /// Replaces the value from a time on, including all later changes.
    package mutating func set(_ value: Value, from time: Int64) {
        while let latest = changes.last, latest.time >= time { changes.removeLast() }
        if time <= 0 { first = value }
        if value != last { changes.append(Change(time: time, value: value)) }
    }

    package mutating func set(_ later: Dated, from time: Int64) {
        set(later[time], from: time)
        changes += later.changes.drop { $0.time <= time }
    }

    /// Removes the changes outside an interval.
    package func clamped(to interval: Range<Int64>) -> Dated {
        guard !isConstant else { return self }
        var result = Dated(self[interval.lowerBound])
        result.changes = changes.filter { interval.lowerBound < $0.time && $0.time < interval.upperBound }
        return result
    }

    package func map<Result>(_ transform: (Value) -> Result) -> Dated<Result> {
        changes.reduce(into: Dated<Result>(transform(first))) { $0.set(transform($1.value), from: $1.time) }
    }

    /// Joins the timelines that the values select, each for the time of its value.
    package func flatMap<Result>(_ transform: (Value) -> Dated<Result>) -> Dated<Result> {
        changes.reduce(into: transform(first)) { $0.set(transform($1.value), from: $1.time) }
    }

    package func combined<Other, Result>(with other: Dated<Other>, _ combine: (Value, Other) -> Result) -> Dated<Result>
    {
        var result = Dated<Result>(combine(first, other.first))
        var own = changes[...]
        var others = other.changes[...]
        while !own.isEmpty || !others.isEmpty {
            let time = min(own.first?.time ?? .max, others.first?.time ?? .max)
            result.set(combine(self[time], other[time]), from: time)
            own = own.drop { $0.time == time }
            others = others.drop { $0.time == time }
        }
        return result
    }

    /// Fills the times without a value from another timeline.
    package func inheriting<Wrapped>(_ other: Dated) -> Dated where Value == Wrapped? {
        if isConstant { return first == nil ? other : self }
        return combined(with: other) { $0 ?? $1 }
    }
}

extension Dated<Bool> {
    package var isEverTrue: Bool { first || !isConstant }

    /// The parts of an interval in which the value is true.
    package func times(in interval: Range<Int64>) -> [Range<Int64>] {
        clamped(to: interval).periods.filter(\.value).map { $0.times.clamped(to: interval) }
    }
}

/// Scans call these for each address. Other modules cannot specialize the generic members.
extension Dated {
    /// - Parameter varies: is set if the value depends on the time.
    package func value(at time: Int64, varies: inout Bool) -> Value where Value == String? {
        if !isConstant { varies = true }
        return self[time]
    }

    package func value(at time: Int64, varies: inout Bool) -> Value where Value == IPAddress? {
        if !isConstant { varies = true }
        return self[time]
    }
}

extension Dated: WireCodable where Value: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(first)
        writer.write(unsigned: UInt64(changes.count))
        for change in changes {
            writer.write(change.value)
            writer.write(change.time)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        first = try reader.value()
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            set(try reader.value(Value.self), from: try reader.value())
        }
    }
}
