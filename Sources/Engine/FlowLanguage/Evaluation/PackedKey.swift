// Packed keys: the binary form of flow keys.
//
// A packed key is the sequence of its components, each with a tag for its type, so that any process of the cluster can convert
// it to text from the bytes alone:
//
// ```
// 10…18   number, that many bytes less 10 (hex), big-endian without leading zeros: 0 has none, 443 has two
// 20      floating point, 8 bytes, ordered (sign flipped, negative ones inverted)
// 28 29   false, true
// 31…40   bit string of 1…16 digits, 2 bytes
// 48      MAC address, 6 bytes
// 50 51   IPv4 address, 4 bytes; IPv4 prefix, 4 bytes and the length
// 58 59   IPv6 address, 16 bytes; IPv6 prefix, 16 bytes and the length
// 60      text, 2 bytes of length, UTF-8
// ```
//
// A text that is a decimal number is packed as that number: if a map names a port `80`, it is the same flow as the port 80.
// Keys are ordered by their bytes, which decides between flows of equal size: within a component numbers come first in
// numerical order, then flags, bits, addresses; texts come last, shorter ones first.
//
// Nodes of a cluster exchange packed keys, so tags may be added but never reused.

internal import Bytes

enum KeyTag {
    static let number: UInt8 = 0x10
    static let float: UInt8 = 0x20
    static let isFalse: UInt8 = 0x28
    static let bits: UInt8 = 0x30
    static let mac: UInt8 = 0x48
    static let ipv4: UInt8 = 0x50
    static let ipv4Prefix: UInt8 = 0x51
    static let ipv6: UInt8 = 0x58
    static let ipv6Prefix: UInt8 = 0x59
    static let text: UInt8 = 0x60

    /// Size of the longest component that is not a text.
    static let fixedBytesMax = 18
}

/// A component of up to eight bytes, including its tag.
private struct KeyComponent: BitwiseCopyable {
    /// The bytes, the first one highest, filled with zeros.
    let word: UInt64
    let byteCount: Int

    @inline(__always)
    private init(_ tag: UInt8, _ value: UInt64, _ valueBytes: Int) {
        word = UInt64(tag) << 56 | value &<< UInt64(truncatingIfNeeded: 56 &- 8 &* valueBytes)
        byteCount = valueBytes &+ 1
    }

    @inline(__always)
    static func ipv4(_ address: UInt64) -> KeyComponent { KeyComponent(KeyTag.ipv4, address & 0xFFFF_FFFF, 4) }

    @inline(__always)
    static func mac(_ address: UInt64) -> KeyComponent { KeyComponent(KeyTag.mac, address & 0xFFFF_FFFF_FFFF, 6) }

    /// - Parameter number: below 2^16.
    @inline(__always)
    static func shortNumber(_ number: UInt64) -> KeyComponent {
        let byteCount = Int(truncatingIfNeeded: (number &+ 0xFFFF) >> 16 &+ (number &+ 0xFF00) >> 16)
        return KeyComponent(KeyTag.number &+ UInt8(truncatingIfNeeded: byteCount), number, byteCount)
    }

    /// - Parameter number: below 2^56.
    @inline(__always)
    static func number(_ number: UInt64) -> KeyComponent {
        let byteCount = (71 &- number.leadingZeroBitCount) &>> 3
        return KeyComponent(KeyTag.number &+ UInt8(truncatingIfNeeded: byteCount), number, byteCount)
    }
}

extension FixedBytes.Cursor {
    /// Appends a component.
    /// - Parameters:
    ///   - text: the buffer to which text values refer.
    ///   - reserved: number of bytes to leave free for the following components; a text is truncated accordingly.
    @inline(__always)
    mutating func pack(_ value: Value, text: borrowing FixedBytes, reserved: Int = 0) {
        // The jump through the switch's table is often mispredicted, and baseline x86-64 counts leading zeros slowly.
        if UInt64(value.kind.rawValue ^ Value.Kind.number.rawValue) | value.low >> 16 == 0 { return append(.shortNumber(value.low)) }
        if UInt64(value.kind.rawValue ^ Value.Kind.ipv4.rawValue) | value.high == 0 { return append(.ipv4(value.low)) }
        switch value.kind {
        case .null: break
        case .number: packNumber(value.low)
        case .ipv4: append(.ipv4(value.low))
        case .mac: append(.mac(value.low))
        case .ipv6: packIPv6(KeyTag.ipv6, value)
        case .boolean: append(KeyTag.isFalse &+ UInt8(value.low & 1))
        case .bits: append(highBytesOf: UInt64(KeyTag.bits &+ value.width) << 56 | (value.low & 0xFFFF) << 40, 3)
        case .text: packText(value.textRange, of: text, reserved: reserved)
        case .float:
            append(KeyTag.float)
            append(highBytesOf: value.low >> 63 == 0 ? value.low | 1 << 63 : ~value.low, 8)
        case .ipv4Prefix:
            append(KeyTag.ipv4Prefix)
            append(highBytesOf: value.low << 32, 4)
            append(value.width)
        case .ipv6Prefix:
            packIPv6(KeyTag.ipv6Prefix, value)
            append(value.width)
        }
    }

    @inline(__always)
    private mutating func packNumber(_ number: UInt64) {
        if number >> 56 == 0 { return append(.number(number)) }
        append(KeyTag.number + 8)
        append(highBytesOf: number, 8)
    }

    @inline(__always)
    private mutating func packIPv6(_ tag: UInt8, _ value: Value) {
        append(tag)
        append(highBytesOf: value.high, 8)
        append(highBytesOf: value.low, 8)
    }

    @inline(__always)
    private mutating func packText(_ range: Range<Int>, of text: borrowing FixedBytes, reserved: Int) {
        if text[range.lowerBound].isDigit, let number = text.decimalNumber(range) { return packNumber(number) }
        let limit = min(free &- 3 &- max(0, reserved), FlowLimits.valueTextBytes)
        let kept = range.count <= limit ? range.count : text.wholeCharacters(in: range, limit: limit)
        append(highBytesOf: UInt64(KeyTag.text) << 56 | UInt64(truncatingIfNeeded: kept) << 40, 3)
        append(range.lowerBound..<range.lowerBound &+ kept, of: text)
    }

    @inline(__always)
    private mutating func append(_ byte: UInt8) { append(highBytesOf: UInt64(byte) << 56, 1) }

    @inline(__always)
    private mutating func append(_ component: KeyComponent) { append(highBytesOf: component.word, component.byteCount) }
}

extension FixedBytes {
    /// See `Cursor.pack`.
    mutating func pack(_ value: Value, text: borrowing FixedBytes, reserved: Int = 0) {
        write { $0.pack(value, text: text, reserved: reserved) }
    }

    /// The number that a text represents in its normal decimal form: no sign, no leading zero, below 2^64.
    borrowing func decimalNumber(_ range: Range<Int>) -> UInt64? {
        guard (1...20).contains(range.count), range.count == 1 || self[range.lowerBound] != UInt8(ascii: "0") else {
            return nil
        }
        var number: UInt64 = 0
        for index in range {
            let digit = self[index] &- UInt8(ascii: "0")
            guard digit < 10 else { return nil }
            let (tens, isTooLarge) = number.multipliedReportingOverflow(by: 10)
            let (sum, isOverflowing) = tens.addingReportingOverflow(UInt64(digit))
            guard !isTooLarge, !isOverflowing else { return nil }
            number = sum
        }
        return number
    }

    /// Length of the longest prefix of a text that fits into `limit` and ends after a whole character.
    borrowing func wholeCharacters(in range: Range<Int>, limit: Int) -> Int {
        guard range.count > limit else { return range.count }
        var kept = max(0, limit)
        while kept > 0, self[range.lowerBound + kept] & 0xC0 == 0x80 { kept -= 1 }
        return kept
    }
}

extension PackedKey {
    package static func text(_ key: [UInt8], separator: String) -> String {
        // Any bytes are valid values.
        text(unsafe key.span.bytes, separator: separator)
    }
}
