// Parses the JSON that users write, in requests and files. It has the syntax of `RelaxedJSON`, but nothing in the text
// may be lost: a duplicate member and a number that cannot be stored exactly are errors.

package enum StrictJSON {
    /// Below it, a double has every integer.
    package static let exactIntegerLimit: Double = 0x1p53
    /// A double preserves any number with so many significant digits.
    private static let preservedDigitsMax: Int = 15
    /// Programs write a double with up to so many, as in 0.10000000000000001.
    private static let writtenDigitsMax: Int = 17

    package static func parse(_ text: [UInt8], sizeMax: Int, valuesMax: Int = RelaxedJSON.valuesMax)
        throws(JSONSyntaxError) -> JSONValue
    {
        let (value, parser) = try RelaxedJSON.run(on: text, sizeMax: sizeMax, valuesMax: valuesMax) {
            $0.isStrict = true
        }
        guard let loss = parser.loss else { return value }
        var error = JSONSyntaxError(at: loss.offset, in: parser.bytes, expected: loss.expected)
        error.isWellFormed = true
        throw error
    }

    /// Whether a double stands for the number that it was parsed from. A decimal fraction such as 0.1 counts as exact.
    package static func isExact(_ value: Double, for literal: ArraySlice<UInt8>) -> Bool {
        let magnitude: Double = value.magnitude
        let isSmall: Bool = magnitude < exactIntegerLimit
        if isSmall, magnitude.isNormal, literal.count <= writtenDigitsMax { return true }
        let digits: [UInt8] = significantDigits(of: literal)
        if !magnitude.isNormal { return digits.isEmpty || digits == significantDigits(of: magnitude.description.utf8) }
        if isSmall { return digits.count <= writtenDigitsMax }
        if let integer = UInt128(exactly: magnitude), digits == significantDigits(of: String(integer).utf8) {
            return true
        }
        // An integer that is written out may be an identifier, in which each digit counts.
        guard literal.contains(where: isExponentMark) else { return false }
        return digits.count <= preservedDigitsMax || digits == significantDigits(of: magnitude.description.utf8)
    }

    private static func isExponentMark(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "e") || byte == UInt8(ascii: "E") }

    private static func significantDigits(of literal: some Sequence<UInt8>) -> [UInt8] {
        let zero = UInt8(ascii: "0")
        let mantissa: [UInt8] = literal.prefix { !isExponentMark($0) }.filter { $0 >= zero }
        guard let first = mantissa.firstIndex(where: { $0 != zero }),
            let last = mantissa.lastIndex(where: { $0 != zero })
        else { return [] }
        return Array(mantissa[first...last])
    }
}
