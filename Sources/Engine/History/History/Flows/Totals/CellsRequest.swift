// The first scan of a flow query, of which only the chosen cells are returned.

internal import FlowLanguage
internal import Wire

/// Names a scan, so that several requests can use it.
struct ScanHandle: Sendable {
    var id = UInt64.random(in: .min ... .max)
    /// Further scans that are counted in the same pass. Their results are retained under the IDs that follow.
    var sharedScans: [FlowScan] = []

    static let sharedScansMax = 8

    func following(by distance: Int) -> ScanHandle { ScanHandle(id: id &+ UInt64(distance)) }
}

struct CellsRequest: HistoryRequest {
    let selection: Selection
    let scan: FlowScan
    let handle: ScanHandle
    let choice: CellChoice
    /// No other source has samples, so the largest cells are those of the result.
    var isOnlySource = false

    static let number: UInt8 = 110

    func respond(_ context: ScanContext) throws -> Scanned<ChosenCells> {
        let retained = context.ownStore.retainedTotals
        let key = RetainedTotals.Key(handle.id, selection)
        let totals = try retained.take(key) ?? count(context)
        let chosen = ChosenCells(of: totals.cells, choice, isOnlySource: isOnlySource)
        let isLast = if case .listed = choice { true } else { isFinished(by: chosen) }
        if !isLast, !context.isCancelled() { retained.retain(totals, as: key, context) }
        return Scanned(report: totals.report, result: chosen)
    }

    /// Whether no further request to the source is needed.
    func isFinished(by response: ChosenCells) -> Bool { isOnlySource || response.cells.omitted == nil }

    private func count(_ context: ScanContext) throws -> ScanTotals {
        let all = try FlowScan.totals(of: [scan] + handle.sharedScans, selection, context)
        // A cancelled scan is incomplete, and a truncated shared scan has more room in a scan of its own.
        for index in all.indices.dropFirst() where !context.isCancelled() && !all[index].cells.summary.isTruncated {
            let key = RetainedTotals.Key(handle.following(by: index).id, selection)
            context.ownStore.retainedTotals.retain(all[index], as: key, context)
        }
        return all[0]
    }
}

extension CellsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(scan)
        writer.write(selection)
        writer.write(word: handle.id)
        writer.write(handle.sharedScans)
        writer.write(choice)
        writer.write(isOnlySource)
    }

    init(from reader: inout WireReader) throws(WireError) {
        scan = try reader.value()
        selection = try reader.value()
        handle = ScanHandle(id: try reader.word(), sharedScans: try reader.value())
        choice = try reader.value()
        isOnlySource = try reader.value()
        guard handle.sharedScans.count <= ScanHandle.sharedScansMax else { throw reader.fault(.badValue) }
    }
}
