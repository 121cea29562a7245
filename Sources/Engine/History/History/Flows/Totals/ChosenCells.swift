// Some of the cells that a source has counted, and the sum of the others.

internal import Bytes
internal import FlowLanguage
internal import Vectors
internal import Wire

/// The margins of `dedup` come with their flows.
enum CellChoice: Sendable {
    case all
    case largest(Int)
    case atLeast(Double)
    case listed(CellIndex)
}

struct ChosenCells: Sendable {
    private(set) var cells: FlowCells
    /// No omitted cell is larger.
    private(set) var cutoff = 0.0

    /// Further requests cost more than they save, unless they omit most cells.
    private static let reductionMin = 4

    init(of table: CellTable, _ choice: CellChoice, isOnlySource: Bool = false) {
        cells = table.summary
        let hasOmitted = table.tallies.function == .rate && choose(choice, from: table, isOnlySource: isOnlySource)
        if !hasOmitted { cells = table.exported(table.nonemptyCells) }
    }

    /// - Returns: false if all cells have to be sent.
    private mutating func choose(_ choice: CellChoice, from table: CellTable, isOnlySource: Bool) -> Bool {
        if case .all = choice { return false }
        let flows = table.flowCells
        let values = table.tallies.values(of: flows)
        // A partial sum is a lower bound only without negative values.
        guard isOnlySource || values.allSatisfy({ $0 >= 0 }) else { return false }
        let isChosen = choice.marks(flows, values, of: table, withTies: isOnlySource)
        let chosen = flows.gathered(Vector(indicesBelow: flows.count) { isChosen[$0] })
        let omitsAnyShare = isOnlySource || table.count > table.summary.countMax
        guard chosen.count * (omitsAnyShare ? 1 : Self.reductionMin) < flows.count else { return false }
        let omitted = Vector(indicesBelow: flows.count) { !isChosen[$0] }
        cutoff = omitted.reduce(0) { max($0, values[code: $1]) }
        cells = table.exported(chosen + choice.margins(of: chosen, in: table))
        cells.omitted = table.tallies.sum(flows.gathered(omitted))
        return true
    }
}

extension CellChoice {
    /// Whether each of some cells is chosen.
    /// - Parameter withTies: whether the largest cells include all that equal the last one, instead of none.
    fileprivate func marks(_ cells: Vector, _ values: [Double], of table: CellTable, withTies: Bool) -> [Bool] {
        switch self {
        case .all: return cells.map { _ in true }
        case .atLeast(let least): return Array(count: values.count) { values[$0] >= least }
        case .largest(let count):
            let last = values.value(atRank: count) ?? -.infinity
            return Self.atLeast(withTies ? last : last.nextUp).marks(cells, values, of: table, withTies: withTies)
        case .listed(let listed):
            var isListed = [Bool](repeating: false, count: table.count)
            for cell in table.cells(listed, inserts: false) where cell != TupleNumbering.absent {
                isListed[Int(cell)] = true
            }
            return isListed.gathered(cells)
        }
    }

    /// A listed flow may have a margin on a source that has counted none of its samples.
    fileprivate func margins(of chosen: Vector, in table: CellTable) -> Vector {
        guard table.summary.margins != nil else { return [] }
        let keys = if case .listed(let listed) = self { table.keys(of: listed) } else { table.keys(of: chosen) }
        let found = [CellOrigin.Kind.maybeRepeated, .maybeNew].flatMap { kind in
            let group = table.group(CellOrigin(kind: kind))
            return table.cells(keys, OriginColumns(repeating: group, count: keys.hitCount), inserts: false)
        }
        return Set(found).subtracting([TupleNumbering.absent]).ordered()
    }
}

extension CellTable {
    /// The cells with samples, without the margins.
    fileprivate var flowCells: Vector {
        let all = nonemptyCells
        guard summary.margins != nil else { return all }
        return all.gathered(groupOfCell.gathered(all).indices(equalTo: OriginCode.anywhere.group))
    }
}

extension FlowCells {
    /// The value of the largest flow for a rank of 1; 0 if there are too few flows.
    func value(atRank rank: Int) -> Double {
        let flows = tallies.indices.filter { margins == nil || index.origin($0).kind == .anywhere }
        return flows.map(tallies.value).value(atRank: rank) ?? 0
    }
}

extension [Double] {
    /// The largest element for a rank of 1; nil if there are too few. Complexity: O(count × log rank).
    func value(atRank rank: Int) -> Double? {
        guard rank > 0 else { return .infinity }
        guard rank <= count else { return nil }
        return smallest(rank, by: >).last
    }
}

extension Sequence {
    /// The first elements of the sorted sequence. Complexity: O(n × log count).
    @inlinable @inline(__always)
    package func smallest(_ count: Int, by precedes: (Element, Element) -> Bool) -> [Element] {
        guard count > 0 else { return [] }
        var best: [Element] = []
        var hasDiscarded = false
        for element in self where !hasDiscarded || precedes(element, best[count - 1]) {
            best.append(element)
            guard best.count == 2 * count else { continue }
            best.sort(by: precedes)
            best.removeLast(count)
            hasDiscarded = true
        }
        return Array(best.sorted(by: precedes).prefix(count))
    }
}

// MARK: Messages

extension CellChoice: WireCodable {
    func encode(into writer: inout WireWriter) {
        switch self {
        case .all: writer.write(byte: 0)
        case .largest(let count):
            writer.write(byte: 1)
            writer.write(count)
        case .atLeast(let value):
            writer.write(byte: 2)
            writer.write(number: value)
        case .listed(let cells):
            writer.write(byte: 3)
            writer.write(cells)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = .all
        case 1: self = .largest(try reader.value())
        case 2: self = .atLeast(try reader.finiteNumber())
        case 3: self = .listed(try reader.value())
        default: throw reader.fault(.badValue)
        }
    }
}

extension ChosenCells: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(cells)
        writer.write(cells.omitted)
        writer.write(number: cutoff)
    }

    init(from reader: inout WireReader) throws(WireError) {
        cells = try reader.value()
        cells.omitted = try reader.value()
        cutoff = try reader.finiteNumber()
        guard let omitted = cells.omitted else { return }
        let areRates = omitted.function == .rate && cells.tallies.function == .rate
        guard areRates, omitted.count == 1 else { throw reader.fault(.badValue) }
    }
}
