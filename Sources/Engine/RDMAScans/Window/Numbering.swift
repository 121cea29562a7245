// Numbers distinct values in order of appearance.

package struct Numbering<Value: Hashable & Sendable>: Sendable {
    package private(set) var values: [Value] = []
    private(set) var numbers: [Value: Int] = [:]

    package init() {}

    package var count: Int { values.count }

    subscript(number: some BinaryInteger) -> Value { values[Int(number)] }

    package mutating func number(_ value: Value) -> Int {
        if let known = numbers[value] { return known }
        numbers[value] = values.count
        values.append(value)
        return values.count - 1
    }

    /// nil for a new value if there is no room.
    mutating func number(_ value: Value, countMax: Int) -> Int? { count < countMax ? number(value) : numbers[value] }

    /// The remaining values retain their order.
    /// - Returns: the new number for each old one that is used.
    mutating func retain(_ isUsed: [Bool]) -> [Int] {
        let old = values
        self = Numbering()
        return zip(old, isUsed).map { $1 ? number($0) : -1 }
    }
}
