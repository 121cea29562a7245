// The first scan of a flow query, of which only the chosen cells are returned.

internal import FlowLanguage
internal import Wire

/// Names a scan, so that several requests can use it.
struct ScanTicket: Sendable {
    var id = UInt64.random(in: .min ... .max)
    /// They are counted in the same pass, for the tickets that follow.
    var companions: [FlowScan] = []

    static let companionsMax = 8

    func following(by distance: Int) -> ScanTicket { ScanTicket(id: id &+ UInt64(distance)) }
}

struct CellsRequest: HistoryRequest {
    let selection: Selection
    let scan: FlowScan
    let ticket: ScanTicket
    let choice: CellChoice
    /// No other host has samples, so the largest cells are those of the result.
    var isOnlyHost = false

    static let number: UInt8 = 110
    static let protocolVersion = 6
    var contentVersion: Int { scan.definition.protocolVersion }

    func respond(_ context: ScanContext) throws -> Scanned<CellExcerpt> {
        let retained = context.ownStore.retainedTotals
        let key = RetainedTotals.Key(ticket.id, selection)
        let totals = try retained.take(key) ?? count(context)
        let excerpt = CellExcerpt(of: totals.cells, choice, isOnlyHost: isOnlyHost)
        let isLast = if case .listed = choice { true } else { excerpt.isComplete }
        if !isLast, !context.isCancelled() { retained.retain(totals, as: key, context) }
        return Scanned(report: totals.report, result: excerpt)
    }

    private func count(_ context: ScanContext) throws -> ScanTotals {
        let all = try FlowScan.totals(of: [scan] + ticket.companions, selection, context)
        // A cancelled scan is incomplete, and a truncated companion has more room in a scan of its own.
        for index in all.indices.dropFirst() where !context.isCancelled() && !all[index].cells.summary.isTruncated {
            let key = RetainedTotals.Key(ticket.following(by: index).id, selection)
            context.ownStore.retainedTotals.retain(all[index], as: key, context)
        }
        return all[0]
    }
}

extension CellsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(scan)
        writer.write(scan.partition)
        writer.write(selection)
        writer.write(word: ticket.id)
        writer.write(ticket.companions)
        writer.write(choice)
        writer.write(flag: isOnlyHost, tag: .isOnlyHost)
    }

    init(from reader: inout WireReader) throws(WireError) {
        var scan: FlowScan = try reader.value()
        scan.partition = try reader.value()
        self.scan = scan
        selection = try reader.value()
        ticket = ScanTicket(id: try reader.word(), companions: try reader.value())
        choice = try reader.value()
        isOnlyHost = try reader.flag(tag: .isOnlyHost)
        guard ticket.companions.count <= ScanTicket.companionsMax else { throw reader.fault(.badValue) }
    }
}
