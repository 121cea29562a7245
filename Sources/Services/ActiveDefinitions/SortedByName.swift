// A list in the order of names that is updated entry by entry, instead of being rebuilt and sorted after each change.

struct SortedByName<Value: Sendable>: Sendable {
    private var names: [String] = []
    private(set) var values: [Value] = []

    subscript(name: String) -> Value? {
        get {
            let (index, exists) = search(name)
            return exists ? values[index] : nil
        }
        set {
            let (index, exists) = search(name)
            let old = index..<index + (exists ? 1 : 0)
            if exists != (newValue != nil) { names.replaceSubrange(old, with: exists ? [] : [name]) }
            values.replaceSubrange(old, with: newValue.map { [$0] } ?? [])
        }
    }

    mutating func updateAll(_ transform: (Value) -> Value) { values = values.map(transform) }

    private func search(_ name: String) -> (index: Int, exists: Bool) {
        var low = 0
        var high = names.count
        while low < high {
            let middle = (low + high) / 2
            if names[middle] < name { low = middle + 1 } else { high = middle }
        }
        return (low, low < names.count && names[low] == name)
    }
}
