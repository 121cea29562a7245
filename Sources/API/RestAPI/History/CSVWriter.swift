// Writes CSV (RFC 4180).

internal import HTTPRouter
internal import NIOCore
internal import Transport

struct CSVWriter {
    private var text = ""
    private var isFirstCell = true

    /// Senders choose many of the texts, so those that a spreadsheet would run as a formula get a leading apostrophe.
    mutating func cell(_ value: String?) {
        var value = value ?? ""
        let first = value.utf8.first { $0 != UInt8(ascii: " ") }
        if let first, "=+-@\t\r\n".utf8.contains(first) { value = "'" + value }
        // Some spreadsheets split unquoted cells at semicolons and tabs.
        guard value.utf8.contains(where: "\",;\t\r\n".utf8.contains) else { return append(value) }
        append(
            "\"" + String(decoding: value.utf8.flatMap { $0 == UInt8(ascii: "\"") ? [$0, $0] : [$0] }, as: UTF8.self)
                + "\"")
    }

    mutating func cell(_ value: Double?) {
        append(value.map { number in Int64(exactly: number).map(String.init) ?? "\(number)" } ?? "")
    }

    mutating func endRow() {
        text += "\r\n"
        isFirstCell = true
    }

    private mutating func append(_ cell: String) {
        if !isFirstCell { text += "," }
        text += cell
        isFirstCell = false
    }

    var response: HTTPResponse {
        HTTPResponse(
            status: 200, headers: ["content-type": "text/csv; charset=utf-8", "cache-control": "no-cache, no-store"],
            body: .bytes(ByteBuffer(string: text)))
    }
}
