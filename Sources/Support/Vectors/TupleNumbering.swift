// A hash table that numbers distinct tuples from 0, in the order of their first occurrence. Everything else about a
// tuple can then be stored in arrays. It takes entire columns, so that the cache misses of many rows overlap.
// While all tuples have only a few bits, they are indices into an array instead, which is five times as fast.

public struct TupleNumbering: Sendable {
    /// The number of elements in a tuple; may be 0.
    public let width: Int
    public private(set) var count = 0
    /// Tuple after tuple. There may be room for further ones.
    private var elements = Vector()
    /// Open addressing: the hash above the number plus one, or 0. The highest bits of the hash select the first slot.
    private var slots = [UInt64](repeating: 0, count: 16)
    /// Replaces the slots unless it is empty: the number of each possible tuple, or `absent`.
    private var direct = Vector()
    /// The bits that each element has needed so far.
    private var bitCounts: [Int]
    private var rowsSeen = 0
    /// Sources choose the tuples, and must not be able to choose colliding ones.
    private let seed = UInt32.random(in: .min ... .max), multiplier = UInt32.random(in: .min ... .max) | 1

    /// What ``find(_:count:)`` returns for an unknown tuple.
    public static var absent: UInt32 { .max }

    /// 8 MB, and no more than the rows so far have paid for.
    private static let directBitsMax = 21, directEntriesPerRow = 16
    private static let blockRows = 1_024
    private static let prefetchDistance = 12
    /// So many tuples have at most a sixteenth of all suffixes.
    private static let filteredCountMax = 256, suffixMask: UInt32 = 0xFFF

    public init(width: Int) {
        self.width = width
        bitCounts = Array(repeating: 0, count: width)
    }

    /// Approximate, because the tables grow in steps.
    public var bytesPerTuple: Int { 4 * width + 24 }
    public var byteCount: Int { direct.isEmpty ? count * bytesPerTuple : 4 * (count * width + direct.count) }

    public subscript(number: Int, column: Int) -> UInt32 { elements[number * width + column] }

    /// One element of each tuple.
    public func column(_ column: Int) -> Vector {
        let (elements, width) = (elements, width)
        return Vector(count: count) { elements[$0 &* width &+ column] }
    }

    /// One element of each of some tuples.
    public func column(_ column: Int, of numbers: Vector) -> Vector {
        Vector(count: numbers.count) { self[Int(numbers[$0]), column] }
    }

    /// The numbers of the rows' tuples; new ones are inserted.
    /// - Parameter columns: `width` vectors of `rowCount` elements.
    public mutating func numbers(_ columns: [Vector], count rowCount: Int) -> Vector {
        lookUp(columns, rowCount, inserts: true)
    }

    /// The same without inserting.
    public mutating func find(_ columns: [Vector], count rowCount: Int) -> Vector {
        guard let rows = candidates(in: columns) else { return lookUp(columns, rowCount, inserts: false) }
        var numbers = Vector(repeating: Self.absent, count: rowCount)
        numbers.scatter(lookUp(columns.map { $0.gathered(rows) }, rows.count, inserts: false), to: rows)
        return numbers
    }

    /// The rows whose first element ends like that of a known tuple; nil unless that excludes most of them.
    private func candidates(in columns: [Vector]) -> Vector? {
        guard let first = columns.first, count <= min(Self.filteredCountMax, first.count) else { return nil }
        var isKnown = [Bool](repeating: false, count: Int(Self.suffixMask) + 1)
        for element in column(0) { isKnown[Int(element & Self.suffixMask)] = true }
        let rows = Vector(count: first.count) { first[$0] & Self.suffixMask }.indices(selecting: isKnown)
        return 2 * rows.count < first.count ? rows : nil
    }

    /// Renumbers these distinct tuples by their order, and removes all others.
    public mutating func retain(_ numbers: Vector) {
        let columns = (0..<width).map { column($0, of: numbers) }
        self = TupleNumbering(width: width)
        reserve(numbers.count)
        _ = self.numbers(columns, count: numbers.count)
    }

    private mutating func lookUp(_ columns: [Vector], _ rowCount: Int, inserts: Bool) -> Vector {
        precondition(columns.count == width && columns.allSatisfy { $0.count == rowCount }, "BUG: uneven columns")
        if bitCounts.reduce(0, +) <= Self.directBitsMax { chooseTable(for: columns, rowCount) }
        return search(columns, rowCount, inserts: inserts)
    }

    private mutating func chooseTable(for columns: [Vector], _ rowCount: Int) {
        let former = bitCounts
        bitCounts = zip(former, columns).map { max($0, 32 - $1.largest.leadingZeroBitCount) }
        rowsSeen += rowCount
        let bits = bitCounts.reduce(0, +)
        let isDirect = bits <= Self.directBitsMax && 1 << bits <= Self.directEntriesPerRow * rowsSeen
        guard direct.isEmpty ? isDirect : bitCounts != former else { return }
        let known = (0..<width).map(column)
        slots = Array(repeating: 0, count: 16)
        direct = isDirect ? Vector(repeating: Self.absent, inLargePages: 1 << bits) : []
        let knownCount = exchange(&count, with: 0)
        _ = search(known, knownCount, inserts: true)
    }

    private mutating func index(_ columns: [Vector], _ rowCount: Int, inserts: Bool) -> Vector {
        var indices = columns.first ?? Vector(zeros: rowCount)
        for (column, bits) in zip(columns, bitCounts).dropFirst() where bits > 0 {
            let shift = UInt32(bits)
            indices = indices.combined(with: column) { $0 &<< shift | $1 }
        }
        var numbers = direct.clampedLookUp(indices)
        guard inserts else { return numbers }
        var new = Vector()
        let first = count
        for row in numbers.indices(equalTo: Self.absent) {
            let index = Int(indices[code: row])
            if direct[index] == Self.absent {
                direct[index] = UInt32(truncatingIfNeeded: first &+ new.count)
                new.append(row)
            }
            numbers[Int(row)] = direct[index]
        }
        count += new.count
        reserve(count)
        for (offset, column) in columns.enumerated() {
            for (number, row) in zip(first..., new) { elements[number * width + offset] = column[code: row] }
        }
        return numbers
    }

    private mutating func search(_ columns: [Vector], _ rowCount: Int, inserts: Bool) -> Vector {
        guard direct.isEmpty else { return index(columns, rowCount, inserts: inserts) }
        var numbers = Vector()
        numbers.reserveCapacity(rowCount)
        var tuples = Vector(zeros: width * min(rowCount, Self.blockRows))
        for start in stride(from: 0, to: rowCount, by: Self.blockRows) {
            let rows = start..<min(start + Self.blockRows, rowCount)
            let hashes = hash(rows, of: columns, copyingTo: &tuples)
            if inserts { reserve(count + rows.count) }
            // A constant width unrolls the inner loops.
            switch width {
            case 1: numbers += probe(hashes, tuples, width: 1, inserts: inserts)
            case 2: numbers += probe(hashes, tuples, width: 2, inserts: inserts)
            case 3: numbers += probe(hashes, tuples, width: 3, inserts: inserts)
            case 4: numbers += probe(hashes, tuples, width: 4, inserts: inserts)
            default: numbers += probe(hashes, tuples, width: width, inserts: inserts)
            }
        }
        return numbers
    }

    /// Every step can be inverted, so tuples of one element are equal if their hashes are.
    private func hash(_ rows: Range<Int>, of columns: [Vector], copyingTo tuples: inout Vector) -> Vector {
        var hashes = Vector(repeating: seed, count: rows.count)
        let (multiplier, width) = (multiplier, width)
        for (offset, column) in columns.enumerated() {
            let values = column.span.extracting(rows)
            var states = hashes.mutableSpan
            var copies = tuples.mutableSpan
            for row in states.indices {
                // In bounds: both have an element for each row.
                var state = unsafe (states[unchecked: row] ^ values[unchecked: row]) &* multiplier
                state = (state ^ state >> 15) &* 0x9E37_79B1
                unsafe states[unchecked: row] = state ^ state >> 16
            }
            for row in values.indices { copies[row &* width &+ offset] = values[row] }
        }
        return hashes
    }

    @inline(__always)
    private mutating func probe(_ hashes: Vector, _ tuples: Vector, width: Int, inserts: Bool) -> Vector {
        var (slotStorage, elementStorage) = (exchange(&slots, with: []), exchange(&elements, with: []))
        var numbers = hashes
        let shift = UInt32(32 - slotStorage.count.trailingZeroBitCount)
        let mask = slotStorage.count - 1
        let last = hashes.count - 1
        var count = count
        var table = slotStorage.mutableSpan
        var stored = elementStorage.mutableSpan
        var results = numbers.mutableSpan
        for row in hashes.indices {
            table.span.prefetch(element: Int(hashes[min(row &+ 2 * Self.prefetchDistance, last)] &>> shift))
            if width > 1 {
                let ahead = table[Int(hashes[min(row &+ Self.prefetchDistance, last)] &>> shift)]
                stored.span.prefetch(element: (Int(ahead & 0xFFFF_FFFF) &- 1) &* width)
            }
            let hash = hashes[row]
            var slot = Int(hash &>> shift)
            while table[slot] != 0 {
                if table[slot] >> 32 == UInt64(hash) {
                    let first = (Int(table[slot] & 0xFFFF_FFFF) &- 1) &* width
                    var difference: UInt32 = 0
                    for offset in 0..<width where width > 1 {
                        difference |= stored[first &+ offset] ^ tuples[row &* width &+ offset]
                    }
                    if difference == 0 { break }
                }
                slot = (slot &+ 1) & mask
            }
            if inserts, table[slot] == 0 {
                for offset in 0..<width { stored[count &* width &+ offset] = tuples[row &* width &+ offset] }
                count &+= 1
                table[slot] = UInt64(hash) << 32 | UInt64(truncatingIfNeeded: count)
            }
            // A free slot gives `absent`.
            results[row] = UInt32(truncatingIfNeeded: table[slot]) &- 1
        }
        (slots, elements, self.count) = (slotStorage, elementStorage, count)
        return numbers
    }

    public mutating func reserve(_ tupleCount: Int) {
        let needed = tupleCount * width
        if needed > elements.capacity { elements.reserveInLargePages(4 * needed) }
        if needed > elements.count { elements += Vector(zeros: needed - elements.count) }
        guard direct.isEmpty, 2 * tupleCount > slots.count else { return }
        // Two to eight slots for each tuple. Growing fourfold saves half of the rehashing.
        var slotCount = slots.count
        while slotCount < 2 * tupleCount { slotCount *= slotCount < 1 << 20 ? 4 : 2 }
        var larger = [UInt64](repeating: 0, inLargePages: slotCount)
        let shift = UInt64(64 - slotCount.trailingZeroBitCount)
        var table = larger.mutableSpan
        let slotsInUse = Vector(indicesBelow: slots.count) { slots[$0] != 0 }
        for used in slotsInUse.lazy.map({ [slots] in slots[code: $0] }) {
            var slot = Int(used &>> shift)
            while table[slot] != 0 { slot = (slot &+ 1) & (slotCount &- 1) }
            table[slot] = used
        }
        slots = larger
    }
}

extension Vector {
    /// Like `map`, but with one call for each distinct element.
    public func mapDistinct(_ transform: (UInt32) -> UInt32) -> Vector {
        var distinct = TupleNumbering(width: 1)
        let numbers = distinct.numbers([self], count: count)
        return distinct.column(0).map(transform).gathered(numbers)
    }
}

extension Array where Element: BitwiseCopyable {
    fileprivate init(repeating element: Element, inLargePages count: Int) {
        self = []
        reserveInLargePages(count)
        self += repeatElement(element, count: count)
    }
}
