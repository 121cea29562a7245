// Accumulates the figures of one port over one interval. The 95th percentile needs only the largest 5 % of the rates,
// so a month takes 4 kB. The tallies of different times merge exactly.

internal import Bytes
internal import History
internal import Wire

/// What is known of one slot, or of a part of it.
struct SlotRates {
    let start: Int64
    /// Unit: bytes per second.
    let input: Float, output: Float
    let seconds: Double
    let isCoarse: Bool
    /// Whether only the volume is known; see ``CounterGap``.
    var isGap = false

    /// Only such a part counts as a five-minute rate, so a slot that two sources or steps share counts once.
    var isMostOfSlot: Bool { seconds > PortHour.slotSeconds / 2 }
}

struct UsageTally: Sendable {
    /// A sum for each half of the interval.
    fileprivate struct Halves {
        var first = FixedSum(), second = FixedSum()

        var total: Double { first.value + second.value }

        @inline(__always)
        mutating func add(_ term: Double, isFirst: Bool) { if isFirst { first.add(term) } else { second.add(term) } }

        mutating func merge(_ other: Halves) {
            first.add(other.first)
            second.add(other.second)
        }
    }

    private var inputBytes = Halves(), outputBytes = Halves(), seconds = Halves()
    private var inputRates = LargestRates(), outputRates = LargestRates()
    private var rateCount = 0, coarseCount = 0
    private var gapSeconds = FixedSum()
    /// The port speed of all rates, as long as they have only one; 0 if unknown. Unit: Mbit/s.
    private var speed: Float = 0
    /// Otherwise these have each rate divided by its own speed, for both directions.
    private var loads: [LargestRates] = []

    /// The percentile discards the largest of so many rates.
    private static var ratesPerDiscarded: Int { 20 }
    /// Keeps the loads finite.
    private static var megabitsMin: Float { 1e-6 }

    init() {}

    /// The number of rates that are retained for an interval of this length.
    @inline(__always)
    private static func capacity(length: Int) -> Int { (length / Int(PortHour.slotLength) + 2) / ratesPerDiscarded + 1 }

    /// An estimate of the memory.
    static func byteCount(length: Int) -> Int { 300 + 2 * MemoryLayout<Float>.size * capacity(length: length) }

    @inline(__always)
    mutating func add(_ slot: SlotRates, speed megabits: Float = 0, of interval: Range<Int64>, recordedSince: Int64) {
        // Growth compares two halves, so both must have data.
        let start = max(interval.lowerBound, recordedSince)
        let isFirst = slot.start - start < (interval.upperBound - start) / 2
        inputBytes.add(Double(slot.input) * slot.seconds, isFirst: isFirst)
        outputBytes.add(Double(slot.output) * slot.seconds, isFirst: isFirst)
        seconds.add(slot.seconds, isFirst: isFirst)
        guard !slot.isGap else { return gapSeconds.add(slot.seconds) }
        guard slot.isMostOfSlot else { return }
        let capacity = UsageTally.capacity(length: interval.count)
        if megabits != speed { note(speed: megabits) }
        if !loads.isEmpty {
            loads[0].insert(slot.input / speed, capacity: capacity)
            loads[1].insert(slot.output / speed, capacity: capacity)
        }
        inputRates.insert(slot.input, capacity: capacity)
        outputRates.insert(slot.output, capacity: capacity)
        rateCount += 1
        if slot.isCoarse { coarseCount += 1 }
    }

    mutating func note(speed megabits: Float) {
        guard megabits.isFinite, megabits >= UsageTally.megabitsMin else { return }
        if speed > 0, megabits != speed { loads = loads(assuming: speed) }
        speed = megabits
    }

    private func loads(assuming megabits: Float) -> [LargestRates] {
        loads.isEmpty ? [inputRates, outputRates].map { $0.divided(by: megabits) } : loads
    }

    mutating func merge(_ other: UsageTally, of interval: Range<Int64>) {
        let capacity = UsageTally.capacity(length: interval.count)
        note(speed: other.speed)
        if speed > 0, !loads.isEmpty || !other.loads.isEmpty {
            loads = zip(loads(assuming: speed), other.loads(assuming: speed)).map {
                $0.merged(with: $1, capacity: capacity)
            }
        }
        gapSeconds.add(other.gapSeconds)
        inputBytes.merge(other.inputBytes)
        outputBytes.merge(other.outputBytes)
        seconds.merge(other.seconds)
        inputRates = inputRates.merged(with: other.inputRates, capacity: capacity)
        outputRates = outputRates.merged(with: other.outputRates, capacity: capacity)
        rateCount += other.rateCount
        coarseCount += other.coarseCount
    }

    var hasData: Bool { seconds.total > 0 }

    func figures(of interval: Range<Int64>) -> UsageFigures {
        guard hasData else { return UsageFigures() }
        return UsageFigures(
            input: direction(inputBytes, inputRates, loads.first),
            output: direction(outputBytes, outputRates, loads.last),
            coverage: min(1, max(0, seconds.total - gapSeconds.value) * 1e9 / Double(interval.count)),
            volumeCoverage: min(1, seconds.total * 1e9 / Double(interval.count)))
    }

    private func direction(_ bytes: Halves, _ rates: LargestRates, _ loads: LargestRates?) -> UsageFigures.Direction {
        var figures = UsageFigures.Direction(
            bytes: bytes.total.rounded(), mean: (8 * bytes.total / seconds.total).rounded())
        if seconds.first.value > 0, seconds.second.value > 0 {
            let change = bytes.second.value / seconds.second.value - bytes.first.value / seconds.first.value
            figures.growth = (8 * change).rounded()
        }
        let discarded = rateCount / UsageTally.ratesPerDiscarded
        // More coarse slots could hide all the rates that decide the percentile.
        guard coarseCount <= discarded, let rate = rates.largest(after: discarded) else { return figures }
        let p95 = (8 * Double(rate)).rounded()
        figures.p95 = p95
        figures.peak = rates.heap.max().map { (8 * Double($0)).rounded() }
        if p95 == 0 { figures.utilization = 0 }
        if speed > 0 { figures.utilization = p95 / 1e4 / Double(speed) }
        if let load = loads?.largest(after: discarded) {
            figures.utilization = 8 * Double(load) / 1e4
        }
        return figures
    }
}

/// The largest of the inserted rates.
private struct LargestRates {
    /// A binary heap with the smallest one first.
    private(set) var heap: [Float] = []

    @inline(__always)
    mutating func insert(_ rate: Float, capacity: Int) {
        if heap.count < capacity {
            // The history may be much shorter than the interval.
            heap.reserveCapacity(heap.count < PortHour.slots.count ? min(capacity, PortHour.slots.count) : capacity)
            heap.append(rate)
            // An ascending array is a heap.
            if heap.count == capacity { heap.sort() }
        } else if rate > heap[0] {
            replaceSmallest(by: rate)
        }
    }

    /// The smallest one if there are too few.
    func largest(after discarded: Int) -> Float? {
        discarded == 0 ? heap.max() : heap.sorted(by: >).prefix(discarded + 1).last
    }

    func divided(by divisor: Float) -> LargestRates { LargestRates(heap: heap.map { $0 / divisor }) }

    func merged(with other: LargestRates, capacity: Int) -> LargestRates {
        other.heap.reduce(into: self) { $0.insert($1, capacity: capacity) }
    }

    private mutating func replaceSmallest(by rate: Float) {
        var parent = 0
        while 2 * parent + 1 < heap.count {
            var child = 2 * parent + 1
            if child + 1 < heap.count, heap[child + 1] < heap[child] { child += 1 }
            guard heap[child] < rate else { break }
            heap[parent] = heap[child]
            parent = child
        }
        heap[parent] = rate
    }
}

// MARK: Messages

extension UsageTally.Halves: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(first)
        writer.write(second)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(first: try reader.value(), second: try reader.value())
    }
}

extension LargestRates: WireCodable {
    func encode(into writer: inout WireWriter) { writer.write(heap.map(\.bitPattern)) }

    init(from reader: inout WireReader) throws(WireError) {
        heap = try reader.value([UInt32].self).map { Float(bitPattern: $0) }
        guard heap.allSatisfy(\.isFinite) else { throw reader.fault(.badValue) }
    }
}

extension UsageTally: WireCodable {
    func encode(into writer: inout WireWriter) {
        for sums in [inputBytes, outputBytes, seconds] { writer.write(sums) }
        for rates in [inputRates, outputRates] { writer.write(rates) }
        for count in [rateCount, coarseCount] { writer.write(unsigned: UInt64(count)) }
        writer.write(speed.bitPattern)
        writer.write(gapSeconds)
        writer.write(loads)
    }

    init(from reader: inout WireReader) throws(WireError) {
        inputBytes = try reader.value()
        outputBytes = try reader.value()
        seconds = try reader.value()
        inputRates = try reader.value()
        outputRates = try reader.value()
        rateCount = try reader.quantity()
        coarseCount = try reader.quantity()
        note(speed: Float(bitPattern: try reader.value()))
        gapSeconds = try reader.value()
        loads = try reader.value()
    }
}
