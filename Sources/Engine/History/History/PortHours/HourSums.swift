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

    init(input: Float, output: Float, megabits: Float) {
        self.input = input
        self.output = output
        self.megabits = megabits
    }

    var larger: Float { max(input, output) }
    @inline(__always)
    var isPlausible: Bool { PortHour.Rates.isPlausible(input) && PortHour.Rates.isPlausible(output) }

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
    private let hour: Range<Int64>
    private var ports: [PortSums.Activity] = []
    /// The counted slots of each port in turn.
    private var slots: [PortSums.Slot] = []
    private let countedSlots: Range<Int>
    /// By port.
    private var excessive: [Int: [PortSums.ExcessivePoll]] = [:]
    /// By port: the speed of the polls just before the counted slots.
    private var earlierMegabits: [Float] = []

    /// - Parameter counted: the part of the hour that is wanted.
    init(hour: Range<Int64>, counted: Range<Int64>, expectedPorts: Int = 0) {
        self.hour = hour
        countedSlots = PortHour.slots(of: hour, overlapping: counted)
        ports.reserveInLargePages(expectedPorts)
        slots.reserveInLargePages(expectedPorts * countedSlots.count)
    }

    var portCount: Int { ports.count }

    /// - Returns: its number.
    mutating func addPort() -> Int {
        ports.append(PortSums.Activity())
        earlierMegabits.append(0)
        for _ in countedSlots { slots.append(PortSums.Slot()) }
        return ports.count - 1
    }

    subscript(port: Int) -> PortSums {
        var sums = PortSums(hour: hour, activity: ports[port], excessive: excessive[port] ?? [])
        let first: Int = port * countedSlots.count - countedSlots.lowerBound
        for slot in countedSlots { sums.slots[slot] = slots[first + slot] }
        // After a move, another source has the earlier polls. So their speed applies only where it explains a poll.
        let slot: Int = countedSlots.lowerBound
        guard let capacity = PortRates.capacity(megabits: earlierMegabits[port]) else { return sums }
        let isExplained: Bool = sums.excessive.contains { poll in
            poll.rates.larger <= capacity && PortHour.slots(of: hour, overlapping: poll.counted).contains(slot)
        }
        if isExplained { sums.activity.megabits[slot] = max(sums.activity.megabits[slot], earlierMegabits[port]) }
        return sums
    }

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
        let start: Int64 = hour.lowerBound + Int64(countedSlots.lowerBound) * PortHour.slotLength
        for run in polls.runs {
            // The speed may have lasted into the next poll.
            let lasting = run.from..<run.until + min(run.until - run.from, PortHour.slotLength)
            let isEarlier: Bool = run.until <= start
            let slots: Range<Int> = isEarlier ? 0..<0 : PortHour.slots(of: hour, overlapping: lasting)
            let lastsIntoSlots: Bool = isEarlier && lasting.contains(start)
            for row in run.start..<run.end where numbers[row] != UsagePolls.noPort {
                let port = Int(numbers[row])
                let rates = PortRates(
                    octets: (polls.octets.input[row], polls.octets.output[row]),
                    utilizations: (polls.utilizations.input[row], polls.utilizations.output[row]))
                guard rates.isPlausible else {
                    numbers[row] = UsagePolls.noPort
                    continue
                }
                Self.note(rates, in: slots, of: &ports[port])
                if lastsIntoSlots { earlierMegabits[port] = max(earlierMegabits[port], rates.megabits) }
                let isExcessive = rates.larger > PortRates.capacity(megabits: rates.megabits) ?? .infinity
                guard isExcessive, excessive[port, default: []].count <= PortSums.excessiveMax else { continue }
                let interval = run.from..<run.until
                excessive[port, default: []].append(
                    PortSums.ExcessivePoll(rates: rates, interval: interval, counted: interval.clamped(to: wanted)))
                numbers[row] = UsagePolls.noPort
            }
        }
        self.ports = allPorts
    }

    @inline(__always)
    private static func note(_ rates: PortRates, in slots: Range<Int>, of port: inout PortSums.Activity) {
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
            for slot in PortHour.slots(of: hour, overlapping: counted) {
                let start = hour.lowerBound + Int64(slot) * PortHour.slotLength
                let overlap = PortSums.Overlap(of: counted, polled: run.from..<run.until, withSlotAt: start)
                for row in run.start..<run.end where numbers[row] != UsagePolls.noPort {
                    let index = Int(numbers[row]) * countedSlots.count + slot - countedSlots.lowerBound
                    slots[index].add(input: polls.octets.input[row], output: polls.octets.output[row], during: overlap)
                }
            }
        }
    }
}
