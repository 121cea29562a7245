// The name of a downloaded usage report, which says whose usage it is and of which days.

internal import Bytes
internal import Labels
internal import Timestamps

struct UsageFileName {
    private let text: String

    /// File systems allow 255 bytes, and a character can take four.
    private static let ownerLengthMax = 40

    /// - Parameters:
    ///   - rows: what a row is, such as `ports` or the name of a label.
    ///   - selector: the label parameters of the request, whose values are untrusted.
    init(rows: String, selector: [(name: String, value: String)], interval: Range<Int64>, type: TableType) {
        let values = selector.filter { LabelSelector.labelName(in: $0.name) != "kind" }.map(\.value)
        let scalars = Array(values.joined(separator: " ").unicodeScalars.prefix(Self.ownerLengthMax))
        let words = scalars.split { !$0.properties.isAlphabetic && $0.properties.numericType == nil }
        let owner: [String] = words.map { String(String.UnicodeScalarView($0)) }
        let days: [String] = [interval.lowerBound, interval.upperBound - 1].map { time in
            String(Timestamp.text(time).prefix { $0 != "T" })
        }
        let parts: [String] = ["usage", rows] + owner + [days[0], "to", days[1]]
        text = parts.joined(separator: "-") + "." + type.rawValue
    }

    /// The value of the header (RFC 6266). Its plain `filename` allows only ASCII.
    var contentDisposition: String {
        let ascii: String = text.unicodeScalars.map { $0.isASCII ? String($0) : "_" }.joined()
        let header = "attachment; filename=\"\(ascii)\""
        guard ascii != text else { return header }
        return header + "; filename*=UTF-8''" + PercentCoding.encode(text)
    }
}
