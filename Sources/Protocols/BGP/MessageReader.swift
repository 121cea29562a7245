// Reads a message of a neighbour from front to back. A length in it is a claim: it is checked against the bytes that
// are there.

internal import Bytes

/// More was to be read than there is.
struct Truncated: Error {}

struct MessageReader {
    private let bytes: [UInt8]
    private var offset: Int
    private let end: Int

    init(_ bytes: [UInt8]) { self.init(bytes, 0, bytes.count) }

    private init(_ bytes: [UInt8], _ offset: Int, _ end: Int) {
        self.bytes = bytes
        self.offset = offset
        self.end = end
    }

    /// Unit: bytes.
    var left: Int { end - offset }
    var isAtEnd: Bool { offset == end }
    /// What has not been read yet.
    var rest: [UInt8] { Array(bytes[offset..<end]) }

    mutating func uint8() throws(Truncated) -> UInt8 {
        guard offset < end else { throw Truncated() }
        defer { offset += 1 }
        return bytes[offset]
    }

    mutating func uint16() throws(Truncated) -> UInt16 { UInt16(try uint8()) << 8 | UInt16(try uint8()) }

    mutating func uint32() throws(Truncated) -> UInt32 { UInt32(try uint16()) << 16 | UInt32(try uint16()) }

    mutating func skip(_ count: Int) throws(Truncated) { _ = try part(count) }

    /// As many bytes as a prefix of `length` bits needs, which is at most the length of an address.
    mutating func prefix(_ length: Int, isIPv6: Bool) throws(Truncated) -> AddressPrefix? {
        var high: UInt64 = 0
        var low: UInt64 = 0
        for place in 0..<(length + 7) / 8 {
            let byte = UInt64(try uint8())
            if place < 8 { high |= byte << UInt64(56 - 8 * place) } else { low |= byte << UInt64(120 - 8 * place) }
        }
        return AddressPrefix(
            isIPv6 ? IPAddress(v6High: high, low: low) : IPAddress(v4: UInt32(high >> 32)), length: length)
    }

    /// A reader of the next `count` bytes, which are read here with that.
    mutating func part(_ count: Int) throws(Truncated) -> MessageReader {
        guard count <= left else { throw Truncated() }
        defer { offset += count }
        return MessageReader(bytes, offset, offset + count)
    }
}

extension [UInt8] {
    /// High byte first.
    mutating func append<Value: FixedWidthInteger>(bigEndian value: Value) {
        for shift in stride(from: Value.bitWidth - 8, through: 0, by: -8) {
            append(UInt8(truncatingIfNeeded: value >> Value(shift)))
        }
    }

    mutating func append(_ address: IPAddress) {
        if address.isIPv6 { append(bigEndian: address.high) }
        if address.isIPv6 {
            append(bigEndian: address.low)
        } else {
            append(bigEndian: UInt32(truncatingIfNeeded: address.low))
        }
    }

    /// As routes name destinations: the length in bits, then as many bytes as that needs (RFC 4271 section 4.3).
    mutating func append(_ prefix: AddressPrefix) {
        append(UInt8(prefix.length))
        appendBits(of: prefix)
    }

    /// The bytes alone.
    mutating func appendBits(of prefix: AddressPrefix) {
        var address: [UInt8] = []
        address.append(prefix.address)
        append(contentsOf: address.prefix((prefix.length + 7) / 8))
    }
}
