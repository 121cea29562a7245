// The CRC-32 of zlib (RFC 1952 section 8). Where the processor has carry-less multiplication, zlib gets only the last
// bytes.

internal import CVectors
internal import CZlib

func checksum(_ bytes: [UInt8]) -> UInt32 { checksum(bytes, bytes.indices) }

func checksum(_ bytes: [UInt8], _ range: Range<Int>) -> UInt32 {
    bytes[range].withUnsafeBufferPointer { all in
        guard let start = all.baseAddress else { return 0 }
        var remainder = [UInt8](repeating: 0, count: Int(CVECTORS_CRC_BYTES))
        let foldedCount = cvectors_fold_crc32(start, all.count, &remainder)
        // The remainder includes the initial value. zlib inverts its argument, and so starts from zero.
        let folded = foldedCount == 0 ? 0 : crc32_z(uLong(UInt32.max), remainder, remainder.count)
        return UInt32(truncatingIfNeeded: crc32_z(folded, start + foldedCount, all.count - foldedCount))
    }
}
