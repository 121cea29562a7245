// Accumulates the figures of one port over one interval. The 95th percentile needs only the largest 5 % of the rates,
// so a month takes 4 kB. The tallies of different times merge exactly.

internal import Bytes
internal import Wire

/// What is known of one slot, or of a part of it.
struct SlotRates {
    let start: Int64
    /// Unit: bytes per second.
    let input: Float, output: Float
    let seconds: Double
    let isCoarse: Bool

    /// Only such a part counts as a five-minute rate, so a slot that two hosts or steps share counts once.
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
    private var speed: (time: Int64, megabits: Float) = (0, 0)

    /// The percentile discards the largest of so many rates.
    private static var ratesPerDiscarded: Int { 20 }

    init() {}

    /// The number of rates that are retained for an interval of this length.
    @inline(__always)
    private static func capacity(length: Int) -> Int { (length / Int(PortHour.slotLength) + 2) / ratesPerDiscarded + 1 }

    /// An estimate of the memory.
    static func byteCount(length: Int) -> Int { 300 + 2 * MemoryLayout<Float>.size * capacity(length: length) }

    @inline(__always)
    mutating func add(_ slot: SlotRates, of interval: Range<Int64>) {
        let isFirst = slot.start - interval.lowerBound < interval.count / 2
        inputBytes.add(Double(slot.input) * slot.seconds, isFirst: isFirst)
        outputBytes.add(Double(slot.output) * slot.seconds, isFirst: isFirst)
        seconds.add(slot.seconds, isFirst: isFirst)
        guard slot.isMostOfSlot else { return }
        let capacity = UsageTally.capacity(length: interval.count)
        inputRates.insert(slot.input, capacity: capacity)
        outputRates.insert(slot.output, capacity: capacity)
        rateCount += 1
        if slot.isCoarse { coarseCount += 1 }
    }

    mutating func note(speed megabits: Float, at time: Int64) {
        guard megabits.isNormal, megabits > 0, (time, megabits) > speed else { return }
        speed = (time, megabits)
    }

    mutating func merge(_ other: UsageTally, of interval: Range<Int64>) {
        let capacity = UsageTally.capacity(length: interval.count)
        inputBytes.merge(other.inputBytes)
        outputBytes.merge(other.outputBytes)
        seconds.merge(other.seconds)
        for rate in other.inputRates.heap { inputRates.insert(rate, capacity: capacity) }
        for rate in other.outputRates.heap { outputRates.insert(rate, capacity: capacity) }
        rateCount += other.rateCount
        coarseCount += other.coarseCount
        note(speed: other.speed.megabits, at: other.speed.time)
    }

    func figures(of interval: Range<Int64>) -> UsageFigures {
        guard seconds.total > 0 else { return UsageFigures() }
        return UsageFigures(
            input: direction(inputBytes, inputRates), output: direction(outputBytes, outputRates),
            coverage: min(1, seconds.total * 1e9 / Double(interval.count)))
    }

    private func direction(_ bytes: Halves, _ rates: LargestRates) -> UsageFigures.Direction {
        var figures = UsageFigures.Direction(
            bytes: bytes.total.rounded(), mean: (8 * bytes.total / seconds.total).rounded())
        if seconds.first.value > 0, seconds.second.value > 0 {
            let change = bytes.second.value / seconds.second.value - bytes.first.value / seconds.first.value
            figures.growth = (8 * change).rounded()
        }
        let discarded = rateCount / UsageTally.ratesPerDiscarded
        let sorted = rates.heap.count > 1 ? rates.heap.sorted(by: >) : rates.heap
        let largest = sorted.prefix(discarded + 1).lazy.map { (8 * Double($0)).rounded() }
        // More coarse slots could hide all the rates that decide the percentile.
        guard coarseCount <= discarded, let p95 = largest.last else { return figures }
        figures.p95 = p95
        figures.peak = largest.first
        if p95 == 0 { figures.utilization = 0 }
        if speed.megabits > 0 { figures.utilization = p95 / 1e4 / Double(speed.megabits) }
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
            heap.reserveCapacity(capacity)
            heap.append(rate)
            // An ascending array is a heap.
            if heap.count == capacity { heap.sort() }
        } else if rate > heap[0] {
            replaceSmallest(by: rate)
        }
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
        writer.write(speed.megabits.bitPattern)
        writer.write(speed.time)
    }

    init(from reader: inout WireReader) throws(WireError) {
        inputBytes = try reader.value()
        outputBytes = try reader.value()
        seconds = try reader.value()
        inputRates = try reader.value()
        outputRates = try reader.value()
        rateCount = try reader.quantity()
        coarseCount = try reader.quantity()
        note(speed: Float(bitPattern: try reader.value()), at: try reader.value())
    }
}
