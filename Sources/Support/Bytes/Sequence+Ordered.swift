// Sorting that is compiled once. The optimiser makes a copy of the standard library's merge sort for each call of
// `sorted`, which takes it a third of a second. That pays where flows or values are sorted by the ten thousand; all
// other places share this one.

extension Sequence {
    /// The same as `sorted(by:)`: equal elements keep their order. Each comparison costs a call.
    @inlinable package func ordered(by isBefore: (Element, Element) -> Bool) -> [Element] {
        let elements = Array(self)
        guard elements.count > 1 else { return elements }
        return order(of: elements.indices) { isBefore(elements[$0], elements[$1]) }.map { elements[$0] }
    }

    /// The same as `sorted()`.
    @inlinable package func ordered() -> [Element] where Element: Comparable { ordered(by: <) }
}

/// Sorts places instead of elements, so that it need not know their type.
@usableFromInline @inline(never)
func order(of places: Range<Int>, by isBefore: (Int, Int) -> Bool) -> [Int] { places.sorted(by: isBefore) }
