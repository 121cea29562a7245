// Collects the cells of a flow query from all sources. The largest sums need only a few of them: up to three requests
// give the same ranking and the same rest as all cells would (Cao and Wang, "Efficient top-K query calculation in
// distributed networks", 2004).

internal import FlowLanguage

struct CellCollection {
    private(set) var cells: FlowCells
    private(set) var report = ScanReport()
    private let scan: FlowScan
    private var handle: ScanHandle
    private let isOnlySource: Bool
    /// The sources that have omitted cells, and what the others have sent.
    private var pending: [ScanPlan.Part]
    private var complete: FlowCells
    /// The most that any cell lacks, including those that no source has sent.
    private var missingMax = 0.0

    /// Most queries have fewer cells, and need only one request.
    private static let firstCountMin = 1_024

    /// - Parameter count: the number of largest sums that are needed; nil for all cells.
    init(
        _ scan: FlowScan, _ function: ValueFunction, largest count: Int?, handle: ScanHandle = ScanHandle(),
        from parts: [ScanPlan.Part]
    ) async throws {
        self.scan = scan
        self.handle = handle
        pending = parts
        isOnlySource = parts.count == 1
        cells = FlowCells(function)
        complete = cells
        guard let count, function == .rate else {
            try await request(.all)
            return
        }
        try await request(.largest(isOnlySource ? count : max(2 * count, Self.firstCountMin)))
        if !pending.isEmpty, missingMax >= cells.value(atRank: count) {
            try await request(.atLeast(cells.value(atRank: count) / Double(pending.count)))
        }
        if !pending.isEmpty { try await request(.listed(candidates(forLargest: count))) }
    }

    private func candidates(forLargest count: Int) -> CellIndex {
        let least = cells.value(atRank: count) - missingMax
        var listed = CellIndex()
        for cell in cells.tallies.indices where cells.tallies.value(cell) >= least {
            _ = listed.insert(cell, of: cells.index)
        }
        return listed
    }

    private mutating func request(_ choice: CellChoice) async throws {
        let parts = pending
        var partial = FlowCells(cells.tallies.function)
        cells = partial
        pending = []
        missingMax = 0
        var best = parts.count > 1 && cells.tallies.function == .rate ? scan.keptCell.map(BestCells.init) : nil
        try await withThrowingTaskGroup(of: (ScanPlan.Part, CellsRequest, Scanned<ChosenCells>).self) { group in
            for part in parts {
                let request = CellsRequest(
                    selection: part.selection, scan: scan, handle: handle, choice: choice, isOnlySource: isOnlySource)
                group.addTask { (part, request, try await part.source.respond(to: request)) }
            }
            for try await (part, request, response) in group {
                let chosen = response.result
                let own = chosen.cells
                guard own.tallies.function == cells.tallies.function else { throw HistoryError.invalidResponse }
                report.merge(response.report)
                if request.isFinished(by: chosen) {
                    complete.merge(best?.take(from: own, part.selection) ?? own)
                } else {
                    partial.merge(own)
                    pending.append(part)
                    missingMax += chosen.cutoff
                }
            }
        }
        handle.sharedScans = []
        if let best { complete.merge(best.cells) }
        cells = complete
        cells.merge(partial)
    }
}
