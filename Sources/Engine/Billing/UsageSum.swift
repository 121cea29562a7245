// The usage of several ports together. Their rates are added slot by slot, and the percentile is taken of that sum.

internal import Bytes
internal import History
internal import Labels
internal import Wire

/// What one history source has of a sum.
struct PartialUsageSum: Sendable {
    /// Empty if it has none of the ports.
    var slots: [SlotSum] = []
    /// By shard: the number of ports that have covered only a short part of some slot.
    var briefPorts: [UInt64: UInt64] = [:]
    /// The shards of which a port has covered most of some slot.
    var countedShards: Set<UInt64> = []
    var extras = SumExtras()
}

/// The parts of a sum that are not rates.
struct SumExtras: Sendable {
    /// By slot: the traffic in counter gaps, and the seconds of the ports that others repeat.
    var gaps: [Int: SlotSum] = [:], repeatedSeconds: [Int: FixedSum] = [:]
    /// The ports that have counters, by their recorded addresses and ifIndexes.
    var ports: [IPAddress: PortSet] = [:]
    var warnings: UsageWarnings = []

    fileprivate mutating func add(_ piece: UsagePiece, _ slots: Steps) {
        warnings.formUnion(piece.warnings)
        if ports[piece.agent.address]?.contains(piece.hour.ifIndex) != true, piece.hasData {
            ports[piece.agent.address, default: PortSet()].formUnion(PortSet([piece.hour.ifIndex]))
        }
        if piece.isRepeated {
            piece.forEachSlot { repeatedSeconds[slots.index(of: $0.start), default: FixedSum()].add($0.seconds) }
        } else if piece.isGap {
            piece.forEachSlot { gaps[slots.index(of: $0.start), default: SlotSum()].add($0) }
        }
    }

    mutating func merge(_ other: SumExtras) {
        for (slot, gap) in other.gaps { gaps[slot, default: SlotSum()].merge(gap) }
        for (slot, seconds) in other.repeatedSeconds { repeatedSeconds[slot, default: FixedSum()].add(seconds) }
        for (agent, found) in other.ports { ports[agent, default: PortSet()].formUnion(found) }
        warnings.formUnion(other.warnings)
    }
}

struct UsageSum {
    private let recorded: Intervals
    private let slots: Steps
    private var sums: [SlotSum]
    private var briefPorts: [UInt64: UInt64] = [:]
    private var countedShards: Set<UInt64> = []
    /// The largest number of ports at one time.
    private(set) var portCount = 0
    private(set) var extras = SumExtras()
    private let interval: Range<Int64>

    /// A slot has no rate if ports without one have carried more than this share of its bytes.
    private static let gapShareMax = 0.01

    init(_ interval: Range<Int64>, recorded: Intervals) {
        self.interval = interval
        self.recorded = recorded.clamped(to: interval)
        slots = PortHour.slots(overlapping: interval)
        sums = Array(repeating: SlotSum(), count: slots.count)
    }

    mutating func merge(_ other: PartialUsageSum) throws {
        guard !other.slots.isEmpty else { return }
        guard other.slots.count == sums.count else { throw HistoryError.invalidResponse }
        for slot in sums.indices { sums[slot].merge(other.slots[slot]) }
        extras.merge(other.extras)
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

    /// - Parameters:
    ///   - part: of the interval.
    ///   - expected: the seconds for which all ports together should have counters, if that is known.
    func figures(of part: Range<Int64>, expected: Double?) -> UsageFigures {
        var tally = UsageTally()
        var seconds = (polled: 0.0, gaps: 0.0, repeated: 0.0)
        var speed = 0.0
        var lacksSpeed = false
        var bytes = OctetCounts.zero
        slots.forEach(overlapping: part) { slot, _ in
            let (sum, gap) = (sums[slot], extras.gaps[slot] ?? SlotSum())
            let gapShare = gap.octets.sum() / (gap.octets + sum.octets).sum()
            let hasRate = sum.portSeconds > 0 && !(gap.majorCount > 0 && gapShare > Self.gapShareMax)
            let times = hasRate ? recorded.clamped(to: slots[slot]) : Intervals(slots[slot].clamped(to: interval))
            guard sum.portSeconds + gap.portSeconds > 0, times.overlaps(part) else { return }
            let share = Double(times.clamped(to: part).duration) / Double(times.duration)
            let length = Double(times.duration) / 1e9
            var known = sum
            if !hasRate { known.merge(gap) }
            var rates = known.rates(start: slots[slot].lowerBound, recorded: length, share: share, portCount: portCount)
            rates.isGap = !hasRate
            tally.add(rates, of: part, recordedSince: recorded.firstSlot)
            // A slot lacks the speed of ports that are idle, or have yet to be polled.
            if sum.majorCount == sum.portCount(recorded: length) { speed = max(speed, sum.speed.value) }
            if sum.lacksSpeed { lacksSpeed = true }
            seconds.polled += hasRate ? sum.portSeconds * share : 0
            seconds.gaps += (hasRate ? gap : known).portSeconds * share
            seconds.repeated += (extras.repeatedSeconds[slot]?.value ?? 0) * share
            bytes += (sum.octets + gap.octets) * share
        }
        let counted = seconds.polled + seconds.gaps
        guard counted > 0 else { return UsageFigures() }
        if !lacksSpeed { tally.note(speed: Float(speed)) }
        var figures = tally.figures(of: part)
        figures.input.bytes = bytes.x.rounded()
        figures.output.bytes = bytes.y.rounded()
        // A port that was renumbered before facts were recorded is expected twice, so the number of ports is a limit
        // too.
        let byCount = counted * 1e9 / Double(part.count) / Double(max(1, portCount))
        figures.volumeCoverage = min(1, max(byCount, expected.map { (counted + seconds.repeated) / $0 } ?? 0))
        figures.coverage = figures.volumeCoverage * (seconds.polled / counted)
        return figures
    }
}

struct UsageSumRequest: HistoryRequest {
    let scan: UsageScan
    /// nil for one sum of all ports.
    let groups: [DatedSelection]?

    static let number: UInt8 = 73

    /// The number of groups that fit in one response: about 30 for a month.
    static func groupsMax(in interval: Range<Int64>) -> Int {
        let slotCount = max(1, PortHour.slots(overlapping: interval).count)
        return max(1, PortTallies.messageBytesMax / (slotCount * MemoryLayout<SlotSum>.stride))
    }

    func respond(_ context: ScanContext) -> Scanned<[PartialUsageSum]> {
        var sums = GroupSums(groups)
        var report = ScanReport()
        report.unreadable = sums.add(scan, .history(context))
        return Scanned(report: report, result: sums.result)
    }
}

/// Adds up the pieces of each group.
struct GroupSums {
    private let groups: [DatedSelection]?
    private var sums: [PartialUsageSum]
    /// The ports that have covered only a short part of some slot.
    private var briefPorts: [PortID: (group: Int, shard: UInt64)] = [:]

    /// - Parameter groups: nil for one sum of all ports.
    init(_ groups: [DatedSelection]?) {
        self.groups = groups
        sums = Array(repeating: PartialUsageSum(), count: groups?.count ?? 1)
    }

    var result: [PartialUsageSum] {
        briefPorts.values.reduce(into: sums) { $0[$1.group].briefPorts[$1.shard, default: 0] += 1 }
    }

    /// - Returns: the times that could not be read.
    mutating func add(_ scan: UsageScan, _ source: UsageSource) -> Intervals {
        let slots: Steps = PortHour.slots(overlapping: scan.steps.interval)
        let shardCount: Int = scan.selection.times.count
        let groups: [DatedSelection]? = groups
        return scan.run(source, groups: groups) { piece, _ in add(piece, slots, shardCount: shardCount) }
    }

    private mutating func add(_ piece: UsagePiece, _ slots: Steps, shardCount: Int) {
        let index: Int = piece.group
        if sums[index].slots.isEmpty { sums[index].slots = Array(repeating: SlotSum(), count: slots.count) }
        sums[index].extras.add(piece, slots)
        guard !piece.isRepeated, !piece.isGap else { return }
        var longest: Double = 0
        piece.forEachSlot { slot in
            sums[index].slots[slots.index(of: slot.start)].add(slot, speed: piece.hour.speed)
            longest = max(longest, slot.seconds)
        }
        let shard = UInt64(Selection.shard(of: piece.port.agent, count: shardCount))
        if longest > PortHour.slotSeconds / 2 {
            sums[index].countedShards.insert(shard)
        } else if longest > 0, !sums[index].countedShards.contains(shard) {
            briefPorts[piece.port] = (index, shard)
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
        self.init(scan: try reader.value(), groups: try reader.value([DatedSelection]?.self))
        guard groups?.count ?? 1 <= Self.groupsMax(in: scan.steps.interval) else { throw reader.fault(.badValue) }
    }
}

extension PartialUsageSum: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(slots)
        writer.write(briefPorts)
        writer.write(Array(countedShards))
        writer.write(extras)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(slots: try reader.value(), briefPorts: try reader.value())
        countedShards = Set(try reader.value([UInt64].self))
        extras = try reader.value()
    }
}

extension SumExtras: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(gaps)
        writer.write(repeatedSeconds)
        writer.write(ports)
        writer.write(warnings.rawValue)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            gaps: try reader.value(), repeatedSeconds: try reader.value(), ports: try reader.value(),
            warnings: UsageWarnings(rawValue: try reader.value()))
    }
}
