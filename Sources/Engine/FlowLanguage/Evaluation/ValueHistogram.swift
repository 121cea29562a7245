// The distribution of a flow's values, for percentiles. Each value is rounded to seven significant bits, which is
// within 0.8 %. Bucket boundaries are fixed and weights are integers, so the result does not depend on the order of
// adding and merging.

package import Wire

package struct ValueHistogram: Equatable, Sendable {
    /// The buckets that have values, in ascending order: the high bits of the magnitude as a `Float`, with the value's
    /// sign.
    private var buckets: [Int16] = []
    private var weights: [UInt64] = []
    private var total: UInt64 = 0
    private var smallest = Double.infinity, largest = -Double.infinity

    /// All integers of 32 bits need 1,729. Beyond the limit, the lowest buckets are merged upwards.
    static let bucketsMax = 2048
    private static let droppedBits: UInt32 = 17
    private static let magnitudeMax = 1e30

    package init() {}

    package var byteCount: Int { 10 * buckets.count }

    /// The sum of the weights.
    package var packetCount: UInt64 { total }

    /// - Parameter weight: the number of packets that the value represents.
    package mutating func add(_ value: Double, weight: UInt64) {
        guard !value.isNaN, weight > 0 else { return }
        let value = min(max(value, -ValueHistogram.magnitudeMax), ValueHistogram.magnitudeMax)
        (smallest, largest) = (min(smallest, value), max(largest, value))
        add(weight, to: ValueHistogram.bucket(of: value))
    }

    package mutating func merge(_ other: ValueHistogram) {
        guard total > 0 else {
            self = other
            return
        }
        (smallest, largest) = (min(smallest, other.smallest), max(largest, other.largest))
        for (bucket, weight) in zip(other.buckets, other.weights) { add(weight, to: bucket) }
    }

    /// 0 without values.
    package func value(at percentile: Percentile) -> Double {
        guard total > 0 else { return 0 }
        let rank = percentile.rank(among: total)
        guard rank > 1, rank < total else { return rank > 1 ? largest : smallest }
        // From the top, since thresholds evaluate high percentiles at every sample.
        var above = total - rank
        var index = buckets.count - 1
        while index > 0, weights[index] <= above {
            above -= weights[index]
            index -= 1
        }
        let magnitude = Double(Float(bitPattern: UInt32(buckets[index].magnitude) << ValueHistogram.droppedBits))
        return min(max(buckets[index] < 0 ? -magnitude : magnitude, smallest), largest)
    }

    private static func bucket(of value: Double) -> Int16 {
        let magnitude = Int16((Float(abs(value)).bitPattern + 1 << (droppedBits - 1)) >> droppedBits)
        return value < 0 ? -magnitude : magnitude
    }

    private mutating func add(_ weight: UInt64, to bucket: Int16) {
        func sum(_ a: UInt64, _ b: UInt64) -> UInt64 { a + min(b, .max - a) }
        total = sum(total, weight)
        var low = 0
        var high = buckets.count
        while low < high {
            let middle = (low + high) / 2
            if buckets[middle] < bucket { low = middle + 1 } else { high = middle }
        }
        if low < buckets.count, buckets[low] == bucket {
            weights[low] = sum(weights[low], weight)
            return
        }
        buckets.insert(bucket, at: low)
        weights.insert(weight, at: low)
        guard buckets.count > ValueHistogram.bucketsMax else { return }
        weights[1] = sum(weights[0], weights[1])
        buckets.removeFirst()
        weights.removeFirst()
    }
}

extension ValueHistogram: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(buckets.count))
        guard !buckets.isEmpty else { return }
        writer.write(number: smallest)
        writer.write(number: largest)
        for (bucket, weight) in zip(buckets, weights) {
            writer.write(signed: Int64(bucket))
            writer.write(unsigned: weight)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let count = try reader.count(minimumBytes: 2, limit: ValueHistogram.bucketsMax)
        guard count > 0 else { return }
        (smallest, largest) = (try reader.finiteNumber(), try reader.finiteNumber())
        guard smallest <= largest, max(-smallest, largest) <= ValueHistogram.magnitudeMax else {
            throw reader.fault(.badValue)
        }
        let valid = ValueHistogram.bucket(of: smallest)...ValueHistogram.bucket(of: largest)
        for _ in 0..<count {
            let bucket = Int16(clamping: try reader.signed())
            let weight = try reader.unsigned()
            guard valid.contains(bucket), bucket > buckets.last ?? .min, weight > 0 else {
                throw reader.fault(.badValue)
            }
            add(weight, to: bucket)
        }
    }
}
