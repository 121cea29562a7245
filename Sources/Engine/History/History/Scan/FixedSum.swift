// A sum in fixed point, with 32 bits after the point. It does not depend on the order of its terms, so a cluster gets
// the result of a single process. `ExactSum` would be too large for a table of flows.

package import Wire

// Adding is inlinable, because billing does it for every five-minute rate.
@usableFromInline package struct FixedSum: Sendable, BitwiseCopyable {
    // Two words instead of an Int128, whose alignment would pad the tables.
    @usableFromInline var high: Int64 = 0
    @usableFromInline var low: UInt64 = 0

    /// Limit for a term; only malicious samples have larger ones.
    @inlinable package static var termMax: Double { 9e18 }

    package init() {}

    /// - Parameter term: not NaN.
    @inlinable @inline(__always)
    package mutating func add(_ term: Double, times factor: Int = 1) {
        if let whole = Self.smallInteger(term) { return add(integer: whole, times: factor) }
        let bounded = min(max(term, -FixedSum.termMax), FixedSum.termMax)
        let whole = Int64(bounded)
        let fixed = Int128(whole) << 32 &+ Int128(Int64((bounded - Double(whole)) * 0x1p32))
        add(fixed: fixed &* Int128(factor))
    }

    /// nil unless it is an integer from 0 to 2^52. The sum has it in its significand, which saves a checked conversion.
    @inlinable @inline(__always)
    static func smallInteger(_ number: Double) -> Int64? {
        let shifted = number + 0x1p52
        let whole = shifted.bitPattern &- (0x1p52 as Double).bitPattern
        return whole >> 52 == 0 && (shifted - 0x1p52).bitPattern == number.bitPattern ? Int64(bitPattern: whole) : nil
    }

    @inlinable @inline(__always)
    mutating func add(integer: Int64, times factor: Int = 1) { add(fixed: (Int128(integer) &* Int128(factor)) << 32) }

    @inlinable @inline(__always)
    package mutating func add(_ other: FixedSum) { add(fixed: other.fixed) }
    mutating func subtract(_ other: FixedSum) { add(fixed: 0 &- other.fixed) }

    @inlinable @inline(__always)
    mutating func add(fixed term: Int128) {
        let sum = fixed &+ term
        (high, low) = (Int64(truncatingIfNeeded: sum >> 64), UInt64(truncatingIfNeeded: sum))
    }

    @inlinable var fixed: Int128 { Int128(high) << 64 | Int128(low) }

    /// Exact for integers up to 2^53.
    @inlinable package var value: Double {
        guard let upper = Int32(exactly: high) else { return Double(high) * 0x1p32 + Double(low) * 0x1p-32 }
        let whole = Int64(upper) << 32 | Int64(low >> 32)
        return Double(whole) + Double(low & 0xFFFF_FFFF) * 0x1p-32
    }
}

extension FixedSum: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(high)
        writer.write(low.byteSwapped)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        high = try reader.signed()
        low = try reader.unsigned().byteSwapped
    }
}
