// Writes the result of a query as CSV, or as a JSON array of flat objects.

internal import APISupport
internal import FlowLanguage
internal import History
internal import HTTPRouter
internal import NIOCore
internal import Transport

struct TableWriter {
    private let format: TableFormat
    private let prefixes: [[UInt8]]
    private var body: ByteBuffer
    private var cellCount = 0

    /// Rows repeat their keys and the names of their columns, so they can be far larger than the result.
    private static let bytesMax = 128 << 20

    init(_ format: TableFormat, columns: [String]) {
        self.format = format
        prefixes = format.prefixes(of: columns)
        body = format == .json ? ByteBuffer(string: "[") : ByteBuffer(bytes: format.header(of: columns))
    }

    /// Grafana needs rows in order of time, and the default layout has them by series.
    static func forEachRow(series: Int, steps: Int, isByTime: Bool, _ body: (_ series: Int, _ step: Int) -> Void) {
        for row in 0..<series * steps {
            if isByTime { body(row % series, row / series) } else { body(row / steps, row % steps) }
        }
    }

    mutating func cell(_ text: String?) { append(text.map(format.cell(_:))) }
    mutating func cell(_ number: Double?) { append(number.map(format.cell)) }
    mutating func cell(_ flag: Bool) { append(Array("\(flag)".utf8)) }
    mutating func cell(name: String?) { append(name.map(format.cell(name:))) }
    mutating func cell(key: PackedKey.Component?, isText: Bool) {
        append(key.map { format.cell(key: $0, isText: isText) })
    }

    /// A row ends with its last column.
    private mutating func append(_ cell: [UInt8]?) {
        guard body.readableBytes <= Self.bytesMax else { return }
        let column = cellCount % prefixes.count
        if format == .json, column == 0, cellCount > 0 { body.writeString(",") }
        body.writeBytes(prefixes[column])
        body.writeBytes(cell ?? format.emptyCell)
        if column == prefixes.count - 1 { body.writeBytes(format.rowEnd) }
        cellCount += 1
    }

    consuming func response() throws -> HTTPResponse {
        guard body.readableBytes <= Self.bytesMax else {
            throw HTTPProblem.badRequest("the table exceeds \(Self.bytesMax >> 20) MiB; lower n or use a longer step")
        }
        if format == .json { body.writeString("]\n") }
        let type = format == .csv ? "text/csv; charset=utf-8" : "application/json"
        return HTTPResponse(
            status: 200, headers: ["content-type": type, "cache-control": "no-cache, no-store"], body: .bytes(body))
    }
}

extension Route.Parameter {
    static let layout = Route.Parameter(
        "layout", "`rows` gives one flat row per time and series, in JSON as an array (default: `series`).",
        example: "series")
}

extension RouteRequest {
    var wantsRows: Bool {
        get throws {
            switch text(Route.Parameter.layout.name) {
            case "rows": true
            case "series", nil: false
            case let other?: throw HTTPProblem.invalidParameter("layout", "layout=\(other): expected rows or series")
            }
        }
    }
}
