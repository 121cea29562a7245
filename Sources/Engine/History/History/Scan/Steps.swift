// The division of a query's interval into the steps of its series.

package import QueryScope
package import Wire

package struct Steps: Sendable {
    package let interval: Range<Int64>
    /// The last step may be shorter.
    package let length: Int64

    static let countMax = 10_000
    /// Limit for all series of a query together.
    static let pointsMax = 250_000
    static let percentilePointsMax = 5_000

    package var count: Int { Int((Int64(interval.count) - 1) / length) + 1 }

    /// Many processors take ten times as long to divide integers, so this corrects a floating-point quotient.
    @inline(__always)
    package func index(of time: Int64) -> Int {
        let elapsed = time - interval.lowerBound
        guard interval.contains(time) else { return Int(elapsed / length) }
        let estimate = Int64(Double(elapsed) / Double(length))
        let remainder = elapsed &- estimate &* length
        return Int(estimate) + (remainder < 0 ? -1 : remainder < length ? 0 : 1)
    }

    package subscript(index: Int) -> Range<Int64> {
        let start = interval.lowerBound + Int64(index) * length
        return start..<start + min(length, interval.upperBound - start)
    }
}

extension Steps {
    /// - Parameter step: nil for a single one.
    package init(_ interval: Range<Int64>, step: Int64?) throws(QueryError) {
        guard !interval.isEmpty, interval.lowerBound >= 0, interval.upperBound <= historyTimeMax else {
            throw QueryError("invalid interval: from must be before to, and both between the years 1970 and 2115")
        }
        guard step ?? 1 > 0 else { throw QueryError("step must be positive") }
        self.init(interval: interval, length: min(step ?? .max, Int64(interval.count)))
        guard count <= Steps.countMax else {
            throw QueryError(
                "too many points (\(count)); the limit is \(Steps.countMax): use a larger step or a shorter interval")
        }
    }

    package func check(seriesCount: Int, pointsMax: Int = Steps.pointsMax) throws(QueryError) {
        guard seriesCount * count <= pointsMax else {
            throw QueryError(
                """
                too many points (\(seriesCount) series of \(count)); the limit is \(pointsMax): use a larger step or \
                a smaller n
                """
            )
        }
    }
}

extension Steps: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(interval: interval)
        writer.write(length)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        guard let steps = try? Steps(try reader.interval(), step: try reader.signed()) else {
            throw reader.fault(.badValue)
        }
        self = steps
    }
}
