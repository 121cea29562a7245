// How far a total of the mode `dedup` may be from the truth, apart from its sampling error.

internal import FlowLanguage
internal import PacketCounting
internal import Wire

/// In the unit of the value, or in packets for a value with a function.
struct CountingMargins: Sendable, WireCodable {
    /// What was counted, the part of it that may be repeated, and what was not counted but may be new.
    private(set) var counted = FixedSum()
    private(set) var below = FixedSum()
    private(set) var above = FixedSum()
    private(set) var uncounted = FixedSum()

    init() {}

    /// Each pair has the sum of what was not counted first.
    mutating func add(all: InlineArray<2, FixedSum>) {
        uncounted.add(all[0])
        counted.add(all[1])
    }

    mutating func add(uncertain: InlineArray<2, FixedSum>) {
        above.add(uncertain[0])
        below.add(uncertain[1])
    }

    mutating func add(counted amount: Double, times weight: Int) {
        counted.add(min(max(amount, -FixedSum.termMax), FixedSum.termMax), times: weight)
    }

    mutating func add(missing amount: Double, times weight: Int) { above.add(amount, times: weight) }

    mutating func merge(_ other: CountingMargins) {
        counted.add(other.counted)
        below.add(other.below)
        above.add(other.above)
        uncounted.add(other.uncounted)
    }

    /// The same margins around another total.
    func around(_ total: FixedSum) -> CountingMargins {
        var margins = self
        margins.counted = total
        return margins
    }

    /// Differences below the resolution of the rules are in no margin. They need ports that repeat others.
    var resolution: Double { uncounted.value > 0 ? CountingRules.resolution : 0 }

    func range(around total: Double, resolution: Double = 0) -> ClosedRange<Double> {
        let low = total - abs(below.value)
        let high = total + abs(above.value)
        return low - resolution * abs(low)...high + resolution * abs(high)
    }

    func encode(into writer: inout WireWriter) {
        for sum in [counted, below, above, uncounted] { writer.write(sum) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        counted = try reader.value()
        below = try reader.value()
        above = try reader.value()
        uncounted = try reader.value()
    }
}

extension CountingMargins {
    /// - Parameter cell: has uncertain samples of a rate.
    fileprivate mutating func add(_ cell: Int, of cells: FlowCells) {
        let amount = abs(cells.tallies.value(cell))
        if cells.index.origin(cell).kind == .maybeRepeated { below.add(amount) } else { above.add(amount) }
    }
}

extension FlowCells {
    /// The margins of the flows with these cells, in their order.
    func margins(of listed: [Int]) -> [CountingMargins] {
        let positions = Dictionary(uniqueKeysWithValues: zip(listed, listed.indices))
        var margins = listed.map { _ in CountingMargins() }
        for cell in 0..<index.count where index.origin(cell).kind != .anywhere {
            if let position = index.numberOfKey(cell, of: index).flatMap({ positions[$0] }) {
                margins[position].add(cell, of: self)
            }
        }
        return margins
    }
}
