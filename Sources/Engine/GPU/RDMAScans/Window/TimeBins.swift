// The time axis of one analysis.

internal import History
package import Wire

package struct TimeBins: Sendable {
    /// Begins with bin 0.
    package let interval: Range<Int64>
    package let count: Int
    private let first: UInt32

    package static let perSecond = 20
    package static let length: Int64 = 50_000_000
    static let countMax = 2 * 3_600 * perSecond

    package init(_ interval: Range<Int64>) {
        self.interval = Self.start(ofBinAt: interval.lowerBound)..<interval.upperBound
        count = (self.interval.count - 1) / Int(Self.length) + 1
        first = Self.absoluteBin(at: interval.lowerBound)
    }

    static func start(ofBinAt time: Int64) -> Int64 { time / length * length }
    /// Wraps around.
    static func absoluteBin(at time: Int64) -> UInt32 { UInt32(truncatingIfNeeded: time / length) }

    /// The nearest one for a time outside the interval.
    package func bin(at time: Int64) -> Int {
        min(Int((max(time, interval.lowerBound) - interval.lowerBound) / Self.length), count - 1)
    }

    package func time(of bin: Int) -> Int64 { interval.lowerBound + Int64(bin) * Self.length }

    /// nil outside the interval.
    func bin(absolute: UInt32) -> Int? {
        let bin = Int(absolute &- first)
        return bin < count ? bin : nil
    }

    /// By bin: whether it overlaps the times.
    func mask(of times: Intervals) -> [Bool] {
        var mask = [Bool](repeating: false, count: count)
        for range in times.clamped(to: interval).ranges {
            for bin in bin(at: range.lowerBound)...bin(at: range.upperBound - 1) { mask[bin] = true }
        }
        return mask
    }
}

extension TimeBins: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(interval: interval) }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(try reader.interval())
        guard count <= Self.countMax, interval.upperBound <= historyTimeMax else { throw reader.fault(.badValue) }
    }
}
