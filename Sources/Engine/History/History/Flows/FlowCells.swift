// The totals of all cells of a flow query, in bounded memory. When there are too many, the smaller half is dropped:
// large flows remain, but their totals may lack samples, so the coordinator has them counted again.

internal import Bytes
internal import FlowLanguage
internal import Vectors
internal import Wire

struct FlowCells: Sendable {
    private(set) var index = CellIndex()
    private(set) var tallies: Tallies
    var isTruncated = false
    /// The counting margins of all flows, including dropped ones; nil unless the scan had counting rules.
    var margins: CountingMargins?
    /// One tally of the flows that history sources have not sent; nil if they have sent all. See ``ChosenCells``.
    var omitted: Tallies?
    /// The number of samples in the cells that cannot represent their key; see ``FlowScan/keptCell``.
    var discardedSamples = 0
    let countMax: Int

    /// About 50 MB.
    static let countMax = 1 << 18
    static let bytesPerCell = 200
    static let keyBytesPerCell = 64

    init(_ function: ValueFunction, countMax: Int = FlowCells.countMax) {
        (tallies, self.countMax) = (Tallies(function), countMax)
    }

    mutating func reserve(_ count: Int) {
        index.reserve(count)
        tallies.reserve(count)
    }

    @inline(__always)
    mutating func insert(_ key: RawSpan, _ origin: CellOrigin) -> Int {
        if isFull { shrink() }
        let number = index.insert(key, origin)
        if number == tallies.count { tallies.append() }
        return number
    }

    mutating func add(_ row: Tally, to number: Int) { tallies.add(row, to: number) }

    mutating func merge(_ other: Tallies, _ index: Int, into number: Int) { tallies.merge(other, index, into: number) }

    mutating func merge(_ other: FlowCells) {
        isTruncated = isTruncated || other.isTruncated
        discardedSamples &+= other.discardedSamples
        if var sum = other.margins {
            if let margins { sum.merge(margins) }
            margins = sum
        }
        if var sum = other.omitted {
            if let omitted { sum.merge(omitted, 0, into: 0) }
            omitted = sum
        }
        guard index.count > 0 else {
            index = other.index
            tallies = other.tallies
            return
        }
        for number in 0..<other.index.count {
            if isFull { shrink() }
            add(number, of: other)
        }
    }

    /// Adds those of the other cells that have the key of a listed one.
    mutating func merge(_ other: FlowCells, keysOf listed: [Int]) {
        var keys = CellIndex()
        for cell in listed { _ = keys.insertKey(cell, of: other.index) }
        for number in 0..<other.index.count where keys.numberOfKey(number, of: other.index) != nil {
            if isFull { shrink() }
            add(number, of: other)
        }
    }

    func keeping(_ numbers: [Int]) -> FlowCells {
        var kept = self
        kept.index = CellIndex()
        kept.tallies = Tallies(tallies.function)
        for number in numbers { kept.add(number, of: self) }
        return kept
    }

    private mutating func add(_ number: Int, of other: FlowCells) {
        let own = index.insert(number, of: other.index)
        if own == tallies.count { tallies.append() }
        tallies.merge(other.tallies, number, into: own)
    }

    var samples: Int { tallies.sampleCount &+ (omitted?.sampleCount ?? 0) &+ discardedSamples }
    var isFull: Bool {
        index.count >= countMax || index.keyBytes + tallies.sketchBytes >= Self.keyBytesPerCell * countMax
    }

    @inline(never)
    private mutating func shrink() {
        self = keeping(tallies.largerHalf.map(Int.init))
        isTruncated = true
    }
}

extension FlowCells: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(index)
        writer.write(tallies)
        writer.write(isTruncated)
        writer.write(margins)
        writer.write(discardedSamples)
    }

    init(from reader: inout WireReader) throws(WireError) {
        index = try reader.value()
        tallies = try reader.value()
        isTruncated = try reader.value()
        margins = try reader.value(CountingMargins?.self)
        discardedSamples = try reader.value()
        countMax = FlowCells.countMax
        guard index.count == tallies.count else { throw reader.fault(.badValue) }
    }
}
