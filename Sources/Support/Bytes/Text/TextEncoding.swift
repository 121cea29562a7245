// Decodes text files and request bodies as programs write them: in UTF-8 or UTF-16, with or without a byte order mark,
// with any line ends.

/// Converts a text to UTF-8 without a byte order mark; nil for invalid UTF-16. The caller checks whether UTF-8 is
/// valid, because a comment in an old code page does no harm.
///
/// UTF-16 without a mark is recognised by the zero byte in its first character: the texts read here begin with an ASCII
/// character, and contain no NUL.
package func utf8Text(_ bytes: [UInt8]) -> [UInt8]? {
    if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes.dropFirst(3)) }
    guard bytes.count >= 2 else { return bytes }
    switch (bytes[0], bytes[1]) {
    case (0xFF, 0xFE): return utf8Text(utf16: bytes.dropFirst(2), high: 1)
    case (0xFE, 0xFF): return utf8Text(utf16: bytes.dropFirst(2), high: 0)
    case (1..., 0): return utf8Text(utf16: bytes[...], high: 1)
    case (0, 1...): return utf8Text(utf16: bytes[...], high: 0)
    default: return bytes
    }
}

/// - Parameter high: index of the more significant byte in each unit.
private func utf8Text(utf16 bytes: ArraySlice<UInt8>, high: Int) -> [UInt8]? {
    guard bytes.count.isMultiple(of: 2) else { return nil }
    let units = stride(from: bytes.startIndex, to: bytes.endIndex, by: 2).lazy.map {
        UInt16(bytes[$0 + high]) << 8 | UInt16(bytes[$0 + 1 - high])
    }
    return String(validating: units, as: UTF16.self).map { Array($0.utf8) }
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
