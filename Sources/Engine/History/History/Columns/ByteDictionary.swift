// The distinct byte strings of a frame, numbered in the order of their first use. Strings of one kind and length have
// the same structure, so they are stored as a table: first a table of all formats, then one for each format in the
// order of its first use.

internal import Bytes

/// A row of the first table.
struct StringFormat: NumberingKey, BitwiseCopyable {
    /// Chosen by the writer; less than `kindCount`.
    var kind: UInt32 = 0
    var length: UInt32

    static var kindCount: UInt32 { 16 }
    static var lengthMax: UInt32 { 1 << 17 }

    /// Strings are padded to a multiple of 8 bytes.
    var width: Int { (Int(length) &+ 7) & -8 }

    @inline(always)
    func addWords(to hasher: inout KeyedHasher) {
        hasher.combine(UInt64(high: kind, low: length))
    }
}

/// Which strings each table has.
struct DictionaryLayout: ~Copyable {
    /// By string.
    var formats = Buffer()
    /// The 32-bit numbers of the strings, table by table.
    private(set) var numbers = Buffer()
    /// With their ranges in ``numbers``. Nothing is stored for a length of 0.
    private(set) var tables: [(format: StringFormat, rows: Range<Int>)] = []
    private var tableOfString = Buffer(), scratch = Buffer()

    var count: Int { formats.count / MemoryLayout<StringFormat>.size }

    mutating func read(from reader: ColumnReader) throws {
        formats.removeAll()
        try reader.read(table: &formats, width: MemoryLayout<StringFormat>.size)
        arrange()
        guard
            tables.allSatisfy({ $0.format.kind < StringFormat.kindCount && $0.format.length <= StringFormat.lengthMax })
        else {
            throw DamagedFrame()
        }
    }

    /// Derives the tables from the formats.
    mutating func arrange() {
        let all = formats.view(of: StringFormat.self)
        let tableOf = tableOfString.reset(to: count, of: UInt32.self)
        let unsorted = numbers.reset(to: count, of: UInt32.self)
        var seen = Numbering<StringFormat>()
        for number in all.indices {
            tableOf[number] = UInt32(seen.number(all[number]))
            unsorted[number] = UInt32(truncatingIfNeeded: number)
        }
        let distinct = seen.values
        let ends = numbers.sort(keyCount: distinct.count, scratch: &scratch) { (number: UInt32) in
            Int(tableOf[Int(number)])
        }
        tables = distinct.indices.map { (distinct[$0], ($0 == 0 ? 0 : ends[$0 - 1])..<ends[$0]) }
    }
}

/// All strings of a frame that `DictionaryWriter` wrote.
final class ByteDictionary {
    private(set) var bytes = Buffer()
    private var layout = DictionaryLayout(), starts = Buffer()

    var count: Int { layout.count }

    /// The position of a string in ``bytes``.
    @inline(__always)
    subscript(number: Int) -> Range<Int> {
        let start = Int(starts[row: number, as: UInt32.self])
        return start..<start &+ Int(layout.formats[row: number, as: StringFormat.self].length)
    }

    func kind(of number: Int) -> UInt32 { layout.formats[row: number, as: StringFormat.self].kind }

    func read(from reader: ColumnReader) throws {
        try layout.read(from: reader)
        bytes.removeAll()
        let starts = starts.reset(to: count, of: UInt32.self)
        let numbers = layout.numbers.view(of: UInt32.self)
        for (format, rows) in layout.tables where format.length > 0 {
            let start = bytes.count
            guard try reader.read(table: &bytes, width: format.width) == rows.count else { throw DamagedFrame() }
            for row in rows { starts[Int(numbers[row])] = UInt32(start + (row - rows.lowerBound) * format.width) }
        }
    }
}
