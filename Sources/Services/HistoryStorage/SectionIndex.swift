// The end of a large part on disk, with which a scan reads and verifies only the sections that it needs.
//
//     for each section: offset, size and CRC-32; then the CRC-32 of these, and "WHSI" (32 bits each, big-endian)
//
// It follows the part's padding. The checksum of the frame includes it.

internal import Bytes
internal import History

struct SectionIndex {
    private(set) var sections: [Range<Int>] = []
    private(set) var checksums: [UInt32] = []

    /// A smaller part is read as quickly at once.
    static let partBytesMin = 64 << 10
    static let byteCount = tableBytes + 8
    private static let rowBytes = 12, tableBytes = SamplePart.sectionCount * rowBytes
    private static let magic: UInt32 = 0x5748_5349

    /// The part as it is stored.
    static func appended(to part: [UInt8], ifAtLeast bytesMin: Int = partBytesMin) -> [UInt8] {
        guard part.count >= bytesMin, let sections = try? StoredFrame.copy(part).sections else { return part }
        var index: [UInt8] = []
        for range in sections {
            for word in [UInt32(range.lowerBound), UInt32(range.count), checksum(part, range)] {
                index.append(bigEndian: word)
            }
        }
        for word in [checksum(index), magic] { index.append(bigEndian: word) }
        return part + index
    }

    /// nil unless these last bytes of a frame are an intact index.
    init?(_ bytes: [UInt8], frameBytes: Int) {
        func word(at offset: Int) -> UInt32 { (try? bytes.span.bytes.uint32(at: offset)) ?? 0 }
        guard word(at: Self.tableBytes + 4) == Self.magic else { return nil }
        guard word(at: Self.tableBytes) == checksum(bytes, 0..<Self.tableBytes) else { return nil }
        for row in stride(from: 0, to: Self.tableBytes, by: Self.rowBytes) {
            let start = Int(word(at: row))
            let end = start + Int(word(at: row + 4))
            guard start >= sections.last?.upperBound ?? 0, end <= frameBytes - Self.byteCount else { return nil }
            sections.append(start..<end)
            checksums.append(word(at: row + 8))
        }
    }
}
