// The results of a definition for the headers of one shape, by the bytes that it reads. A hash table with the bytes in
// its slots, so that a lookup reads one cache line.

internal import Bytes

/// What a definition makes of the samples with one header.
struct HeaderResult: BitwiseCopyable {
    /// The bits of the operand's number, or its hash for `count:`.
    var operand: UInt64 = 0
    /// 0 if it is not known, 1 if they do not match, 2 if they match and are not counted, or else their cell plus 3.
    var code: UInt32 = 0

    /// Negative if they are not counted.
    var cell: Int { Int(code) &- 3 }
}

final class HeaderCache {
    /// For each 32-bit word of a key, the offsets of its bytes in a stable header.
    private let wordBytes: [[Int]]
    /// Of the current table: the first words of all rows, then the second ones, and so on.
    private var keys = Buffer(), hashes = Buffer()
    /// A result, then the words.
    private var slots = Buffer()
    private let wordCount: Int, slotBytes: Int
    private var count = 0, capacity = 256, rowCount = 0
    /// Sources choose the headers, and must not be able to choose colliding ones.
    private let seed = UInt64.random(in: .min ... .max)

    private static let bytesMax = 6 << 20
    private static var resultBytes: Int { MemoryLayout<HeaderResult>.size }

    /// - Parameter offsets: of the bytes in a packet.
    init(offsets: Set<Int>) {
        let all = offsets.ordered().map { $0 + StableHeader.prefixBytes }
        wordBytes = stride(from: 0, to: all.count, by: 4).map { Array(all[$0...].prefix(4)) }
        (wordCount, slotBytes) = (wordBytes.count, HeaderCache.resultBytes + 4 * wordBytes.count)
        slots.append(zeros: capacity * slotBytes)
    }

    /// Reads the keys of a table's rows.
    func begin(_ columns: borrowing TableColumns) {
        rowCount = columns.count
        keys.removeAll()
        let hashes = hashes.reset(to: rowCount, of: UInt64.self)
        let seed = seed
        for bytes in wordBytes {
            columns.appendNumbers(from: bytes, to: &keys)
            let words: BufferView<UInt32> = keys.view(from: keys.count - 4 * rowCount, count: hashes.count)
            for row in hashes.indices { hashes[row] = HeaderCache.mix(hashes[row], words[row], seed) }
        }
    }

    /// Calls `body` with each row and its result.
    @inline(always)
    func lookUp(_ rows: Range<Int>, _ body: (Int, HeaderResult) -> Void) {
        let hashes = hashes.view(of: UInt64.self)
        let keys = keys.view(of: UInt32.self)
        let rowCount = rowCount
        for row in rows {
            let ahead = firstSlot(hashes[min(row &+ 24, hashes.count &- 1)])
            slots.prefetch(ahead)
            slots.prefetch(ahead &+ slotBytes &+ HeaderCache.resultBytes)
            body(row, slots[slot(hashes[row]) { keys[$0 &* rowCount &+ row] }])
        }
    }

    /// Does nothing when the cache is full.
    func insert(_ result: HeaderResult, forRow row: Int) {
        // Collisions cost more than cache misses, so the table is sparse while there is room.
        if 3 * count >= capacity, 2 * slots.count <= HeaderCache.bytesMax { grow() }
        if 8 * count < 5 * capacity { store(result, hashes[row: row]) { keys[row: $0 &* rowCount &+ row] } }
    }

    @inline(always)
    private static func mix(_ hash: UInt64, _ word: UInt32, _ seed: UInt64) -> UInt64 {
        let product = ((hash &+ seed) ^ UInt64(word)).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        return product.high ^ product.low
    }

    @inline(always)
    private func firstSlot(_ hash: UInt64) -> Int { (Int(hash >> 32) &* capacity) >> 32 &* slotBytes }

    /// The offset of the slot that has these words, or of a free one.
    @inline(always)
    private func slot(_ hash: UInt64, _ word: (Int) -> UInt32) -> Int {
        var slot = firstSlot(hash)
        while true {
            let stored: BufferView<UInt32> = slots.view(from: slot &+ HeaderCache.resultBytes, count: wordCount)
            if stored.indices.allSatisfy({ stored[$0] == word($0) }) || slots[slot, as: HeaderResult.self].code == 0 {
                return slot
            }
            slot = slot &+ slotBytes == slots.count ? 0 : slot &+ slotBytes
        }
    }

    @inline(always)
    private func store(_ result: HeaderResult, _ hash: UInt64, _ word: (Int) -> UInt32) {
        let slot = slot(hash, word)
        if slots[slot, as: HeaderResult.self].code == 0 { count += 1 }
        slots[slot] = result
        for index in 0..<wordCount { slots[slot + HeaderCache.resultBytes + 4 * index] = word(index) }
    }

    private func grow() {
        var old = Buffer()
        swap(&old, &slots)
        (count, capacity) = (0, min(4 * capacity, HeaderCache.bytesMax / slotBytes))
        slots.append(zeros: capacity * slotBytes)
        for slot in stride(from: 0, to: old.count, by: slotBytes) where old[slot, as: HeaderResult.self].code != 0 {
            let words: BufferView<UInt32> = old.view(from: slot + HeaderCache.resultBytes, count: wordCount)
            store(old[slot], words.indices.reduce(0) { HeaderCache.mix($0, words[$1], seed) }) { words[$0] }
        }
    }
}
