// Bytes as pairs of hexadecimal digits (RFC 4648, section 8).

extension Sequence<UInt8> {
    /// In lower case.
    package var hexadecimal: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}

extension [UInt8] {
    /// nil unless the text consists of pairs of digits, in either case.
    package init?(hexadecimal text: String) {
        self = []
        var digits: ArraySlice<UInt8> = ArraySlice(text.utf8)
        while !digits.isEmpty {
            guard let byte = UInt8(hexadecimalPrefixOf: digits) else { return nil }
            append(byte)
            digits = digits.dropFirst(2)
        }
    }
}

extension UInt8 {
    /// Parses the first two digits. `init(_:radix:)` would also accept a sign.
    init?(hexadecimalPrefixOf text: ArraySlice<UInt8>) {
        let digits: [Int] = text.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard digits.count == 2 else { return nil }
        self.init(digits[0] << 4 | digits[1])
    }
}
