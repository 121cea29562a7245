// A stable sort in linear time, for the small keys by which frames are arranged.

extension Buffer {
    /// Sorts the rows of a table.
    /// - Parameter key: less than `keyCount`.
    /// - Returns: for each key, where its rows end.
    @inline(always) @discardableResult
    mutating func sort<Row: BitwiseCopyable>(keyCount: Int, scratch: inout Buffer, by key: (Row) -> Int) -> [Int] {
        var ends = [Int](repeating: 0, count: keyCount)
        var start = 0
        let rows = view(of: Row.self)
        let sorted = scratch.reset(to: rows.count, of: Row.self)
        for index in rows.indices { ends[key(rows[index])] &+= 1 }
        for key in ends.indices { (ends[key], start) = (start, start &+ ends[key]) }
        for index in rows.indices {
            let key = key(rows[index])
            sorted[ends[key]] = rows[index]
            ends[key] &+= 1
        }
        swap(&self, &scratch)
        return ends
    }
}
