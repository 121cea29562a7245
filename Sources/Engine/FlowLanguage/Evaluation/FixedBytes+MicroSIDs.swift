// The key function `usid:`. It is no key, because nothing in a packet says that an address carries micro-segments, or
// how long they are.

extension FixedBytes {
    /// Writes the micro-segment identifiers after an address's locator block in hexadecimal, joined with `-`; null
    /// without any. Zero ends the list (RFC 9800, NEXT-CSID).
    mutating func appendMicroSIDs(of address: Value, blockBits: Int, sidBits: Int) -> Value {
        guard address.kind == .ipv6 else { return .null }
        let bits = UInt128(address.high) << 64 | UInt128(address.low)
        let start = count
        for offset in stride(from: blockBits, through: 128 - sidBits, by: sidBits) {
            let sid = UInt32((bits << offset) >> (128 - sidBits))
            guard sid != 0 else { break }
            if count > start { append(UInt8(ascii: "-")) }
            _ = appendText(String(sid, radix: 16, uppercase: true))
        }
        return count > start ? .text(from: start, in: self) : .null
    }
}
