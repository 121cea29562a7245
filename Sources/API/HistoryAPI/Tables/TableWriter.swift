// Writes the result of a query as CSV, as a workbook, or as a JSON array of flat objects.

internal import APISupport
internal import FlowLanguage
internal import History
internal import HTTPRouter
internal import NIOCore
internal import Transport

/// The raw value is the last segment of a route's path.
enum TableType: String {
    case csv, xlsx, json

    static let files: [TableType] = [.csv, .xlsx]

    var title: String { rawValue.uppercased() }

    /// - Parameter header: an example of the first row.
    func answer(header: String) -> Route.Answer { self == .xlsx ? .file : .text(example: header) }

    fileprivate var mediaType: String {
        switch self {
        case .csv: "text/csv; charset=utf-8"
        case .xlsx: Workbook.mediaType
        case .json: "application/json"
        }
    }
}

struct TableWriter {
    private let type: TableType
    /// nil for a workbook.
    private let format: TableFormat?
    private let prefixes: [[UInt8]]
    private let columnCount: Int
    private var body = ByteBuffer()
    private var cellCount = 0

    /// Rows repeat their keys and the names of their columns, so they can be far larger than the result.
    private static let bytesMax = 128 << 20

    init(_ type: TableType, columns: [String]) {
        self.type = type
        format = type == .xlsx ? nil : type == .csv ? .csv : .json
        prefixes = format?.prefixes(of: columns) ?? []
        columnCount = columns.count
        switch type {
        case .csv: body.writeBytes(TableFormat.csv.header(of: columns))
        case .xlsx: for column in columns { cell(column) }
        case .json: body.writeString("[")
        }
    }

    /// Grafana needs rows in order of time, and the default layout has them by series.
    static func forEachRow(series: Int, steps: Int, isByTime: Bool, _ body: (_ series: Int, _ step: Int) -> Void) {
        for row in 0..<series * steps {
            if isByTime { body(row % series, row / series) } else { body(row / steps, row % steps) }
        }
    }

    mutating func cell(_ text: String?) { append(text.map { format?.cell($0) ?? Array(Workbook.cell($0).utf8) }) }
    mutating func cell(_ number: Double?) { append(number.map { format?.cell($0) ?? Array(Workbook.cell($0).utf8) }) }
    mutating func cell(_ flag: Bool) { append(Array((type == .xlsx ? Workbook.cell(flag) : "\(flag)").utf8)) }
    mutating func cell(name: String?) { append(name.map { format?.cell(name: $0) ?? Array(Workbook.cell($0).utf8) }) }

    mutating func cell(key: PackedKey.Component?, isText: Bool) {
        if let format { return append(key.map { format.cell(key: $0, isText: isText) }) }
        switch key {
        case .number(let number) where !isText && String(number).count <= Workbook.digitsMax: cell(Double(number))
        case .text(FlowKeys.absent): append(nil)
        default: cell(key?.description)
        }
    }

    /// A row ends with its last column.
    private mutating func append(_ cell: [UInt8]?) {
        guard body.readableBytes <= Self.bytesMax else { return }
        let (row, column) = cellCount.quotientAndRemainder(dividingBy: columnCount)
        cellCount += 1
        guard let format else {
            if column == 0 { body.writeString(Workbook.rowStart(row)) }
            body.writeString(Workbook.cellStart(column: column, row: row))
            body.writeBytes(cell ?? Array(Workbook.emptyCell.utf8))
            if column == columnCount - 1 { body.writeString(Workbook.rowEnd) }
            return
        }
        if format == .json, column == 0, row > 0 { body.writeString(",") }
        body.writeBytes(prefixes[column])
        body.writeBytes(cell ?? format.emptyCell)
        if column == columnCount - 1 { body.writeBytes(format.rowEnd) }
    }

    /// - Parameter name: of a downloaded workbook, without its extension.
    consuming func response(to request: RouteRequest, name: String) throws -> HTTPResponse {
        guard body.readableBytes <= Self.bytesMax else {
            throw HTTPProblem.badRequest("the table exceeds \(Self.bytesMax >> 20) MiB; lower n or use a longer step")
        }
        var headers: HTTPHeaderFields = ["content-type": type.mediaType, "cache-control": "no-cache, no-store"]
        switch type {
        case .csv:
            guard try request.isSet(Route.Parameter.bom.name) else { break }
            var marked = ByteBuffer(string: "\u{FEFF}")
            marked.writeImmutableBuffer(body)
            body = marked
        case .xlsx:
            body = Workbook.file(rows: body)
            headers["content-disposition"] = "attachment; filename=\"\(name).xlsx\""
        case .json: body.writeString("]\n")
        }
        return HTTPResponse(status: 200, headers: headers, body: .bytes(body))
    }
}

extension Route.Parameter {
    static let layout = Route.Parameter(
        "layout", "`rows` gives one flat row per time and series, in JSON as an array (default: `series`).",
        example: "series")
    static let bom = Route.Parameter(
        "bom", "true begins CSV with a byte order mark, without which Excel does not recognize UTF-8.", example: "false"
    )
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
