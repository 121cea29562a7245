// Some of the cells that a host has counted, and the sum of the others.

internal import FlowLanguage
internal import Wire

enum CellChoice: Sendable {
    case all
    case largest(Int)
    case atLeast(Double)
    /// With the margins of their flows.
    case listed(CellIndex)
}

struct CellExcerpt: Sendable {
    private(set) var cells: FlowCells
    /// No omitted cell is larger.
    private(set) var cutoff = 0.0

    /// Further requests cost more than they save, unless they omit most cells.
    private static let reductionMin = 4

    var isComplete: Bool { cells.omitted == nil }

    init(of all: FlowCells, _ choice: CellChoice) {
        cells = all
        guard all.tallies.function == .rate, let isChosen = choice.predicate(for: all) else { return }
        let numbers = all.tallies.items.indices
        // A partial sum is a lower bound only without negative values.
        guard numbers.allSatisfy({ all.tallies.value($0) >= 0 }) else { return }
        let chosen = numbers.map(isChosen)
        guard chosen.count(where: \.self) * Self.reductionMin < numbers.count else { return }
        var omitted = Tallies(.rate, count: 1)
        for number in numbers where !chosen[number] && !all.isMargin(number) {
            omitted.merge(all.tallies, number, into: 0)
            cutoff = max(cutoff, all.tallies.value(number))
        }
        cells = all.keeping(numbers.filter { chosen[$0] })
        cells.omitted = omitted
    }
}

extension CellChoice {
    /// nil for all cells.
    fileprivate func predicate(for cells: FlowCells) -> ((Int) -> Bool)? {
        switch self {
        case .all: return nil
        case .largest(let count):
            let least = cells.value(atRank: count)
            return { cells.tallies.value($0) > least }
        case .atLeast(let least): return { cells.tallies.value($0) >= least }
        case .listed(let listed):
            return { number in
                let counted = cells.isMargin(number) ? CellOrigin() : cells.index.origin(number)
                return cells.index.withBytes(number) { listed.number(of: $0, counted) != nil }
            }
        }
    }
}

extension FlowCells {
    /// Whether the cell has the uncertain part of a flow, which is not ranked.
    fileprivate func isMargin(_ cell: Int) -> Bool { margins != nil && index.origin(cell).kind != .anywhere }

    /// The value of the largest flow for a rank of 1; 0 if there are too few flows.
    func value(atRank rank: Int) -> Double {
        let values = tallies.items.indices.filter { !isMargin($0) }.map(tallies.value)
        guard rank <= values.count else { return 0 }
        return rank > 0 ? values.sorted(by: >)[rank - 1] : .infinity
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

extension CellExcerpt: WireCodable {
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
        guard areRates, omitted.items.count == 1 else { throw reader.fault(.badValue) }
    }
}
