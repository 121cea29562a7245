// Text files and request bodies: UTF-8, with or without a byte order mark, and with any line ends.

package struct TextEncodingError: Error, CustomStringConvertible {
    /// Of the first invalid byte, after any byte order mark.
    package let offset: Int
    /// From 1.
    package let line: Int

    package var description: String { message(about: "the file") }

    package func message(about subject: String) -> String {
        "\(subject) is not UTF-8 text (line \(line)); save it as UTF-8"
    }
}

/// The text without its byte order mark. It must be valid UTF-8 without NUL, which only other encodings and binary
/// files contain.
package func utf8Text(_ bytes: [UInt8]) throws(TextEncodingError) -> [UInt8] {
    let text: [UInt8] = withoutByteOrderMark(bytes)
    var offset: Int = text.firstIndex(of: 0) ?? text.count
    // Unlike `String(validating:as:)`, this makes no copy of a large document.
    do { _ = try UTF8Span(validating: text.span) } catch { offset = min(offset, error.byteOffsets.lowerBound) }
    guard offset < text.count else { return text }
    throw TextEncodingError(offset: offset, line: lines(of: Array(text[...offset])).count { _ in true })
}

/// For the prefix of a text, which may end within a character, and for parsers that validate what they use.
package func withoutByteOrderMark(_ bytes: [UInt8]) -> [UInt8] {
    let mark: String.UTF8View = "\u{FEFF}".utf8
    return bytes.starts(with: mark) ? Array(bytes.dropFirst(mark.count)) : bytes
}

/// The lines of a text, which end with LF, CR LF or CR.
package func lines(of text: [UInt8]) -> some Sequence<ArraySlice<UInt8>> {
    sequence(state: 0) { start -> ArraySlice<UInt8>? in
        guard start < text.count else { return nil }
        let end = text[start...].firstIndex { $0 == 0x0A || $0 == 0x0D } ?? text.count
        defer { start = text[end...].starts(with: [0x0D, 0x0A]) ? end + 2 : end + 1 }
        return text[start..<end]
    }
}

/// The text without the quotation marks around it, which people write in files that need none. If the same mark is also
/// inside, the text stays as it is.
package func unquoted(_ text: String) -> String {
    guard let mark = text.utf8.first, mark == UInt8(ascii: "\"") || mark == UInt8(ascii: "'"), text.utf8.count >= 2,
        text.utf8.last == mark
    else { return text }
    let inner = text.utf8.dropFirst().dropLast()
    return inner.contains(mark) ? text : String(Substring(inner))
}
