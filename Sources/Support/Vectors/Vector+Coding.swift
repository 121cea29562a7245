// Transformations that let a general-purpose compressor find the redundancy of a column.

extension Vector {
    /// One byte of each element; byte 0 is the least significant one.
    public func plane(_ byte: Int) -> [UInt8] {
        let shift = UInt32(8 * byte)
        return [UInt8](count: count) { UInt8(truncatingIfNeeded: self[$0] &>> shift) }
    }

    /// Sets a byte of each element, which must have been zero.
    public mutating func insert(plane: [UInt8], at byte: Int) {
        precondition(plane.count == count, "BUG: a plane of another column")
        let shift = UInt32(8 * byte)
        let bytes = plane.span
        var span = mutableSpan
        // In bounds: checked above.
        for row in span.indices { unsafe span[unchecked: row] |= UInt32(bytes[unchecked: row]) &<< shift }
    }

    /// Each element XOR the previous one with the same key, which is zero wherever the key determines the element.
    public func residuals(predictedBy keys: Vector) -> Vector {
        var latest = Vector(zeros: Int(keys.largest) + 1)
        var span = latest.mutableSpan
        return Vector(count: count) { self[$0] ^ exchange(&span[Int(keys[$0])], with: self[$0]) }
    }

    /// The inverse of ``residuals(predictedBy:)``.
    public func restored(predictedBy keys: Vector) -> Vector {
        var latest = Vector(zeros: Int(keys.largest) + 1)
        var span = latest.mutableSpan
        return Vector(count: count) {
            span[Int(keys[$0])] ^= self[$0]
            return span[Int(keys[$0])]
        }
    }

    /// The number of elements that equal the one before them.
    public var repeatCount: Int {
        guard count > 1 else { return 0 }
        let values = span
        // In bounds: the index is below `count - 1`.
        return Vector(count: count - 1) { unsafe values[unchecked: $0] ^ values[unchecked: $0 &+ 1] }.zeroCount
    }

    /// Without a comparison, which would become a branch.
    public var zeroCount: Int { Int(reduce(0 as UInt32) { $0 &+ (~$1 & ($1 &- 1)) >> 31 }) }
}
