// The polls of one port during an hour, before they are judged and rounded. The sums of different polls can be merged,
// so it does not matter which sources have recorded them.

package struct PortSums: Sendable {
    /// The part of a poll that falls into one slot. Unit: seconds.
    struct Overlap {
        let start: Double, seconds: Double
        let isCoarse: Bool

        @inline(__always)
        init(of counted: Range<Int64>, polled: Range<Int64>, withSlotAt time: Int64) {
            let from: Int64 = max(0, counted.lowerBound - time)
            start = Double(from) / 1e9
            seconds = Double(min(PortHour.slotLength, counted.upperBound - time) - from) / 1e9
            isCoarse = polled.upperBound - polled.lowerBound > PortSums.fineLengthMax
        }
    }

    struct Slot {
        var input: Double = 0, output: Double = 0
        var seconds: Double = 0, coarseSeconds: Double = 0
        var hasRejectedPoll: Bool = false
        /// In seconds of the slot: the bounds of its polls, and the sum of their middles, weighted by their lengths.
        var first: Double = PortHour.slotSeconds, last: Double = 0, moment: Double = 0

        @inline(__always)
        mutating func add(input inputRate: Float, output outputRate: Float, during overlap: Overlap) {
            input += Double(inputRate) * overlap.seconds
            output += Double(outputRate) * overlap.seconds
            seconds += overlap.seconds
            first = min(first, overlap.start)
            last = max(last, overlap.start + overlap.seconds)
            moment += (overlap.start + overlap.seconds / 2) * overlap.seconds
            if overlap.isCoarse { coarseSeconds += overlap.seconds }
        }

        fileprivate mutating func merge(_ other: Slot) {
            input += other.input
            output += other.output
            seconds += other.seconds
            coarseSeconds += other.coarseSeconds
            first = min(first, other.first)
            last = max(last, other.last)
            moment += other.moment
        }

        /// Where the polls begin, or where they resume after a gap within the slot. Polls with several gaps count as
        /// one part, unless they end early: any position could then hide those of a selected time.
        fileprivate var coverageStart: Double? {
            let length: Double = PortHour.slotSeconds
            let gap: Double = length - seconds
            let isContiguous: Bool = last - first - seconds < 1
            if isContiguous { return first }
            guard last > length - 1 else { return nil }
            guard first < 1 else { return gap }
            let middleOfGap: Double = (length * length / 2 - moment) / gap
            return middleOfGap + gap / 2
        }
    }

    /// What all polls show, including those just outside the hour.
    struct Activity {
        /// By slot.
        var megabits = InlineArray<12, Float>(repeating: 0)
        var pollCount: Int = 0, idleCount: Int = 0
    }

    /// A poll beyond the port's speed. It is judged when all others are known.
    struct ExcessivePoll {
        let rates: PortRates
        let interval: Range<Int64>, counted: Range<Int64>
    }

    package let hour: Range<Int64>
    var activity = Activity()
    var slots = InlineArray<12, Slot>(repeating: Slot())
    var excessive: [ExcessivePoll] = []

    /// With more excessive polls in an hour, the speed is wrong and not the counter.
    static var excessiveMax: Int { 8 }
    /// A five-minute rollup of five-minute polls, with some jitter. Longer points hide the peaks of a slot.
    private static var fineLengthMax: Int64 { 630 * second }
    /// Implied speeds differ by rounding.
    private static var speedTolerance: Float { 1e-3 }

    /// From its first poll to its last, without the ends, which are rounded; nil if no poll has counted. A source's
    /// part of a slot can have several gaps, for which the coverage of an hour has no position.
    package var polledTimes: Range<Int64>? {
        func hasPolls(_ slot: Int) -> Bool { slots[slot].seconds > 0 }
        func time(_ seconds: Double, in slot: Int) -> Int64 {
            hour.lowerBound + Int64(slot) * PortHour.slotLength + Int64(seconds * 1e9)
        }

        guard let first = PortHour.slots.first(where: hasPolls), let last = PortHour.slots.last(where: hasPolls)
        else { return nil }
        let start: Int64 = time(slots[first].first, in: first)
        let end: Int64 = max(start, time(slots[last].last, in: last))
        let margin: Int64 = min(second, (end - start) / 2)
        return start + margin..<end - margin
    }

    /// - Parameter other: has other polls of the same port and hour.
    package mutating func merge(_ other: PortSums) {
        for slot in PortHour.slots {
            slots[slot].merge(other.slots[slot])
            activity.megabits[slot] = max(activity.megabits[slot], other.activity.megabits[slot])
        }
        activity.pollCount += other.activity.pollCount
        activity.idleCount += other.activity.idleCount
        excessive += other.excessive
    }

    /// Appends an hour for each speed that the port has had.
    /// - Parameter isRenamed: whether the agent's names change in the hour.
    package consuming func finish(
        as ifIndex: UInt32, isRenamed: Bool = false, into hours: inout [PortHour], isVirtual: () -> Bool
    ) {
        if !excessive.isEmpty { judgeExcessivePolls(isVirtual: isVirtual()) }
        if isRenamed { closeGapsOfSingleSlot() }
        let megabits: InlineArray<12, Float> = activity.megabits
        var start: Int = 0
        var speed: Float = 0
        for slot in PortHour.slots where megabits[slot] > 0 {
            if speed > 0, abs(megabits[slot] - speed) > Self.speedTolerance * speed {
                append(start..<slot, as: ifIndex, megabits: speed, to: &hours)
                start = slot
            }
            speed = megabits[slot]
        }
        append(start..<PortHour.slots.upperBound, as: ifIndex, megabits: speed, to: &hours)
    }

    /// Without a neighbor, only its position shows on which side of a renumbering a slot is.
    private mutating func closeGapsOfSingleSlot() {
        let polled: [Int] = PortHour.slots.filter { slots[$0].seconds.rounded() > 0 }
        guard polled.count == 1, let only = polled.first, slots[only].coverageStart == nil else { return }
        slots[only].last = slots[only].first + slots[only].seconds
    }

    private mutating func judgeExcessivePolls(isVirtual: Bool) {
        for poll in excessive {
            let isRejected: Bool = !isVirtual && isJump(poll)
            for slot in PortHour.slots(of: hour, overlapping: poll.counted) {
                guard !isRejected else {
                    slots[slot].hasRejectedPoll = true
                    continue
                }
                let start: Int64 = hour.lowerBound + Int64(slot) * PortHour.slotLength
                let overlap = Overlap(of: poll.counted, polled: poll.interval, withSlotAt: start)
                slots[slot].add(input: poll.rates.input, output: poll.rates.output, during: overlap)
            }
        }
    }

    /// Whether the counter has jumped, as when a used port joins a LAG whose counters are sums. If many polls are
    /// beyond the speed, the port does carry more than it reports.
    private func isJump(_ poll: ExcessivePoll) -> Bool {
        let polled: Range<Int> = PortHour.slots(of: hour, overlapping: poll.interval)
        let megabits: Float = polled.reduce(0) { max($0, activity.megabits[$1]) }
        guard poll.rates.larger > PortRates.capacity(megabits: megabits) ?? .infinity else { return false }
        // An agent that refreshes its counters only every few polls reports nothing in between.
        let secondsAtSpeed: Float = poll.rates.larger * 8e-6 / megabits * Float(poll.interval.count) / 1e9
        let isMostlyIdle: Bool = activity.idleCount >= activity.pollCount / 2
        let mayBeCached: Bool = isMostlyIdle && secondsAtSpeed <= Float(PortHour.slotSeconds)
        return !mayBeCached && excessive.count <= min(Self.excessiveMax, activity.pollCount / 2)
    }

    private func append(_ included: Range<Int>, as ifIndex: UInt32, megabits: Float, to hours: inout [PortHour]) {
        var input = InlineArray<12, Float>(repeating: 0)
        var output: InlineArray<12, Float> = input
        var covers = InlineArray<12, SlotCoverage>(repeating: SlotCoverage())
        var hasPolls: Bool = false
        for number in included {
            let slot: Slot = slots[number]
            guard slot.seconds > 0 || slot.hasRejectedPoll else { continue }
            if slot.seconds > 0 { hasPolls = true }
            if slot.input > 0 { input[number] = Float(slot.input / slot.seconds) }
            if slot.output > 0 { output[number] = Float(slot.output / slot.seconds) }
            covers[number] = SlotCoverage(
                seconds: slot.seconds, start: slot.coverageStart, isCoarse: slot.coarseSeconds > slot.seconds / 2,
                hasRejectedPoll: slot.hasRejectedPoll)
        }
        guard hasPolls else { return }
        let isInteger: Bool = abs(megabits - megabits.rounded()) < 1e-5 * megabits
        hours.append(
            PortHour(
                ifIndex: ifIndex, speed: isInteger ? megabits.rounded() : megabits,
                input: PortHour.Rates { input[$0] }, output: PortHour.Rates { output[$0] }, covers: covers))
    }
}
