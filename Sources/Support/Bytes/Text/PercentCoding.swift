// Percent-encoding of URLs (RFC 3986, section 2.1) and forms (WHATWG URL, application/x-www-form-urlencoded).

package enum PercentCoding {
    /// With letters and digits, these are the unreserved characters of RFC 3986, section 2.3.
    package static let unreservedPunctuation: String = "-._~"

    /// Encodes everything except ASCII letters, digits and `punctuation`, with upper-case digits.
    package static func encode(
        _ text: some StringProtocol, except punctuation: String = unreservedPunctuation
    ) -> String {
        text.utf8.map { byte in
            isLiteral(byte, punctuation) ? String(Unicode.Scalar(byte)) : "%" + [byte].hexadecimal.uppercased()
        }.joined()
    }

    /// Replaces invalid UTF-8 with U+FFFD.
    /// - Returns: nil if a `%` is not followed by two hexadecimal digits.
    package static func decode(_ text: some StringProtocol, plusIsSpace: Bool = false) -> String? {
        let encoded: [UInt8] = text.utf8.map { plusIsSpace && $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }
        let (bytes, isWellFormed) = unescape(encoded)
        return isWellFormed ? String(decoding: bytes, as: UTF8.self) : nil
    }

    /// Like `decode`, but also nil for invalid UTF-8.
    package static func decodeExactly(_ text: some StringProtocol) -> String? {
        let (bytes, isWellFormed) = unescape(Array(text.utf8))
        return isWellFormed ? String(validating: bytes, as: UTF8.self) : nil
    }

    /// Leaves a `%` that begins no escape as it is.
    package static func decodeLeniently(_ text: [UInt8]) -> [UInt8] { unescape(text).bytes }

    /// Decodes only the unreserved characters (RFC 3986, section 6.2.2.2).
    ///
    /// Text with a malformed escape is returned unchanged. Decoding around such an escape would create a new one
    /// (`%%36%32` becomes `%62`), which would later be decoded a second time.
    package static func normalize(_ text: Substring) -> String {
        let (bytes, isWellFormed) = unescape(Array(text.utf8)) { isLiteral($0, unreservedPunctuation) }
        return isWellFormed ? String(decoding: bytes, as: UTF8.self) : String(text)
    }

    private static func unescape(
        _ text: [UInt8], where isWanted: (UInt8) -> Bool = { _ in true }
    ) -> (bytes: [UInt8], isWellFormed: Bool) {
        var result: (bytes: [UInt8], isWellFormed: Bool) = ([], true)
        var rest: ArraySlice<UInt8> = text[...]
        while let byte = rest.popFirst() {
            result.bytes.append(byte)
            guard byte == UInt8(ascii: "%") else { continue }
            guard let escaped = UInt8(hexadecimalPrefixOf: rest) else {
                result.isWellFormed = false
                continue
            }
            guard isWanted(escaped) else { continue }
            result.bytes[result.bytes.count - 1] = escaped
            rest = rest.dropFirst(2)
        }
        return result
    }

    private static func isLiteral(_ byte: UInt8, _ punctuation: String) -> Bool {
        let character: Character = Character(Unicode.Scalar(byte))
        return character.isASCII && (character.isLetter || character.isNumber || punctuation.utf8.contains(byte))
    }
}
