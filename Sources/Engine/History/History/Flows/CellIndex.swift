// Numbers the cells of a flow query. A cell is a flow key together with what the aggregation mode distinguishes: the
// data source, the agent, the direction, or nothing. A hash table with open addressing, which allocates nothing per
// cell.

internal import AgentRecords
internal import Bytes
internal import QueryScope
internal import SFlow
internal import Vectors
internal import Wire

struct CellOrigin: Equatable, Sendable, BitwiseCopyable {
    enum Kind: UInt8, Sendable, WireCodable {
        case anywhere, ingress, egress, numbered, named
        /// For `dedup`: the counted traffic that may be repeated, and the uncounted traffic that may be new.
        case maybeRepeated, maybeNew
    }

    var agent = IPAddress(v4: 0)
    var kind = Kind.anywhere
    /// The class and index of a numbered data source. The name of a custom flow's data source precedes the key instead,
    /// and this is its length.
    var source: UInt64 = 0

    var nameBytes: Int { kind == .named ? Int(source) : 0 }
}

struct CellIndex: Sendable {
    private struct Cell: Sendable, BitwiseCopyable {
        let origin: CellOrigin
        let start: Int32, count: Int32

        var range: Range<Int> { Int(start)..<Int(start) + Int(count) }
    }

    /// A slot of the hash table. It has a part of the cell's hash, so that a search reads no other cells: they are
    /// rarely in the cache.
    private struct Slot: Sendable, BitwiseCopyable {
        var tag: UInt32 = 0
        /// -1 if the slot is free.
        var number: Int32 = -1
    }

    private var cells: [Cell] = []
    private var bytes: [UInt8] = []
    /// The hash table. At most half of its slots are used.
    private var slots = [Slot](repeating: Slot(), count: CellIndex.slotCountMin)
    /// Senders choose the keys, and must not be able to choose colliding ones.
    private let seed = UInt64.random(in: .min ... .max)

    private static var slotCountMin: Int { 64 }

    var count: Int { cells.count }
    var keyBytes: Int { bytes.count }
    var byteCount: Int { keyBytes + count * MemoryLayout<Cell>.stride + slots.count * MemoryLayout<Slot>.stride }

    func origin(_ number: Int) -> CellOrigin { cells[number].origin }

    /// Calls `body` with the bytes that identify the cell together with its origin.
    func withBytes<Result>(_ number: Int, _ body: (RawSpan) -> Result) -> Result {
        // Any bytes are valid values.
        body(unsafe bytes.span.bytes.extracting(cells[number].range))
    }

    /// The packed flow key.
    func key(_ number: Int) -> ArraySlice<UInt8> {
        bytes[cells[number].range].dropFirst(cells[number].origin.nameBytes)
    }

    /// nil unless the cell belongs to one data source.
    func place(_ number: Int) -> Place? {
        let origin = origin(number)
        switch origin.kind {
        case .anywhere, .ingress, .egress, .maybeRepeated, .maybeNew: return nil
        case .numbered:
            let source = DataSource(
                classNumber: UInt32(origin.source >> 32), index: UInt32(truncatingIfNeeded: origin.source))
            return Place(agent: origin.agent, source: .numbered(source))
        case .named:
            let name = String(decoding: bytes[cells[number].range].prefix(origin.nameBytes), as: UTF8.self)
            return Place(agent: origin.agent, source: .named(name))
        }
    }

    func number(of key: RawSpan, _ origin: CellOrigin) -> Int? {
        let number = slots[slot(of: key, origin, hash(key, origin))].number
        return number < 0 ? nil : Int(number)
    }

    /// The cell that has no origin and the flow key of another index's cell.
    func numberOfKey(_ cell: Int, of other: CellIndex) -> Int? {
        other.withBytes(cell) { number(of: $0.extracting(droppingFirst: other.origin(cell).nameBytes), CellOrigin()) }
    }

    /// The number of a cell; a new one gets the next number.
    mutating func insert(_ key: RawSpan, _ origin: CellOrigin) -> Int {
        let hash = hash(key, origin)
        let slot = slot(of: key, origin, hash)
        if slots[slot].number >= 0 { return Int(slots[slot].number) }
        slots[slot] = Slot(tag: hash, number: Int32(cells.count))
        cells.append(Cell(origin: origin, start: Int32(bytes.count), count: Int32(key.byteCount)))
        // The buffer is only read during the call.
        unsafe key.withUnsafeBytes { unsafe bytes.append(contentsOf: $0) }
        if cells.count * 2 > slots.count { resize(to: 2 * slots.count) }
        return cells.count - 1
    }

    mutating func insert(_ number: Int, of other: CellIndex) -> Int {
        other.withBytes(number) { insert($0, other.origin(number)) }
    }

    /// Inserts the flow key of another index's cell, without its origin.
    mutating func insertKey(_ number: Int, of other: CellIndex) -> Int {
        other.withBytes(number) { insert($0.extracting(other.origin(number).nameBytes..<$0.byteCount), CellOrigin()) }
    }

    @inline(__always)
    private func slot(of key: RawSpan, _ origin: CellOrigin, _ hash: UInt32) -> Int {
        var slot = Int(hash) & (slots.count - 1)
        while slots[slot].number >= 0 {
            if slots[slot].tag == hash {
                let cell = cells[Int(slots[slot].number)]
                if cell.origin == origin, Int(cell.count) == key.byteCount, isStored(key, at: Int(cell.start)) { break }
            }
            slot = (slot + 1) & (slots.count - 1)
        }
        return slot
    }

    @inline(__always)
    private func isStored(_ key: RawSpan, at start: Int) -> Bool {
        // Any bytes are valid values.
        let stored = unsafe bytes.span.bytes.extracting(start..<start + key.byteCount)
        for offset in stride(from: 0, to: key.byteCount, by: 8)
        where key.bigEndianWord(at: offset) != stored.bigEndianWord(at: offset) {
            return false
        }
        return true
    }

    @inline(__always)
    private func hash(_ key: RawSpan, _ origin: CellOrigin) -> UInt32 {
        func mix(_ state: UInt64, _ word: UInt64) -> UInt64 {
            let product = (state ^ word).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
            return (product.high ^ product.low) &+ seed
        }
        var hash =
            origin.kind == .anywhere ? seed : mix(mix(mix(seed, origin.agent.high), origin.agent.low), origin.source)
        for offset in stride(from: 0, to: key.byteCount, by: 8) { hash = mix(hash, key.bigEndianWord(at: offset)) }
        return UInt32(truncatingIfNeeded: mix(hash, UInt64(key.byteCount) << 8 | UInt64(origin.kind.rawValue)))
    }

    mutating func reserve(_ count: Int) {
        cells.reserveCapacity(count)
        var slotCount = slots.count
        while slotCount < 2 * count { slotCount *= 2 }
        if slotCount > slots.count { resize(to: slotCount) }
    }

    mutating func reserve(keyBytes: Int) { bytes.reserveCapacity(keyBytes) }

    /// Removes the other cells, without a copy of the keys. The cells retain their order.
    /// - Returns: the new number of each retained cell, by its former one.
    mutating func retain(_ isRetained: [Bool]) -> Vector {
        var numbers = Vector(zeros: count)
        var retainedCount = 0
        var end = 0
        for number in cells.indices where isRetained[number] {
            let cell = cells[number]
            // Both ranges are within the array, and `copyMemory` allows them to overlap.
            unsafe bytes.withUnsafeMutableBytes { all in
                let target = unsafe UnsafeMutableRawBufferPointer(rebasing: all[end..<cell.range.upperBound])
                unsafe target.copyMemory(from: UnsafeRawBufferPointer(rebasing: all[cell.range]))
            }
            cells[retainedCount] = Cell(origin: cell.origin, start: Int32(end), count: cell.count)
            numbers[number] = UInt32(retainedCount)
            retainedCount += 1
            end += Int(cell.count)
        }
        cells.removeLast(count - retainedCount)
        bytes.removeLast(keyBytes - end)
        for slot in slots.indices where slots[slot].number >= 0 {
            let former = Int(slots[slot].number)
            slots[slot].number = isRetained[former] ? Int32(numbers[former]) : -1
        }
        var slotCount = Self.slotCountMin
        while slotCount < 2 * count { slotCount *= 2 }
        resize(to: slotCount)
        return numbers
    }

    private mutating func resize(to slotCount: Int) {
        let used = slots
        slots = [Slot](repeating: Slot(), count: slotCount)
        for one in used where one.number >= 0 {
            var slot = Int(one.tag) & (slots.count - 1)
            while slots[slot].number >= 0 { slot = (slot + 1) & (slots.count - 1) }
            slots[slot] = one
        }
    }
}

extension CellIndex: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(bytes: bytes)
        writer.write(unsigned: UInt64(cells.count))
        for cell in cells {
            writer.write(byte: cell.origin.kind.rawValue)
            writer.write(cell.origin.agent)
            writer.write(unsigned: cell.origin.source)
            writer.write(unsigned: UInt64(cell.count))
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let all = try reader.byteArray()
        var start = 0
        let cellCount = try reader.count(minimumBytes: 5)
        reserve(min(cellCount, FlowCells.countMax))
        bytes.reserveCapacity(all.count)
        for number in 0..<cellCount {
            // The generic `value()` is not specialized across modules, and would take most of the time.
            guard let kind = CellOrigin.Kind(rawValue: try reader.byte()) else { throw reader.fault(.badValue) }
            let origin = CellOrigin(agent: try IPAddress(from: &reader), kind: kind, source: try reader.unsigned())
            let count = try reader.quantity()
            // Any bytes are valid values.
            guard count <= all.count - start, kind != .named || origin.source <= count,
                insert(unsafe all.span.bytes.extracting(start..<start + count), origin) == number
            else { throw reader.fault(.badValue) }
            start += count
        }
    }
}
