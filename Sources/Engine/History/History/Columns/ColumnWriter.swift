// Compresses tables whose rows have a fixed width. Each byte of the row is a column of its own, so constant fields and
// the high bytes of small numbers take no space, and zstd builds one code for each of the others.
//
//     frame   size of the head, compressed and not (32 bits each); the head as a zstd frame; long columns as a zstd
//             frame each
//     head    numbers and tables, in the order in which they were written
//     table   number of rows (32 bits); if not 0: the first row, a row of the bits that differ in any other, and for
//             each byte with such bits either its column, or the compressed size of a long one (32 bits)

internal import CZstd

@safe
final class ColumnWriter {
    /// Shorter columns would not repay a code of their own.
    static let longColumnRows = 256

    private let headContext = unsafe ZSTD_createCCtx(), columnContext = unsafe ZSTD_createCCtx()
    private var head = Buffer(), columns = Buffer(), scratch = Buffer()

    init() {
        guard unsafe headContext != nil, unsafe columnContext != nil else {
            fatalError("Failed to start zstd: out of memory")
        }
        unsafe ZSTD_CCtx_setParameter(headContext, ZSTD_c_compressionLevel, 1)
        // In a column, short matches are chance: they cost time and save nothing.
        for (parameter, value) in [(ZSTD_c_compressionLevel, 1 as Int32), (ZSTD_c_minMatch, 7), (ZSTD_c_hashLog, 8)] {
            unsafe ZSTD_CCtx_setParameter(columnContext, parameter, value)
        }
    }

    deinit {
        unsafe ZSTD_freeCCtx(headContext)
        unsafe ZSTD_freeCCtx(columnContext)
    }

    func write(_ number: UInt64) { head.append(number) }

    func write(bytes: RawSpan) { head.append(bytes: bytes) }

    /// - Parameter width: of a row; a multiple of 8.
    func write(table rows: borrowing Buffer, width: Int) {
        let count = rows.count / width
        head.append(UInt32(count))
        guard count > 0 else { return }
        head.append(0..<width, of: rows)
        let differences = head.count
        let table = unsafe rows.address(0, count * width)
        head.append(zeros: width)
        for start in stride(from: 0, to: count, by: 64) {
            for offset in stride(from: 0, to: width, by: 8) {
                let first: UInt64 = rows[offset]
                var bits: UInt64 = head[differences + offset]
                for row in start..<min(start + 64, count) {
                    // In bounds: within a row of the table.
                    bits |=
                        first ^ (unsafe table.loadUnaligned(fromByteOffset: row &* width &+ offset, as: UInt64.self))
                }
                head[differences + offset] = bits
            }
        }
        let varying = (0..<width).filter { head[differences + $0, as: UInt8.self] != 0 }
        scratch.removeAll()
        let transposed = unsafe scratch.extend(by: varying.count * count)
        forEachCell(of: varying, rows: count, width: width) { inTable, inColumns in
            unsafe transposed.storeBytes(
                of: table.load(fromByteOffset: inTable, as: UInt8.self), toByteOffset: inColumns, as: UInt8.self)
        }
        guard count >= ColumnWriter.longColumnRows else { return head.append(0..<scratch.count, of: scratch) }
        for column in varying.indices {
            head.append(
                unsafe ColumnWriter.compress(transposed + column * count, count, with: columnContext, to: &columns))
        }
    }

    /// One byte of each row as a zstd frame, apart from the current frame.
    func compress(plane: [UInt8]) -> [UInt8] {
        scratch.removeAll()
        _ = unsafe ColumnWriter.compress(plane, plane.count, with: columnContext, to: &scratch)
        return scratch.array
    }

    /// Returns the frame, and begins the next one.
    func finish() -> [UInt8] {
        scratch.removeAll()
        scratch.append(0 as UInt32)
        scratch.append(UInt32(head.count))
        let headBytes = unsafe ColumnWriter.compress(
            head.address(0, head.count), head.count, with: headContext, to: &scratch)
        scratch[0] = headBytes
        scratch.append(0..<columns.count, of: columns)
        head.removeAll()
        columns.removeAll()
        return scratch.array
    }

    private static func compress(
        _ bytes: UnsafeRawPointer, _ count: Int, with context: OpaquePointer?, to output: inout Buffer
    ) -> UInt32 {
        let start = output.count
        let room = ZSTD_compressBound(count)
        let size = unsafe ZSTD_compress2(context, output.extend(by: room), room, bytes, count)
        // With this much room, nothing else can fail.
        guard ZSTD_isError(size) == 0 else { fatalError("Failed to compress the history: out of memory") }
        output.removeAll(from: start + size)
        return UInt32(size)
    }
}

/// Calls `body` with the offset of each byte of some columns in their table, and its offset when the columns follow
/// each other. Takes a few rows at a time, which stay in the processor's first cache.
@inline(__always)
func forEachCell(of columns: [Int], rows count: Int, width: Int, _ body: (_ inTable: Int, _ inColumns: Int) -> Void) {
    for first in stride(from: 0, to: count, by: 256) {
        for (number, column) in columns.enumerated() {
            let start = number &* count
            for row in first..<min(first + 256, count) { body(row &* width &+ column, start &+ row) }
        }
    }
}
