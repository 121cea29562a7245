// Some decompressed columns of a table. In the rows that are made from them, all other bytes have the value of the
// first row.

internal import Bytes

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

    @inline(always)
    func appendRow(_ row: Int, to rows: inout Buffer) {
        let start = rows.count
        rows.append(0..<firstRow.count, of: firstRow)
        for column in offsets.indices { rows[start &+ offsets[column]] = cells[column &* count &+ row, as: UInt8.self] }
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

    /// The rows that have these consecutive bytes, up to a number. The table must not be empty.
    func rows(with bytes: [UInt8], at start: Int, countMax: Int) -> [Int] {
        var varying: [(cells: BufferView<UInt8>, wanted: UInt8)] = []
        for (offset, byte) in zip(start..., bytes) {
            if let column = offsets.firstIndex(of: offset) {
                varying.append((cells.view(from: column * count, count: count), byte))
            } else if firstRow[offset, as: UInt8.self] != byte {
                return []
            }
        }
        guard let last = varying.popLast() else { return Array(0..<min(count, countMax)) }
        var rows: [Int] = []
        for row in last.cells.indices where last.cells[row] == last.wanted {
            if varying.allSatisfy({ $0.cells[row] == $0.wanted }) { rows.append(row) }
            if rows.count == countMax { break }
        }
        return rows
    }

    /// Appends a 32-bit number for each row. The loops are vectorized, which makes this much cheaper than rows.
    /// - Parameter bytes: the offsets of up to four bytes of the row, the least significant first.
    func appendNumbers(from bytes: [Int], to numbers: inout Buffer) {
        guard count > 0 else { return }
        precondition(numbers.count % 4 == 0, "BUG: unaligned numbers")
        let count = count
        let target = unsafe numbers.extend(by: 4 * count).bindMemory(to: UInt32.self, capacity: count)
        var constant: UInt32 = 0
        for (index, offset) in bytes.enumerated() where !offsets.contains(offset) {
            constant |= UInt32(firstRow[offset, as: UInt8.self]) << (8 * index)
        }
        unsafe target.initialize(repeating: constant, count: count)
        for (index, offset) in bytes.enumerated() {
            guard let column = offsets.firstIndex(of: offset) else { continue }
            let source = unsafe cells.address(column * count, count)
            let shift = UInt32(8 * index)
            // In bounds: both have `count` elements.
            for row in 0..<count {
                unsafe target[row] |= UInt32(source.load(fromByteOffset: row, as: UInt8.self)) &<< shift
            }
        }
    }
}
