// Collects rows of numbers as columns. Rows are written to a block that stays in the processor's cache. Most columns
// are constant, and take no memory until they have a second value.

internal import Vectors

struct ColumnBuilder: ~Copyable {
    /// The latest rows, column after column.
    private var block = Buffer()
    private var blockCount = 0
    /// The earlier rows; only the first one while a column is constant.
    private var columns: [Vector]
    private var storedCount = 0

    /// Not a power of two, at which all columns would compete for the same cache sets.
    static let blockRows = 240

    init(columnCount: Int) {
        columns = Array(repeating: [], count: columnCount)
        _ = block.reset(to: columnCount * Self.blockRows, of: UInt32.self)
    }

    /// Valid until the next call of its builder.
    struct Row {
        fileprivate let block: BufferView<UInt32>, index: Int

        @inline(always)
        func set(_ column: Int, to value: UInt32) { block[column &* ColumnBuilder.blockRows &+ index] = value }
    }

    /// Appends a row of zeros.
    @inline(always)
    mutating func nextRow() -> Row {
        if blockCount == Self.blockRows { storeBlock() }
        blockCount &+= 1
        return Row(block: block.view(), index: blockCount &- 1)
    }

    mutating func isZero(_ column: Int) -> Bool {
        storeBlock()
        return columns[column].isEmpty || columns[column] == [0]
    }

    mutating func values(of column: Int) -> Vector {
        storeBlock()
        return columns[column].count == 1 ? Vector(repeating: columns[column][0], count: storedCount) : columns[column]
    }

    /// Retains the memory.
    mutating func removeAll() {
        storeBlock()
        for column in columns.indices { columns[column].removeAll(keepingCapacity: true) }
        storedCount = 0
    }

    @inline(never)
    private mutating func storeBlock() {
        guard blockCount > 0 else { return }
        for column in columns.indices {
            let offset = column * Self.blockRows * MemoryLayout<UInt32>.size
            let latest: BufferView<UInt32> = block.view(from: offset, count: blockCount)
            if columns[column].isEmpty { columns[column].append(latest[0]) }
            if columns[column].count == 1 {
                let constant = columns[column][0]
                guard latest.indices.reduce(0, { $0 | (latest[$1] ^ constant) }) != 0 else { continue }
                columns[column].removeAll(keepingCapacity: true)
                columns[column] += repeatElement(constant, count: storedCount)
            }
            latest.append(to: &columns[column])
        }
        block.zero(at: 0, count: block.count)
        storedCount += exchange(&blockCount, with: 0)
    }
}
