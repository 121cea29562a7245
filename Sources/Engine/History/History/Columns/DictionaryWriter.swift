// Collects and writes the strings of a `ByteDictionary`. Its hash table exceeds the processor's caches, so callers take
// several strings through each step together: `prepare`, `prefetch`, `insert`.

internal import Bytes
internal import Vectors

/// A string that waits in the caller's buffer, padded with zeros.
struct PendingString: BitwiseCopyable {
    let start: Int, format: StringFormat
    fileprivate var hash: UInt64 = 0

    /// Completes the string that begins at `start`.
    @inline(always)
    init(from start: Int, of buffer: inout Buffer, kind: UInt32 = 0) {
        (self.start, format) = (
            start, StringFormat(kind: kind, length: UInt32(truncatingIfNeeded: buffer.count &- start))
        )
        buffer.pad(to: 8)
    }

    var isEmpty: Bool { format.length == 0 }
    var range: Range<Int> { start..<start &+ Int(format.length) }

    @inline(always)
    func words(in buffer: borrowing Buffer) -> BufferView<UInt64> {
        buffer.view(from: start, count: format.width >> 3)
    }
}

/// Each string has a value, which is next to it in memory and is not written.
struct DictionaryWriter<Value: BitwiseCopyable>: ~Copyable {
    /// Precedes its string in `items`.
    struct Head: BitwiseCopyable {
        let number: UInt32, length: UInt32
        var value: Value
    }

    private var items = Buffer(), offsets = Buffer(), formats = Buffer(), layout = DictionaryLayout()
    /// Open addressing: 32 bits of the hash above the offset of the string.
    private var slots = Slab<UInt64>(repeating: 0, count: 256)
    /// Sources choose the strings, and must not be able to choose colliding ones.
    private let seed = UInt64.random(in: .min ... .max)
    private(set) var count = 0

    var byteCount: Int { items.count + offsets.count + formats.count + slots.count * MemoryLayout<UInt64>.size }

    /// - Parameter offset: a result of `insert`.
    subscript(offset: Int) -> Head {
        @inline(always) get { items[offset &- MemoryLayout<Head>.size] }
        @inline(always) set { items[offset &- MemoryLayout<Head>.size] = newValue }
    }

    @inline(always)
    func prepare(_ string: inout PendingString, in buffer: borrowing Buffer) {
        let words = string.words(in: buffer)
        let seed = seed
        var hash = UInt64(string.format.length)
        var key = seed
        for index in words.indices {
            // The products do not depend on each other, so the processor computes several at once.
            let product = (words[index] ^ key).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
            hash &+= product.high ^ product.low
            key &+= seed
        }
        string.hash = (hash ^ hash >> 32) & 0xFFFF_FFFF
        slots.prefetch(Int(string.hash) & (slots.count &- 1))
    }

    @inline(always)
    func prefetch(_ string: PendingString) {
        let slot = slots[Int(truncatingIfNeeded: string.hash) & (slots.count &- 1)]
        let offset = slot >> 32 == string.hash ? Int(slot & 0xFFFF_FFFF) : 0
        items.prefetch(offset &- MemoryLayout<Head>.size)
        items.prefetch(offset &+ 24)
        items.prefetch(offset &+ string.format.width &- 1)
    }

    /// A new string gets the next number. A known one retains its kind and value.
    @inline(always)
    mutating func insert(_ string: PendingString, in buffer: borrowing Buffer, value: Value) -> (
        offset: Int, isNew: Bool
    ) {
        let mask = slots.count &- 1
        let words = string.words(in: buffer)
        var slot = Int(truncatingIfNeeded: string.hash) & mask
        while slots[slot] != 0 {
            let offset = Int(slots[slot] & 0xFFFF_FFFF)
            if slots[slot] >> 32 == string.hash, self[offset].length == string.format.length {
                let stored: BufferView<UInt64> = items.view(from: offset, count: words.count)
                if words.indices.allSatisfy({ words[$0] == stored[$0] }) { return (offset, false) }
            }
            slot = (slot &+ 1) & mask
        }
        items.append(Head(number: UInt32(truncatingIfNeeded: count), length: string.format.length, value: value))
        let offset = items.count
        items.append(string.start..<string.start &+ string.format.width, of: buffer)
        items.prefetch(offset &+ 1024)
        items.prefetch(offset &+ 1088)
        offsets.append(UInt32(offset))
        formats.append(string.format)
        slots[slot] = string.hash << 32 | UInt64(truncatingIfNeeded: offset)
        count &+= 1
        if 3 &* count > slots.count { grow() }
        return (offset, true)
    }

    @inline(never)
    private mutating func grow() {
        var larger = Slab<UInt64>(repeating: 0, count: 2 * slots.count)
        for index in slots.indices where slots[index] != 0 {
            var slot = Int(slots[index] >> 32) & (larger.count - 1)
            while larger[slot] != 0 { slot = (slot + 1) & (larger.count - 1) }
            larger[slot] = slots[index]
        }
        slots = larger
    }

    /// Writes the strings and removes them.
    mutating func move(to writer: ColumnWriter, scratch: inout Buffer) {
        write(Vector(indicesBelow: count), to: writer, scratch: &scratch)
        removeAll()
    }

    /// Writes the strings with these numbers, in that order.
    mutating func write(_ selected: Vector, to writer: ColumnWriter, scratch table: inout Buffer) {
        layout.formats.removeAll()
        for number in selected { layout.formats.append(formats[row: Int(number), as: StringFormat.self]) }
        writer.write(table: layout.formats, width: MemoryLayout<StringFormat>.size)
        layout.arrange()
        let numbers = layout.numbers.view(of: UInt32.self)
        let allStarts = offsets.view(of: UInt32.self)
        let starts = Vector(count: selected.count) { allStarts[Int(selected[$0])] }
        for (format, rows) in layout.tables where format.length > 0 {
            table.removeAll()
            for row in rows {
                let start = Int(starts[Int(numbers[row])])
                let ahead = Int(starts[Int(numbers[min(row &+ 16, numbers.count &- 1)])])
                items.prefetch(ahead)
                items.prefetch(ahead &+ format.width &- 1)
                table.append(start..<start &+ format.width, of: items)
            }
            writer.write(table: table, width: format.width)
        }
    }

    mutating func removeAll() {
        // A journal's small frames must not pay for clearing the table of a large one.
        var slotCount = slots.count
        while slotCount > max(256, 32 * count) { slotCount /= 2 }
        slots.removeAll()
        slots.append(repeating: 0, count: slotCount)
        items.removeAll()
        offsets.removeAll()
        formats.removeAll()
        count = 0
    }
}
