// One page of an export. Its report says that it is truncated if the selection has too many rows.

internal import FlowLanguage
internal import Wire

struct SampleRowsRequest: HistoryRequest {
    struct Layout: Sendable {
        let scan: FlowScan
        let format: TableFormat
        let columns: [String]
    }

    struct Text: Sendable {
        let bytes: [UInt8]
    }

    let selection: Selection
    let layout: Layout

    static let number: UInt8 = 79

    func respond(_ context: ScanContext) throws -> Scanned<Text> {
        let compiled = try layout.scan.compiled(for: context)
        let rows = SampleRowWriter(layout.format, columns: layout.columns, keysAreText: compiled.keysAreText)
        let counter = FlowCounter(
            layout.scan, compiled, selection, countMax: context.cellCountMax, series: nil, rows: rows)
        var report = [CountedFlow(scan: layout.scan, compiled: compiled, counter: counter)].count(selection, context)
        report.isTruncated = rows.isFull || context.isCancelled()
        return Scanned(report: report, result: Text(bytes: report.isTruncated ? [] : rows.bytes))
    }
}

// MARK: Messages

extension SampleRowsRequest {
    /// The time, the agent, the bytes and the frames.
    private static let fixedColumnCount = 4

    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(layout.scan)
        writer.write(layout.format)
        writer.write(layout.columns)
    }

    init(from reader: inout WireReader) throws(WireError) {
        selection = try reader.value()
        layout = Layout(scan: try reader.value(), format: try reader.value(), columns: try reader.value())
        guard layout.columns.count == layout.scan.definition.keys.count + Self.fixedColumnCount else {
            throw reader.fault(.badValue)
        }
    }
}

extension SampleRowsRequest.Text: WireCodable {
    func encode(into writer: inout WireWriter) { writer.write(bytes: bytes) }
    init(from reader: inout WireReader) throws(WireError) { bytes = try reader.byteArray() }
}
