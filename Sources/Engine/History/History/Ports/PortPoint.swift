// The metrics of one port over an interval: one poll, or the rollup of several. An entry's payload is a sequence of
// points.
//
//     ifIndex, duration in milliseconds, means                       a poll, which ends at the entry's arrival
//     ifIndex, duration, means, time from its end to the arrival, maxima     a rollup
//
// A list of values is a word with two bits per metric (absent, 0, 1, or other), followed by the other values as 32-bit
// floats. Errors, discards and statuses therefore usually take no space.

internal import AgentRecords
internal import Bytes

package struct PortPoint {
    package typealias Values = SIMD16<Float>

    package let ifIndex: UInt32
    /// Not empty.
    package var interval: Range<Int64>
    /// In the order of `PortReading.metrics`; NaN if absent.
    package var means: Values, maxima: Values

    static let metricCount = 12
    package static let millisecond: Int64 = 1_000_000

    var start: Int64 { PortPoint.start(of: interval) }

    /// Never too early, although each tier rounds the duration.
    static func start(of interval: Range<Int64>) -> Int64 {
        min(interval.lowerBound + 4 * millisecond, interval.upperBound)
    }

    @inline(__always)
    func byteCount(isRollup: Bool) -> Int {
        8 + PortPoint.byteCount(means) + (isRollup ? 4 + PortPoint.byteCount(maxima) : 0)
    }

    @inline(__always)
    func write(to output: inout BlockOutput, arrival: Int64, isRollup: Bool) {
        output.put(ifIndex)
        output.put(
            UInt32(clamping: max(1, (Int64(interval.count) + PortPoint.millisecond / 2) / PortPoint.millisecond)))
        PortPoint.write(means, to: &output)
        guard isRollup else { return }
        output.put(UInt32(clamping: (arrival - interval.upperBound) / PortPoint.millisecond))
        PortPoint.write(maxima, to: &output)
    }

    /// Calls `body` with each point of a payload, up to the first malformed one.
    @inline(__always)
    static func forEach(in payload: RawSpan, arrival: Int64, isRollup: Bool, _ body: (PortPoint) -> Void) {
        var offset = 0
        while offset < payload.byteCount {
            do throws(OutOfBounds) {
                let ifIndex = try word(payload, &offset)
                let duration = max(1, Int64(try word(payload, &offset))) * millisecond
                let means = try values(payload, &offset)
                let end = isRollup ? arrival - Int64(try word(payload, &offset)) * millisecond : arrival
                let maxima = isRollup ? try values(payload, &offset) : means
                body(PortPoint(ifIndex: ifIndex, interval: end - duration..<end, means: means, maxima: maxima))
            } catch {
                return
            }
        }
    }

    @inline(__always)
    private static func code(_ value: Float) -> UInt32 { value == 0 ? 1 : value == 1 ? 2 : value.isFinite ? 3 : 0 }

    @inline(__always)
    private static func byteCount(_ values: Values) -> Int {
        (0..<metricCount).reduce(4) { $0 + (code(values[$1]) == 3 ? 4 : 0) }
    }

    @inline(__always)
    private static func write(_ values: Values, to output: inout BlockOutput) {
        output.put((0..<metricCount).reduce(0 as UInt32) { $0 | code(values[$1]) &<< UInt32(2 * $1) })
        for metric in 0..<metricCount where code(values[metric]) == 3 { output.put(values[metric].bitPattern) }
    }

    @inline(__always)
    private static func word(_ payload: RawSpan, _ offset: inout Int) throws(OutOfBounds) -> UInt32 {
        defer { offset += 4 }
        return try payload.uint32(at: offset)
    }

    @inline(__always)
    private static func values(_ payload: RawSpan, _ offset: inout Int) throws(OutOfBounds) -> Values {
        // Setting one lane of a vector after the other would stall on each store.
        var values = InlineArray<16, Float>(repeating: .nan)
        var codes = try word(payload, &offset)
        for metric in 0..<metricCount {
            if codes & 3 != 0 {
                values[metric] = codes & 3 == 3 ? Float(bitPattern: try word(payload, &offset)) : Float(codes & 3 - 1)
            }
            codes >>= 2
        }
        // Both are 16 floats.
        return unsafe unsafeBitCast(values, to: Values.self)
    }
}

extension PortPoint {
    /// A poll's rates are the means since the previous poll.
    @inline(__always)
    init(poll: PortReading, at arrival: Int64) {
        let values = poll.measuredValues
        self.init(
            ifIndex: poll.ifIndex, interval: arrival - max(1, poll.interval)..<arrival, means: values, maxima: values)
    }
}
