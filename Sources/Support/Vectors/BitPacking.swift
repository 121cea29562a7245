// Numbers as their differences from the smallest one, in a fixed number of bits each, so that any of them can be read
// alone. The first number is in the lowest bits of the first byte.

internal import CVectors

public struct BitPacking: Sendable {
    public let base: UInt32
    /// Unit: bits, at most 32.
    public let width: Int

    /// Numbers are loaded as 64-bit words, so this many bytes must follow the last one.
    public static let paddingBytes = 8
    /// Unpacking all numbers is faster than unpacking more than one in so many.
    private static let sparseRatio = 3

    /// nil for an invalid width.
    public init?(base: UInt32, width: Int) {
        guard (0...32).contains(width) else { return nil }
        self.base = base
        self.width = width
    }

    /// The narrowest one for these numbers, of which there must be at least one.
    public init(for values: Vector) {
        // Many columns are constant, which is faster to find than the extremes.
        let isConstant = values.varyingBits == 0
        base = isConstant ? values[0] : values.smallest
        width = isConstant ? 0 : 32 - (values.largest - base).leadingZeroBitCount
    }

    /// Without the padding.
    public func byteCount(of count: Int) -> Int { (count * width + 7) / 8 }

    public func pack(_ values: Vector) -> [UInt8] {
        guard width > 0 else { return [] }
        var bytes = [UInt8](repeating: 0, count: byteCount(of: values.count) + Self.paddingBytes)
        unsafe bytes.withUnsafeMutableBytes { output in
            var pending: UInt64 = 0
            var (pendingBits, offset) = (0, 0)
            for value in values {
                pending |= UInt64(value &- base) &<< UInt64(truncatingIfNeeded: pendingBits)
                pendingBits &+= width
                // In bounds: the padding follows.
                unsafe output.storeBytes(of: pending.littleEndian, toByteOffset: offset, as: UInt64.self)
                pending &>>= UInt64(truncatingIfNeeded: pendingBits & ~7)
                offset &+= pendingBits >> 3
                pendingBits &= 7
            }
        }
        bytes.removeLast(Self.paddingBytes)
        return bytes
    }

    /// - Parameters:
    ///   - bytes: `count` numbers and the padding.
    ///   - rows: nil for all.
    public func unpack(_ bytes: RawSpan, count: Int, rows: Vector? = nil) -> Vector {
        precondition(bytes.byteCount >= byteCount(of: count) + Self.paddingBytes, "BUG: too few packed bytes")
        guard width > 0 else { return Vector(repeating: base, count: rows?.count ?? count) }
        if let rows, rows.count * Self.sparseRatio > count { return unpack(bytes, count: count).gathered(rows) }
        let (base, width) = (base, width)
        let mask = UInt32(truncatingIfNeeded: (1 as UInt64) << width - 1)
        // In bounds: checked above, and for each listed row.
        return unsafe bytes.withUnsafeBytes { bytes in
            @inline(__always) func number(_ row: Int) -> UInt32 {
                let bit = row &* width
                let word = UInt64(littleEndian: unsafe bytes.loadUnaligned(fromByteOffset: bit >> 3, as: UInt64.self))
                return base &+ UInt32(truncatingIfNeeded: word &>> UInt64(bit & 7)) & mask
            }
            if let rows {
                precondition(rows.allAre(below: count), "BUG: a row outside its column")
                return Vector(count: rows.count) { number(Int(rows[$0])) }
            }
            return unsafe Vector(count: count, element: number) {
                unsafe cvectors_unpack(bytes.baseAddress, bytes.count, width, base, count, $0)
            }
        }
    }
}
