import Queries
import Wire

/// A part of an answer, equal only to one with the same bits: a text, whose numbers have full precision, or a row. Rows
/// are not turned into text unless a test fails, since reflection would take longer than the queries.
struct AnswerLine: Equatable, ExpressibleByStringInterpolation, CustomStringConvertible {
    private let text: String
    private var row: Row?
    /// Unlike the row, they tell 0 from −0.
    private var bytes: [UInt8] = []

    init(stringLiteral text: String) { self.text = text }

    init(_ label: String, _ row: Row) {
        text = label
        self.row = row
        bytes = row.wireBytes
    }

    var description: String { row.map { "\(text): \($0)" } ?? text }
}
