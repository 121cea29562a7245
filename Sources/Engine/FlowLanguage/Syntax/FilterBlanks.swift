// A filter may be written over several lines, as YAML's `>` and `|` do.

/// The filter with a space for each line end or tab that is neither quoted nor escaped, and without those at its end.
/// Positions do not change.
package func withUniformBlanks(filter: String) -> String {
    guard filter.utf8.contains(where: \.isLineEndOrTab) else { return filter }
    let written: [UInt8] = Array(filter.utf8)
    var bytes: [UInt8] = written
    var quote: UInt8?
    var isEscaped = false
    // A quotation mark within a value, as in O'Brien, opens nothing.
    var mayOpenQuote = true
    for (index, byte) in written.enumerated() {
        if isEscaped {
            isEscaped = false
        } else if byte == UInt8(ascii: "\\") {
            isEscaped = true
            mayOpenQuote = false
        } else if quote != nil {
            if byte == quote { quote = nil }
        } else if byte.isLineEndOrTab {
            bytes[index] = UInt8(ascii: " ")
        } else if byte != UInt8(ascii: " ") {
            if mayOpenQuote, "'\"".utf8.contains(byte) { quote = byte }
            mayOpenQuote = "=~,&|(".utf8.contains(byte)
        }
    }
    while let last = bytes.last, last != written[bytes.count - 1] { bytes.removeLast() }
    return String(decoding: bytes, as: UTF8.self)
}

extension UInt8 {
    var isLineEndOrTab: Bool { (0x09...0x0D).contains(self) }
}
