// Groups the elements of a sorted array without copying or hashing them.

extension Array {
    /// Calls `body` with the indices of each run of consecutive elements that have the same key.
    @inline(__always)
    func forEachRun<Key: Equatable>(in range: Range<Int>, by key: (Element) -> Key, _ body: (Range<Int>) -> Void) {
        var start: Int = range.lowerBound
        while start < range.upperBound {
            let keyOfRun: Key = key(self[start])
            var end: Int = start + 1
            while end < range.upperBound, key(self[end]) == keyOfRun { end += 1 }
            body(start..<end)
            start = end
        }
    }
}
