// Numbers distinct values in order of appearance, so that everything else about them can be stored in arrays. Unlike an
// array with a `Dictionary`, it stores each value once.

/// A value that a ``Numbering`` can hash. Equal values add the same words.
public protocol NumberingKey: Equatable, Sendable {
    func addWords(to hasher: inout KeyedHasher)
}

public struct Numbering<Value: NumberingKey>: Sendable {
    @usableFromInline var stored: [Value] = []
    /// Open addressing: a number plus one, or 0. At most half of the slots are in use.
    @usableFromInline var slots: [UInt32] = []
    @usableFromInline let hasher = KeyedHasher()

    public init() {}

    @inlinable public var values: [Value] { stored }
    @inlinable public var count: Int { stored.count }

    @inlinable public subscript(number: some BinaryInteger) -> Value { stored[Int(number)] }

    /// The number of a value; nil if it has none.
    @inlinable
    public func find(_ value: Value) -> Int? {
        let entry = slots.isEmpty ? 0 : slots[slot(of: value)]
        return entry == 0 ? nil : Int(entry) - 1
    }

    /// The number of a value. A new one gets the former `count`.
    @inlinable
    public mutating func number(_ value: Value) -> Int { find(value) ?? append(value) }

    /// nil for a new value if there is no room.
    @inlinable
    public mutating func number(_ value: Value, countMax: Int) -> Int? {
        find(value) ?? (count < countMax ? append(value) : nil)
    }

    /// The remaining values retain their order.
    /// - Returns: the new number for each old one that is used.
    @inlinable
    public mutating func retain(_ isUsed: [Bool]) -> [Int] {
        let old = stored
        self = Numbering()
        return zip(old, isUsed).map { $1 ? append($0) : -1 }
    }

    /// The slot that has the value, or the free one in which it belongs.
    @inlinable
    func slot(of value: Value) -> Int {
        var hasher = hasher
        value.addWords(to: &hasher)
        let mask = slots.count &- 1
        var slot = hasher.finalize() & mask
        while slots[slot] != 0, stored[Int(slots[slot]) &- 1] != value { slot = (slot &+ 1) & mask }
        return slot
    }

    @inlinable
    mutating func append(_ value: Value) -> Int {
        if 2 * count == slots.count {
            slots = Array(repeating: 0, count: max(8, 4 * slots.count))
            for number in stored.indices { slots[slot(of: stored[number])] = UInt32(number + 1) }
        }
        stored.append(value)
        slots[slot(of: value)] = UInt32(count)
        return count - 1
    }
}

extension UInt64: NumberingKey {
    @inlinable public func addWords(to hasher: inout KeyedHasher) { hasher.combine(self) }
}

extension String: NumberingKey {
    public func addWords(to hasher: inout KeyedHasher) { hasher.combine(hash: hashValue) }
}

extension IPAddress: NumberingKey {
    @inlinable
    public func addWords(to hasher: inout KeyedHasher) {
        if isIPv6 { hasher.combine(high) }
        hasher.combine(low)
    }
}
