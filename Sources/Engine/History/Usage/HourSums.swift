// Adds up the polls of one port during an hour.

/// The part of a poll that usage needs.
struct PortRates {
    /// Unit: bytes per second.
    let input: Float, output: Float
    /// Polls have no speed, but their utilization implies it. It is 0 if unknown, as for an idle port.
    let megabits: Float

    /// Software ports report 10 Mbit/s, whatever they carry.
    private static var credibleMegabitsMin: Float { 99 }

    @inline(__always)
    init(octets: (input: Float, output: Float), utilizations: (input: Float, output: Float)) {
        (input, output) = octets
        let implied = input > output ? input * 8e-4 / utilizations.input : output * 8e-4 / utilizations.output
        megabits = implied.isFinite ? implied : 0
    }

    var larger: Float { max(input, output) }

    /// The highest rate that a poll can show at a speed; nil if the speed means nothing. Agents that cache their
    /// counters report up to two intervals in one poll.
    static func capacity(megabits: Float) -> Float? { megabits >= credibleMegabitsMin ? 2 * megabits * 1e6 / 8 : nil }
}

final class HourSums {
    private struct Slot {
        var input = 0.0, output = 0.0
        var seconds = 0.0, coarseSeconds = 0.0
        var megabits: Float = 0
        var hasRejectedPoll = false
        /// In seconds of the slot: the bounds of its polls, and the sum of their middles, weighted by their lengths.
        var first = PortHour.slotSeconds, last = 0.0, moment = 0.0

        /// Where the polls begin, or where they resume after a gap within the slot.
        var coverageStart: Double {
            let length = PortHour.slotSeconds
            let gap = length - seconds
            guard gap >= 1, last - first > length - 1 else { return first }
            let middleOfGap = (length * length / 2 - moment) / gap
            return middleOfGap + gap / 2
        }
    }

    private typealias Poll = (rates: PortRates, interval: Range<Int64>, counted: Range<Int64>)

    let ifIndex: UInt32
    private let steps: Steps
    private var slots = InlineArray<12, Slot>(repeating: Slot())
    /// The polls beyond the port's speed, which are judged when all others are known.
    private var excessive: [Poll] = []
    private var pollCount = 0, idleCount = 0

    /// A five-minute rollup of five-minute polls, with some jitter. Longer points hide the peaks of a slot.
    private static let fineLengthMax = 630 * second
    /// With more of them in an hour, the speed is wrong and not the counter.
    private static let excessiveMax = 8
    /// Implied speeds differ by rounding.
    private static let speedTolerance: Float = 1e-3

    init(_ ifIndex: UInt32, slots: Steps) {
        self.ifIndex = ifIndex
        steps = slots
    }

    /// - Parameter counted: the part of the poll's interval that is wanted, which may be empty.
    @inline(__always)
    func add(_ rates: PortRates, during interval: Range<Int64>, counted: Range<Int64>) {
        guard PortHour.Rates.isPlausible(rates.input), PortHour.Rates.isPlausible(rates.output) else { return }
        pollCount += 1
        if rates.larger == 0 { idleCount += 1 }
        // The speed may have lasted into the next poll.
        let lasting = interval.lowerBound..<interval.upperBound + min(Int64(interval.count), PortHour.slotLength)
        steps.forEach(overlapping: lasting.clamped(to: steps.interval)) { slot, _ in
            slots[slot].megabits = max(slots[slot].megabits, rates.megabits)
        }
        if rates.larger > PortRates.capacity(megabits: rates.megabits) ?? .infinity,
            excessive.count <= Self.excessiveMax
        {
            excessive.append((rates, interval, counted))
        } else {
            count((rates, interval, counted))
        }
    }

    @inline(__always)
    private func count(_ poll: Poll) {
        steps.forEach(overlapping: poll.counted) { slot, overlap in
            let seconds = Double(overlap) / 1e9
            slots[slot].input += Double(poll.rates.input) * seconds
            slots[slot].output += Double(poll.rates.output) * seconds
            slots[slot].seconds += seconds
            let start = Double(max(0, poll.counted.lowerBound - steps[slot].lowerBound)) / 1e9
            slots[slot].first = min(slots[slot].first, start)
            slots[slot].last = max(slots[slot].last, start + seconds)
            slots[slot].moment += (start + seconds / 2) * seconds
            if poll.interval.count > Self.fineLengthMax { slots[slot].coarseSeconds += seconds }
        }
    }

    /// Whether the counter has jumped, as when a used port joins a LAG whose counters are sums. If many polls are
    /// beyond the speed, the port does carry more than it reports.
    private func isJump(_ poll: Poll) -> Bool {
        var megabits: Float = 0
        steps.forEach(overlapping: poll.interval.clamped(to: steps.interval)) { slot, _ in
            megabits = max(megabits, slots[slot].megabits)
        }
        guard poll.rates.larger > PortRates.capacity(megabits: megabits) ?? .infinity else { return false }
        // An agent that refreshes its counters only every few polls reports nothing in between.
        let secondsAtSpeed = poll.rates.larger * 8e-6 / megabits * Float(poll.interval.count) / 1e9
        let mayBeCached = idleCount >= pollCount / 2 && secondsAtSpeed <= Float(PortHour.slotSeconds)
        return !mayBeCached && excessive.count <= min(Self.excessiveMax, pollCount / 2)
    }

    /// Returns an hour for each speed that the port has had. Call it once.
    func finish(isVirtual: () -> Bool) -> [PortHour] {
        for poll in excessive {
            if isJump(poll), !isVirtual() {
                steps.forEach(overlapping: poll.counted) { slot, _ in slots[slot].hasRejectedPoll = true }
            } else {
                count(poll)
            }
        }
        var hours: [PortHour?] = []
        var start = 0
        var speed: Float = 0
        for slot in PortHour.slots where slots[slot].megabits > 0 {
            if speed > 0, abs(slots[slot].megabits - speed) > Self.speedTolerance * speed {
                hours.append(hour(of: start..<slot, megabits: speed))
                start = slot
            }
            speed = slots[slot].megabits
        }
        hours.append(hour(of: start..<PortHour.slots.upperBound, megabits: speed))
        return hours.compactMap(\.self)
    }

    private func hour(of included: Range<Int>, megabits: Float) -> PortHour? {
        guard included.contains(where: { slots[$0].seconds > 0 }) else { return nil }
        func slot(_ index: Int) -> Slot { included.contains(index) ? slots[index] : Slot() }
        func rate(_ bytes: Double, _ index: Int) -> Float { bytes > 0 ? Float(bytes / slots[index].seconds) : 0 }
        let isInteger = abs(megabits - megabits.rounded()) < 1e-5 * megabits
        return PortHour(
            ifIndex: ifIndex, speed: isInteger ? megabits.rounded() : megabits,
            input: PortHour.Rates { rate(slot($0).input, $0) }, output: PortHour.Rates { rate(slot($0).output, $0) },
            covers: InlineArray { index in
                let slot = slot(index)
                return SlotCoverage(
                    seconds: slot.seconds, start: slot.coverageStart, isCoarse: slot.coarseSeconds > slot.seconds / 2,
                    hasRejectedPoll: slot.hasRejectedPoll)
            })
    }
}
