// Base64 with padding (RFC 4648, section 4).

package enum Base64 {
    private static let alphabet: [UInt8] = Array(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
    /// The value of each character, by its code.
    private static let values: [Int?] = (UInt8.min...UInt8.max).map(alphabet.firstIndex)
    private static let padding: UInt8 = UInt8(ascii: "=")

    package static func text(_ bytes: [UInt8]) -> String {
        let alphabet: [UInt8] = Self.alphabet
        var text: [UInt8] = []
        var (bits, bitCount): (Int, Int) = (0, 0)
        for byte in bytes {
            bits = bits << 8 | Int(byte)
            bitCount += 8
            while bitCount >= 6 {
                bitCount -= 6
                text.append(alphabet[bits >> bitCount & 63])
            }
        }
        if bitCount > 0 { text.append(alphabet[bits << (6 - bitCount) & 63]) }
        while !text.count.isMultiple(of: 4) { text.append(padding) }
        return String(decoding: text, as: UTF8.self)
    }

    /// nil for a text that is not Base64.
    /// - Parameter ignoresPadBits: whether the unused bits of the last character may be other than zero (section 3.5).
    package static func bytes(_ text: String, ignoresPadBits: Bool = false) -> [UInt8]? {
        guard text.utf8.count.isMultiple(of: 4) else { return nil }
        let values: [Int?] = Self.values
        let paddingCount: Int = text.utf8.reversed().prefix(2).prefix { $0 == padding }.count
        var bytes: [UInt8] = []
        var (bits, bitCount): (Int, Int) = (0, 0)
        for character in text.utf8.dropLast(paddingCount) {
            guard let value = values[Int(character)] else { return nil }
            bits = bits << 6 | value
            bitCount += 6
            guard bitCount >= 8 else { continue }
            bitCount -= 8
            bytes.append(UInt8(truncatingIfNeeded: bits >> bitCount))
        }
        let padBits: Int = bits & (1 << bitCount - 1)
        return padBits == 0 || ignoresPadBits ? bytes : nil
    }
}
