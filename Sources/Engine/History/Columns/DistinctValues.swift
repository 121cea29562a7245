// Numbers the values of a type of which a frame usually has few, in the order of their first use.

struct DistinctValues<Value: Hashable & BitwiseCopyable> {
    private(set) var all: [Value] = []
    private var numbers: [Value: UInt32] = [:]
    /// Saves nearly all lookups in `numbers`.
    private var recent = [UInt32](repeating: 0, count: 256)

    func contains(_ value: Value) -> Bool { numbers[value] != nil }

    /// - Parameter digest: equal for equal values. Collisions only cost time.
    @inline(__always)
    mutating func number(of value: Value, digest: UInt64) -> UInt32 {
        let slot = Int((digest &* 0x9E37_79B9_7F4A_7C15) >> 56)
        if all.isEmpty || all[Int(recent[slot])] != value { recent[slot] = insert(value) }
        return recent[slot]
    }

    @inline(never)
    private mutating func insert(_ value: Value) -> UInt32 {
        if let known = numbers[value] { return known }
        numbers[value] = UInt32(all.count)
        all.append(value)
        return UInt32(all.count - 1)
    }
}
