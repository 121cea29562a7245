// Has a history source read the samples for the passes of an analysis.

internal import History
internal import Wire

/// The samples that one node or archive contributes to an analysis.
struct PassScope: Sendable {
    let source: RDMAScan.Source
    let archive: UInt64?
    /// The same for all requests of an analysis.
    let analysis: UInt64
    /// The samples get one part in so many of the history source's memory for RDMA.
    let budgetDivisor: Int
    let bins: TimeBins
    let selection: Selection
}

extension PassScope: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(source)
        writer.write(archive)
        writer.write(analysis)
        writer.write(budgetDivisor)
        writer.write(bins)
        writer.write(selection)
    }

    init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            source: reader.value(), archive: reader.value(), analysis: reader.value(),
            budgetDivisor: reader.integer(in: 1...Int.max), bins: reader.value(), selection: reader.value())
    }
}

struct LoadWindowRequest: HistoryRequest {
    let scope: PassScope

    static let number: UInt8 = 29

    /// false if it must be repeated. A long read thus lets other scans take their turns.
    func respond(_ context: ScanContext) throws -> Bool { try context.rdmaWindows.load(scope, context) }
}

extension LoadWindowRequest {
    func encode(into writer: inout WireWriter) { writer.write(scope) }
    init(from reader: inout WireReader) throws(WireError) { scope = try reader.value() }
}
