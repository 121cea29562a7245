// The step of one counter from one reading to the next: wraps, resets, wrong readings, and all ones, which mean "not
// available" unless a live counter passes through that value.
//
// A step that no counter can make is a leap: the counter was reset, or one of the two readings is wrong. Some agents
// report 0 once and the correct value in the next poll; taken literally, the way back would be an enormous rate. So the
// value before a leap is kept until it is clear which reading was wrong; until then the old rate stays.

internal import Bytes
internal import MetricCatalogue

/// The result of comparing two readings of a counter.
enum CounterStep {
    /// Unknown: there is no reading to compare with, or it is not clear which of the two is wrong.
    case unsaid
    /// - Parameter isWrap: whether the counter has passed its largest value.
    case growth(UInt64, isWrap: Bool)
    /// The value is lower, and that is no wrap.
    case fall
    /// The value is higher than it can be.
    case leap
}

struct CounterReading {
    let value: UInt64
    let is32Bit: Bool

    /// State of a counter beside its last value.
    struct Past {
        /// Growth per second × scale. NaN when there is none; `missing` if the agent reports the counter.
        var rate: Double
        var leap: Discontinuity?
    }

    /// A leap that is not explained yet.
    struct Discontinuity: Hashable, Sendable {
        /// The last value before the leap.
        var before: UInt64
        /// Number of readings since the first one after the leap. Up to `repetitionsMax` they repeated its value;
        /// above, the counter has gone on from there.
        var readings: UInt8 = 0

        /// A counter that repeats its value more often has been reset and is idle.
        static let repetitionsMax: UInt8 = 2
        /// After so many readings the lower values are no longer taken for wrong ones.
        static let readingsMax: UInt8 = 10
        /// A series of wrong readings ends with a step more than this many times larger than the last one within it. A
        /// counter that was reset passes its old value with an ordinary step.
        static let returnFactor = 2.0
    }

    /// A step is steady if it is at most this many times the previous one.
    private static let steadyFactor = 4.0
    /// A wrap must be this close to the previous step, since a reset looks like one.
    private static let steadyWrapFactor = 1.25

    /// The counter's value in a record; nil when the record is too short.
    @inline(always)
    static func read(
        _ step: CompiledStructure.NumberStep, _ body: RawSpan, at offset: Int
    ) -> CounterReading? {
        if case .counter64 = step.origin {
            return (try? body.uint64(at: offset)).map { CounterReading(value: $0, is32Bit: false) }
        }
        return (try? body.uint32(at: offset)).map { CounterReading(value: UInt64($0), is32Bit: true) }
    }

    private var unknown: UInt64 { is32Bit ? UInt64(UInt32.max) : .max }

    /// Whether the counter has a value.
    var isKnown: Bool { value != unknown }

    /// Updates the state of the counter with this reading.
    ///
    /// All ones after a known value may be a live counter at its maximum: the old rate stays, and only a second such
    /// reading makes the value unknown. The old rate also stays at a leap (it expires if nothing follows).
    /// - Parameters:
    ///   - last: the last reading. All ones together with a rate mean that the value was all ones once so far.
    ///   - seconds: time since then; nil when the series was interrupted, 0 when no time has passed.
    ///   - isBelievable: whether the counter can have grown by this much.
    func follow(
        _ last: UInt64, _ past: inout Past, seconds: Double?, scale: Double,
        isBelievable: (_ growth: UInt64, _ isWrap: Bool, _ isSteady: Bool) -> Bool
    ) -> CounterStep {
        guard let seconds else {
            // Just after a start, an agent may report 0 because it has not read its counters yet.
            past.leap = value == 0 && last != 0 && last != unknown ? Discontinuity(before: last) : nil
            if !isKnown { past.rate = .nan } else if past.rate.isNaN { past.rate = .missing }
            return .unsaid
        }
        guard seconds > 0 else { return .unsaid }
        if last == unknown, !isKnown || past.rate.isNaN {
            if isKnown || !past.rate.isNaN { past.rate = .missing }
            past.leap = nil
            return .unsaid
        }
        guard isKnown else {
            past.leap = past.leap ?? Discontinuity(before: last)
            return .unsaid
        }
        var usualGrowth = past.rate * seconds / scale
        if let leap = past.leap, repeats(leap, from: last) {
            (usualGrowth, past.leap) = (Double(last - leap.before), nil)
        } else if let leap = past.leap {
            if value == last, leap.readings < Discontinuity.repetitionsMax {
                past.leap?.readings += 1
                return .unsaid
            }
            past.leap = nil
            if value != last, isBack(from: last, leap, usualGrowth: usualGrowth) { return .unsaid }
            if value >= last, value < leap.before, leap.readings < Discontinuity.readingsMax {
                past.leap = Discontinuity(
                    before: leap.before, readings: max(leap.readings, Discontinuity.repetitionsMax) + 1)
            }
        }
        let step = step(since: last)
        if case .growth(let growth, let isWrap) = step,
            isBelievable(growth, isWrap, CounterReading.isSteady(Double(growth), isWrap: isWrap, after: usualGrowth))
        {
            past.rate = Double(growth) / seconds * scale
            return step
        }
        if last != unknown { past.leap = Discontinuity(before: last) }
        return value < last ? .fall : .leap
    }

    /// Whether this step is about as large as the leap before it. Then neither reading was wrong: that is the counter's
    /// pace.
    private func repeats(_ leap: Discontinuity, from last: UInt64) -> Bool {
        guard leap.readings <= Discontinuity.repetitionsMax, leap.before < last, last < value else { return false }
        return CounterReading.areClose(
            Double(value - last), Double(last - leap.before), factor: CounterReading.steadyFactor)
    }

    /// - Parameter usual: NaN if there is no previous step.
    private static func isSteady(_ growth: Double, isWrap: Bool, after usual: Double) -> Bool {
        isWrap ? areClose(growth, usual, factor: steadyWrapFactor) : growth <= steadyFactor * usual
    }

    private static func areClose(_ a: Double, _ b: Double, factor: Double) -> Bool {
        a <= factor * b && b <= factor * a
    }

    private func step(since last: UInt64) -> CounterStep {
        if value >= last { return .growth(value - last, isWrap: false) }
        // Zero means a failed reading or a reset: a counter that wraps almost never lands exactly there. Some agents
        // export 32-bit hardware counters in 64-bit fields, and these wrap at 2^32.
        guard value != 0, last <= UInt64(UInt32.max) else { return .fall }
        return .growth(value + (1 << 32) - last, isWrap: true)
    }

    /// Whether the counter continues from its value before a leap. A 32-bit counter may have wrapped while it was
    /// reported as 0.
    /// - Parameter usualGrowth: growth in the same time at the last rate; NaN if there is none.
    private func isBack(from last: UInt64, _ leap: Discontinuity, usualGrowth: Double) -> Bool {
        // After a reading of all ones nobody knows the growth.
        guard last != unknown, leap.readings > Discontinuity.repetitionsMax else {
            return value >= leap.before
                || is32Bit && last == 0 && value + (1 << 32) &- leap.before <= CounterReading.growthMax32
        }
        return value >= leap.before && !(Double(value) - Double(last) <= Discontinuity.returnFactor * usualGrowth)
    }

    /// Largest growth accepted of a 32-bit counter, half its range: a larger one may be a step back.
    static let growthMax32: UInt64 = 1 << 31
}

extension Double {
    /// A NaN with another bit pattern than `nan`: the agent reports the counter, but it has no rate at the moment.
    /// `nan` stands for counters that are never reported.
    static let missing = Double(nan: 1, signaling: false)

    var isMissing: Bool { bitPattern == Double.missing.bitPattern }
}
