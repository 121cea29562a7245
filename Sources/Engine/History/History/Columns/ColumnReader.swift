// Reads what `ColumnWriter` wrote. Frames come from disk, so every size is checked.

internal import Bytes
internal import CZstd

struct DamagedFrame: Error {}

@safe
final class ColumnReader {
    private let context = unsafe ZSTD_createDCtx()
    private var frame = Buffer()
    /// The columns of the table that was read last.
    private(set) var columns = TableColumns()
    private(set) var head = Buffer()
    private var headOffset = 0, frameOffset = 0
    /// What the rest of the frame may still expand to.
    private var bytesLeft = 0

    /// More than any frame that `ChunkEncoder` writes.
    static let expandedBytesMax = 4 * ChunkEncoder.frameBytesMax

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
        try unsafe decompress(takeCompressed(Int(frame[0, as: UInt32.self])), to: head.extend(by: size), size)
    }

    func begin(frame: StoredFrame) throws { try begin(frame: frame.bytes) }

    func begin(frame: [UInt8]) throws {
        // Any bytes are valid values.
        try begin(unsafe frame.span.bytes)
    }

    func number() throws -> UInt64 { head[try take(8)] }

    /// Lets `body` read ahead, and returns to the current position.
    func peek<Result>(_ body: () throws -> Result) rethrows -> Result {
        let position = (headOffset, frameOffset, bytesLeft)
        defer { (headOffset, frameOffset, bytesLeft) = position }
        return try body()
    }

    /// The inverse of ``ColumnWriter/compress(plane:)``.
    func decompress(_ bytes: RawSpan, count: Int) throws -> [UInt8] {
        try unsafe Array(unsafeUninitializedCapacity: count) { plane, initialized in
            let target = plane.baseAddress
            let size = unsafe bytes.withUnsafeBytes {
                unsafe ZSTD_decompressDCtx(context, target, count, $0.baseAddress, $0.count)
            }
            guard size == count else { throw DamagedFrame() }
            initialized = count
        }
    }

    /// Appends the rows of the next table.
    /// - Returns: the number of rows.
    @discardableResult
    func read(table rows: inout Buffer, width: Int) throws -> Int {
        let count = try readColumns(width: width)
        columns.appendRows(to: &rows)
        return count
    }

    /// The same, but it only sets ``columns``.
    /// - Parameter isWanted: whether a byte of the row is needed. The others have the value of the first row.
    func readColumns(width: Int, isWanted: (_ offset: Int) -> Bool = { _ in true }) throws -> Int {
        let count = Int(head[try take(4), as: UInt32.self])
        let width = count == 0 ? 0 : width
        let first = try take(2 * width)
        try spend(count * width)
        columns.begin(count: count, firstRow: first..<first + width, of: head)
        for offset in 0..<width where head[first + width + offset, as: UInt8.self] != 0 {
            let isShort = count < ColumnWriter.longColumnRows
            let range = try isShort ? take(count)..<headOffset : takeCompressed(Int(head[take(4), as: UInt32.self]))
            guard isWanted(offset) else { continue }
            try columns.addColumn(at: offset) { cells in
                if isShort {
                    cells.append(range, of: head)
                } else {
                    try unsafe decompress(range, to: cells.extend(by: count), count)
                }
            }
        }
        return count
    }

    private func takeCompressed(_ size: Int) throws -> Range<Int> {
        guard size <= frame.count - frameOffset else { throw DamagedFrame() }
        frameOffset += size
        return frameOffset - size..<frameOffset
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

    private func decompress(_ range: Range<Int>, to target: UnsafeMutableRawPointer, _ count: Int) throws {
        guard
            unsafe ZSTD_decompressDCtx(
                context, target, count, frame.address(range.lowerBound, range.count), range.count) == count
        else {
            throw DamagedFrame()
        }
    }
}
