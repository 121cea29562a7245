// Reads what `ColumnWriter` wrote. Frames come from disk, so every size is checked.

internal import Bytes
internal import CZstd

struct DamagedFrame: Error {}

@safe
final class ColumnReader {
    private let context = unsafe ZSTD_createDCtx()
    private var frame = Buffer(), scratch = Buffer()
    private(set) var head = Buffer()
    private var headOffset = 0, frameOffset = 0
    /// What the rest of the frame may still expand to.
    private var bytesLeft = 0

    /// More than any frame that `ChunkEncoder` writes.
    private static let expandedBytesMax = 4 * ChunkEncoder.frameBytesMax

    init() { if unsafe context == nil { fatalError("Failed to start zstd: out of memory") } }

    deinit { unsafe ZSTD_freeDCtx(context) }

    func begin(_ bytes: RawSpan) throws {
        guard bytes.byteCount >= 8 else { throw DamagedFrame() }
        frame.removeAll()
        frame.append(bytes: bytes)
        head.removeAll()
        (headOffset, frameOffset, bytesLeft) = (0, 8, ColumnReader.expandedBytesMax)
        let size = Int(frame[4, as: UInt32.self])
        try spend(size)
        try unsafe decompress(Int(frame[0, as: UInt32.self]), to: head.extend(by: size), size)
    }

    func number() throws -> UInt64 { head[try take(8)] }

    /// Appends the rows of the next table.
    /// - Parameter isWanted: whether a byte of the row is needed. The others have the value of the first row.
    /// - Returns: the number of rows.
    @discardableResult
    func read(table rows: inout Buffer, width: Int, isWanted: (_ offset: Int) -> Bool = { _ in true }) throws -> Int {
        let count = Int(head[try take(4), as: UInt32.self])
        guard count > 0 else { return 0 }
        let first = try take(width), differences = try take(width)
        try spend(count * width)
        var varying: [Int] = []
        scratch.removeAll()
        for column in 0..<width where head[differences + column, as: UInt8.self] != 0 {
            if isWanted(column) { varying.append(column) }
            try readColumn(count, isWanted: varying.last == column)
        }
        let table = unsafe rows.extend(by: count * width), columns = unsafe scratch.address(0, varying.count * count)
        unsafe table.copyMemory(from: head.address(first, width), byteCount: width)
        var filled = 1
        while filled < count {
            let copied = min(filled, count - filled, 128)
            // In bounds: rows of the table.
            unsafe (table + filled * width).copyMemory(from: table, byteCount: copied * width)
            filled += copied
        }
        forEachCell(of: varying, rows: count, width: width) { inTable, inColumns in
            unsafe table.storeBytes(of: columns.load(fromByteOffset: inColumns, as: UInt8.self), toByteOffset: inTable, as: UInt8.self)
        }
        return count
    }

    private func readColumn(_ count: Int, isWanted: Bool) throws {
        if count < ColumnWriter.longColumnRows {
            let start = try take(count)
            if isWanted { scratch.append(start..<start + count, of: head) }
        } else {
            let size = Int(head[try take(4), as: UInt32.self])
            if isWanted { try unsafe decompress(size, to: scratch.extend(by: count), count) } else { frameOffset += size }
        }
    }

    private func take(_ count: Int) throws -> Int {
        guard count <= head.count - headOffset else { throw DamagedFrame() }
        headOffset += count
        return headOffset - count
    }

    private func spend(_ count: Int) throws {
        bytesLeft -= count
        guard bytesLeft >= 0 else { throw DamagedFrame() }
    }

    private func decompress(_ size: Int, to target: UnsafeMutableRawPointer, _ count: Int) throws {
        guard size <= frame.count - frameOffset,
            unsafe ZSTD_decompressDCtx(context, target, count, frame.address(frameOffset, size), size) == count
        else { throw DamagedFrame() }
        frameOffset += size
    }
}
