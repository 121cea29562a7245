// The usage of several ports together. Their rates are added slot by slot, and the percentile is taken of that sum.

internal import Bytes
internal import Labels
internal import Wire

/// One slot of all ports. Merging gives the same result in any order.
struct SlotSum: Sendable {
    private(set) var inputBytes = FixedSum(), outputBytes = FixedSum(), seconds = FixedSum()
    /// The parts that were added, and those of them that cover most of the slot. A port whose shard has moved has
    /// several parts.
    private(set) var partCount = 0, majorCount = 0
    /// Of the latter, so that each port counts once, with its own rate.
    private var inputRate = FixedSum(), outputRate = FixedSum()
    /// Unit: Mbit/s.
    private(set) var speed = FixedSum()
    /// Whether a port with traffic has no known speed. That of an idle port is never recorded.
    private(set) var lacksSpeed = false
    private var isCoarse = false

    init() {}

    var portSeconds: Double { seconds.value }

    /// The number of ports, at least.
    /// - Parameter recorded: the seconds of the slot that were read.
    func portCount(recorded: Double) -> Int {
        guard recorded > PortHour.slotSeconds / 2 else { return majorCount }
        return max(majorCount, Int(min(max(0, portSeconds / recorded), Double(partCount)).rounded()))
    }

    mutating func add(_ slot: SlotRates, speed megabits: Float = 0) {
        inputBytes.add(Double(slot.input) * slot.seconds)
        outputBytes.add(Double(slot.output) * slot.seconds)
        seconds.add(slot.seconds)
        partCount += 1
        guard slot.isMostOfSlot else { return }
        majorCount += 1
        inputRate.add(Double(slot.input))
        outputRate.add(Double(slot.output))
        if slot.isCoarse { isCoarse = true }
        if megabits.isNormal, megabits > 0 {
            speed.add(Double(megabits))
        } else if slot.input + slot.output > 0 {
            lacksSpeed = true
        }
    }

    mutating func merge(_ other: SlotSum) {
        inputBytes.add(other.inputBytes)
        outputBytes.add(other.outputBytes)
        seconds.add(other.seconds)
        partCount += other.partCount
        majorCount += other.majorCount
        inputRate.add(other.inputRate)
        outputRate.add(other.outputRate)
        speed.add(other.speed)
        lacksSpeed = lacksSpeed || other.lacksSpeed
        isCoarse = isCoarse || other.isCoarse
    }

    /// - Parameters:
    ///   - recorded: the seconds of the slot that were read.
    ///   - share: of those.
    fileprivate func rates(start: Int64, recorded: Double, share: Double, portCount: Int) -> SlotRates {
        if majorCount > 0 {
            // The rates lack the ports whose slot is divided into short parts, and the bytes lack missed polls.
            return SlotRates(
                start: start, input: Float(max(inputRate.value, inputBytes.value / recorded)),
                output: Float(max(outputRate.value, outputBytes.value / recorded)), seconds: recorded * share,
                isCoarse: isCoarse)
        }
        // A restart or a move may have divided each port's slot into several short parts.
        let known = min(recorded, portSeconds / Double(max(1, min(portCount, partCount))))
        return SlotRates(
            start: start, input: Float(inputBytes.value / known), output: Float(outputBytes.value / known),
            seconds: known * share, isCoarse: isCoarse)
    }
}

/// What one host has of a sum.
struct PartialUsageSum: Sendable {
    /// Empty if it has none of the ports.
    var slots: [SlotSum] = []
    /// By shard: the number of ports that have covered only a short part of some slot.
    var briefPorts: [UInt64: UInt64] = [:]
    /// The shards of which a port has covered most of some slot.
    var countedShards: Set<UInt64> = []
}

struct UsageSum {
    private let recorded: Intervals
    private let slots: Steps
    private var sums: [SlotSum]
    private var briefPorts: [UInt64: UInt64] = [:]
    private var countedShards: Set<UInt64> = []
    /// The largest number of ports at one time.
    private(set) var portCount = 0

    init(_ interval: Range<Int64>, recorded: Intervals) {
        self.recorded = recorded.clamped(to: interval)
        slots = PortHour.slots(overlapping: interval)
        sums = Array(repeating: SlotSum(), count: slots.count)
    }

    mutating func merge(_ other: PartialUsageSum) throws {
        guard !other.slots.isEmpty else { return }
        guard other.slots.count == sums.count else { throw HistoryError.invalidResponse }
        for slot in sums.indices { sums[slot].merge(other.slots[slot]) }
        briefPorts.merge(other.briefPorts, uniquingKeysWith: max)
        countedShards.formUnion(other.countedShards)
        let uncounted = briefPorts.filter { !countedShards.contains($0.key) }.values.reduce(0, &+)
        portCount = sums.indices.reduce(0) { count, slot in
            let seconds = Double(recorded.clamped(to: slots[slot]).duration) / 1e9
            return max(
                count, sums[slot].majorCount + Int(UInt32(clamping: uncounted)), sums[slot].portCount(recorded: seconds)
            )
        }
    }

    /// - Parameter part: of the interval.
    func figures(of part: Range<Int64>) -> UsageFigures {
        var tally = UsageTally()
        var portSeconds = 0.0
        var speed = 0.0
        var lacksSpeed = false
        var bytes = (input: 0.0, output: 0.0)
        slots.forEach(overlapping: part) { slot, _ in
            let sum = sums[slot]
            let times = recorded.clamped(to: slots[slot])
            guard sum.portSeconds > 0, times.overlaps(part) else { return }
            let share = Double(times.clamped(to: part).duration) / Double(times.duration)
            let seconds = Double(times.duration) / 1e9
            let start = slots[slot].lowerBound
            tally.add(sum.rates(start: start, recorded: seconds, share: share, portCount: portCount), of: part)
            // A slot lacks the speed of ports that are idle, or have yet to be polled.
            if sum.majorCount == sum.portCount(recorded: seconds) { speed = max(speed, sum.speed.value) }
            if sum.lacksSpeed { lacksSpeed = true }
            portSeconds += sum.portSeconds * share
            bytes.input += sum.inputBytes.value * share
            bytes.output += sum.outputBytes.value * share
        }
        guard portSeconds > 0 else { return UsageFigures() }
        if !lacksSpeed { tally.note(speed: Float(speed), at: part.upperBound) }
        var figures = tally.figures(of: part)
        figures.input.bytes = bytes.input.rounded()
        figures.output.bytes = bytes.output.rounded()
        figures.coverage = min(1, portSeconds * 1e9 / Double(part.count) / Double(max(1, portCount)))
        return figures
    }
}

struct UsageSumRequest: HistoryRequest {
    let scan: UsageScan
    /// nil for one sum of all ports.
    let groups: [UsageQuery.Group]?

    static let number: UInt8 = 73
    static let protocolVersion = 6

    /// As many as fit in one response: about 30 for a month.
    static func groupsMax(in interval: Range<Int64>) -> Int {
        let slotCount = max(1, PortHour.slots(overlapping: interval).count)
        return max(1, PortTallies.messageBytesMax / (slotCount * MemoryLayout<SlotSum>.stride))
    }

    func respond(_ context: ScanContext) -> Scanned<[PartialUsageSum]> {
        let slots = PortHour.slots(overlapping: scan.steps.interval)
        let groupsByAgent = groups.map(Self.byAgent)
        func group(of port: PortID) -> Int? {
            guard let groupsByAgent else { return 0 }
            return groupsByAgent[port.agent]?.first { $0.ports.contains(port.ifIndex) }?.index
        }
        func shard(of port: PortID) -> UInt64 {
            UInt64(Selection.shard(of: port.agent, count: scan.selection.times.count))
        }
        var sums = Array(repeating: PartialUsageSum(), count: groups?.count ?? 1)
        var brief: [PortID: Int] = [:]
        var report = ScanReport()
        report.unreadable = scan.run(context, among: groupsByAgent.map { Set($0.keys) }) { port, hour, times, _ in
            guard let index = group(of: port) else { return }
            if sums[index].slots.isEmpty { sums[index].slots = Array(repeating: SlotSum(), count: slots.count) }
            var longest = 0.0
            hour.forEachSlot(during: times) { slot in
                sums[index].slots[slots.index(of: slot.start)].add(slot, speed: hour.speed)
                longest = max(longest, slot.seconds)
            }
            if longest > PortHour.slotSeconds / 2 {
                sums[index].countedShards.insert(shard(of: port))
            } else if longest > 0, !sums[index].countedShards.contains(shard(of: port)) {
                brief[port] = index
            }
        }
        for (port, index) in brief { sums[index].briefPorts[shard(of: port), default: 0] += 1 }
        return Scanned(report: report, result: sums)
    }

    private static func byAgent(_ groups: [UsageQuery.Group]) -> [IPAddress: [(index: Int, ports: PortSet)]] {
        groups.enumerated().reduce(into: [:]) { all, group in
            for (agent, ports) in group.element { all[agent, default: []].append((group.offset, ports)) }
        }
    }
}

// MARK: Messages

extension UsageSumRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(scan)
        writer.write(groups)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(scan: try reader.value(), groups: try reader.value([UsageQuery.Group]?.self))
        guard groups?.count ?? 1 <= Self.groupsMax(in: scan.steps.interval) else { throw reader.fault(.badValue) }
    }
}

extension PartialUsageSum: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(slots)
        writer.write(briefPorts)
        writer.write(Array(countedShards))
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(slots: try reader.value(), briefPorts: try reader.value())
        countedShards = Set(try reader.value([UInt64].self))
    }
}

extension SlotSum: WireCodable {
    func encode(into writer: inout WireWriter) {
        for sum in [inputBytes, outputBytes, seconds, inputRate, outputRate, speed] { writer.write(sum) }
        for count in [partCount, majorCount] { writer.write(unsigned: UInt64(count)) }
        writer.write(lacksSpeed)
        writer.write(isCoarse)
    }

    init(from reader: inout WireReader) throws(WireError) {
        inputBytes = try reader.value()
        outputBytes = try reader.value()
        seconds = try reader.value()
        inputRate = try reader.value()
        outputRate = try reader.value()
        speed = try reader.value()
        partCount = try reader.quantity()
        majorCount = try reader.quantity()
        lacksSpeed = try reader.value()
        isCoarse = try reader.value()
    }
}
