// Adds up the polls of ports during an hour. Each port has a number, and no object of its own.

internal import Vectors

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

/// Polls of any ports, as columns.
struct UsagePolls {
    /// Consecutive rows with the same interval, as the polls of one datagram mostly are.
    struct Run: BitwiseCopyable {
        let start: Int, end: Int
        let from: Int64, until: Int64
    }

    let octets: (input: [Float], output: [Float]), utilizations: (input: [Float], output: [Float])
    /// The number of each row's port, or ``noPort`` if it does not count.
    var ports: Vector
    var runs: [Run] = []

    static var noPort: UInt32 { .max }
}

struct HourSums: ~Copyable {
    /// The part of a poll that falls into one slot. Unit: seconds.
    private struct Overlap {
        let start: Double, seconds: Double
        let isCoarse: Bool

        @inline(__always)
        init(of counted: Range<Int64>, polled: Range<Int64>, withSlotAt time: Int64) {
            let from = max(0, counted.lowerBound - time)
            start = Double(from) / 1e9
            seconds = Double(min(PortHour.slotLength, counted.upperBound - time) - from) / 1e9
            isCoarse = polled.upperBound - polled.lowerBound > HourSums.fineLengthMax
        }
    }

    private struct Slot {
        var input = 0.0, output = 0.0
        var seconds = 0.0, coarseSeconds = 0.0
        var hasRejectedPoll = false
        /// In seconds of the slot: the bounds of its polls, and the sum of their middles, weighted by their lengths.
        var first = PortHour.slotSeconds, last = 0.0, moment = 0.0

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

        /// Where the polls begin, or where they resume after a gap within the slot. Polls with several gaps count as
        /// one part, unless they end early: any position could then hide those that a host is read for.
        var coverageStart: Double? {
            let length = PortHour.slotSeconds
            let gap = length - seconds
            let isContiguous: Bool = last - first - seconds < 1
            if isContiguous { return first }
            guard last > length - 1 else { return nil }
            guard first < 1 else { return gap }
            let middleOfGap = (length * length / 2 - moment) / gap
            return middleOfGap + gap / 2
        }
    }

    private struct Port {
        /// By slot.
        var megabits = InlineArray<12, Float>(repeating: 0)
        var pollCount = 0, idleCount = 0
    }

    private typealias Poll = (rates: PortRates, interval: Range<Int64>, counted: Range<Int64>)

    private let hour: Range<Int64>
    private var ports: [Port] = []
    /// The counted slots of each port in turn.
    private var slots: [Slot] = []
    private let countedSlots: Range<Int>
    /// By port: the polls beyond its speed, which are judged when all others are known.
    private var excessive: [Int: [Poll]] = [:]

    /// A five-minute rollup of five-minute polls, with some jitter. Longer points hide the peaks of a slot.
    private static var fineLengthMax: Int64 { 630 * second }
    /// With more of them in an hour, the speed is wrong and not the counter.
    private static let excessiveMax = 8
    /// Implied speeds differ by rounding.
    private static let speedTolerance: Float = 1e-3

    /// - Parameter counted: the part of the hour that is wanted.
    init(hour: Range<Int64>, counted: Range<Int64>, expectedPorts: Int = 0) {
        self.hour = hour
        countedSlots = Self.slots(of: hour, overlapping: counted)
        ports.reserveInLargePages(expectedPorts)
        slots.reserveInLargePages(expectedPorts * countedSlots.count)
    }

    var portCount: Int { ports.count }

    /// - Returns: its number.
    mutating func addPort() -> Int {
        ports.append(Port())
        for _ in countedSlots { slots.append(Slot()) }
        return ports.count - 1
    }

    @inline(__always)
    private static func slots(of hour: Range<Int64>, overlapping times: Range<Int64>) -> Range<Int> {
        let start = max(times.lowerBound, hour.lowerBound) - hour.lowerBound
        let end = min(times.upperBound, hour.upperBound) - hour.lowerBound
        return start < end ? Int(start / PortHour.slotLength)..<Int((end - 1) / PortHour.slotLength) + 1 : 0..<0
    }

    @inline(__always)
    private func index(of slot: Int, at port: Int) -> Int { port * countedSlots.count + slot - countedSlots.lowerBound }

    /// - Parameter wanted: the times that count. Other polls only show the speed.
    mutating func add(_ polls: consuming UsagePolls, during wanted: Range<Int64>) {
        var numbers = exchange(&polls.ports, with: [])
        noteSpeeds(of: polls, &numbers, during: wanted)
        count(polls, numbers, during: wanted)
    }

    /// Also removes the port numbers of the polls that do not count, or not yet.
    @inline(never)
    private mutating func noteSpeeds(of polls: UsagePolls, _ allNumbers: inout Vector, during wanted: Range<Int64>) {
        let hour = hour
        var numbers = allNumbers.mutableSpan
        var allPorts = exchange(&self.ports, with: [])
        var ports = allPorts.mutableSpan
        for run in polls.runs {
            // The speed may have lasted into the next poll.
            let lasting = run.from..<run.until + min(run.until - run.from, PortHour.slotLength)
            let slots = Self.slots(of: hour, overlapping: lasting)
            for row in run.start..<run.end where numbers[row] != UsagePolls.noPort {
                let port = Int(numbers[row])
                let rates = PortRates(
                    octets: (polls.octets.input[row], polls.octets.output[row]),
                    utilizations: (polls.utilizations.input[row], polls.utilizations.output[row]))
                guard PortHour.Rates.isPlausible(rates.input), PortHour.Rates.isPlausible(rates.output) else {
                    numbers[row] = UsagePolls.noPort
                    continue
                }
                Self.note(rates, in: slots, of: &ports[port])
                let isExcessive = rates.larger > PortRates.capacity(megabits: rates.megabits) ?? .infinity
                guard isExcessive, excessive[port, default: []].count <= Self.excessiveMax else { continue }
                let interval = run.from..<run.until
                excessive[port, default: []].append((rates, interval, interval.clamped(to: wanted)))
                numbers[row] = UsagePolls.noPort
            }
        }
        self.ports = allPorts
    }

    @inline(__always)
    private static func note(_ rates: PortRates, in slots: Range<Int>, of port: inout Port) {
        port.pollCount += 1
        if rates.larger == 0 { port.idleCount += 1 }
        for slot in slots { port.megabits[slot] = max(port.megabits[slot], rates.megabits) }
    }

    @inline(never)
    private mutating func count(_ polls: UsagePolls, _ numbers: Vector, during wanted: Range<Int64>) {
        let (hour, countedSlots) = (hour, countedSlots)
        var slots = self.slots.mutableSpan
        for run in polls.runs {
            let counted = (run.from..<run.until).clamped(to: wanted)
            for slot in Self.slots(of: hour, overlapping: counted) {
                let start = hour.lowerBound + Int64(slot) * PortHour.slotLength
                let overlap = Overlap(of: counted, polled: run.from..<run.until, withSlotAt: start)
                for row in run.start..<run.end where numbers[row] != UsagePolls.noPort {
                    let index = Int(numbers[row]) * countedSlots.count + slot - countedSlots.lowerBound
                    slots[index].add(input: polls.octets.input[row], output: polls.octets.output[row], during: overlap)
                }
            }
        }
    }

    private mutating func count(_ poll: Poll, at port: Int) {
        for slot in Self.slots(of: hour, overlapping: poll.counted) {
            let start = hour.lowerBound + Int64(slot) * PortHour.slotLength
            let overlap = Overlap(of: poll.counted, polled: poll.interval, withSlotAt: start)
            slots[index(of: slot, at: port)].add(input: poll.rates.input, output: poll.rates.output, during: overlap)
        }
    }

    /// Whether the counter has jumped, as when a used port joins a LAG whose counters are sums. If many polls are
    /// beyond the speed, the port does carry more than it reports.
    private func isJump(_ poll: Poll, at port: Port, excessiveCount: Int) -> Bool {
        let megabits = Self.slots(of: hour, overlapping: poll.interval).reduce(0) { max($0, port.megabits[$1]) }
        guard poll.rates.larger > PortRates.capacity(megabits: megabits) ?? .infinity else { return false }
        // An agent that refreshes its counters only every few polls reports nothing in between.
        let secondsAtSpeed = poll.rates.larger * 8e-6 / megabits * Float(poll.interval.count) / 1e9
        let mayBeCached = port.idleCount >= port.pollCount / 2 && secondsAtSpeed <= Float(PortHour.slotSeconds)
        return !mayBeCached && excessiveCount <= min(Self.excessiveMax, port.pollCount / 2)
    }

    private mutating func judge(_ polls: [Poll], at port: Int, isVirtual: Bool) {
        for poll in polls {
            guard isJump(poll, at: ports[port], excessiveCount: polls.count), !isVirtual else {
                count(poll, at: port)
                continue
            }
            for slot in Self.slots(of: hour, overlapping: poll.counted) {
                slots[index(of: slot, at: port)].hasRejectedPoll = true
            }
        }
    }

    /// Appends an hour for each speed that the port has had. Call it once for each port.
    mutating func finish(_ port: Int, as ifIndex: UInt32, into hours: inout [PortHour], isVirtual: () -> Bool) {
        if let polls = excessive[port] { judge(polls, at: port, isVirtual: isVirtual()) }
        let megabits = ports[port].megabits
        var start = 0
        var speed: Float = 0
        for slot in PortHour.slots where megabits[slot] > 0 {
            if speed > 0, abs(megabits[slot] - speed) > Self.speedTolerance * speed {
                append(start..<slot, of: port, as: ifIndex, megabits: speed, to: &hours)
                start = slot
            }
            speed = megabits[slot]
        }
        append(start..<PortHour.slots.upperBound, of: port, as: ifIndex, megabits: speed, to: &hours)
    }

    private func append(
        _ included: Range<Int>, of port: Int, as ifIndex: UInt32, megabits: Float, to hours: inout [PortHour]
    ) {
        var input = InlineArray<12, Float>(repeating: 0)
        var output = input
        var covers = InlineArray<12, SlotCoverage>(repeating: SlotCoverage())
        var hasPolls = false
        for number in included.clamped(to: countedSlots) {
            let slot = slots[index(of: number, at: port)]
            guard slot.seconds > 0 || slot.hasRejectedPoll else { continue }
            if slot.seconds > 0 { hasPolls = true }
            if slot.input > 0 { input[number] = Float(slot.input / slot.seconds) }
            if slot.output > 0 { output[number] = Float(slot.output / slot.seconds) }
            covers[number] = SlotCoverage(
                seconds: slot.seconds, start: slot.coverageStart, isCoarse: slot.coarseSeconds > slot.seconds / 2,
                hasRejectedPoll: slot.hasRejectedPoll)
        }
        guard hasPolls else { return }
        let isInteger = abs(megabits - megabits.rounded()) < 1e-5 * megabits
        hours.append(
            PortHour(
                ifIndex: ifIndex, speed: isInteger ? megabits.rounded() : megabits,
                input: PortHour.Rates { input[$0] }, output: PortHour.Rates { output[$0] }, covers: covers))
    }
}
