// Some decompressed columns of a table. In the rows that are made from them, all other bytes have the value of the
// first row.

internal import Bytes
internal import Vectors

struct TableColumns: ~Copyable {
    private(set) var count = 0
    private var firstRow = Buffer(), cells = Buffer()
    /// For each column in `cells`, its offset in the row.
    private var offsets: [Int] = []

    mutating func begin(count: Int, firstRow range: Range<Int>, of head: borrowing Buffer) {
        self.count = count
        firstRow.removeAll()
        firstRow.append(range, of: head)
        cells.removeAll()
        offsets.removeAll(keepingCapacity: true)
    }

    /// - Parameter append: appends `count` bytes.
    mutating func addColumn(at offset: Int, _ append: (inout Buffer) throws -> Void) rethrows {
        offsets.append(offset)
        try append(&cells)
    }

    func appendRows(to rows: inout Buffer) {
        guard count > 0 else { return }
        let start = rows.count
        let width = firstRow.count
        rows.append(0..<width, of: firstRow)
        _ = unsafe rows.extend(by: (count - 1) * width)
        let target = unsafe rows.address(start, count * width)
        let columns = unsafe cells.address(0, offsets.count * count)
        var filled = 1
        while filled < count {
            let copied = min(filled, count - filled, 128)
            // In bounds: rows of the table.
            unsafe (target + filled * width).copyMemory(from: target, byteCount: copied * width)
            filled += copied
        }
        forEachCell(of: offsets, rows: count, width: width) { inTable, inColumns in
            unsafe target.storeBytes(
                of: columns.load(fromByteOffset: inColumns, as: UInt8.self), toByteOffset: inTable, as: UInt8.self)
        }
    }

    /// One 32-bit word of each row. The loops are vectorized, which makes this much cheaper than rows.
    func words(_ word: Int) -> Vector {
        guard count > 0 else { return [] }
        let varying = offsets.indices.filter { offsets[$0] / 4 == word }
        let varyingBits = varying.reduce(0 as UInt32) { $0 | 0xFF << (8 * (offsets[$1] % 4)) }
        var words = Vector(repeating: firstRow[row: word, as: UInt32.self] & ~varyingBits, count: count)
        for column in varying {
            // In bounds: checked by `address`.
            let plane = unsafe Array(UnsafeRawBufferPointer(start: cells.address(column * count, count), count: count))
            words.insert(plane: plane, at: offsets[column] % 4)
        }
        return words
    }
}
