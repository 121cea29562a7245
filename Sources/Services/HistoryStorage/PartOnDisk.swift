// Reads the sections of a part when a scan needs them.

internal import History

final class PartOnDisk: IndexedPart {
    private let file: SegmentFile, batch: SegmentFile.Batch, frame: Frame
    private let index: SectionIndex
    /// Why a read has failed.
    private(set) var failure: (any Error)?

    /// nil for a frame without a `SectionIndex`.
    init?(_ frame: Frame, in batch: SegmentFile.Batch, of file: SegmentFile) throws {
        let size = frame.summary.encodedBytes
        guard batch.header.encoding == .parts, size > SectionIndex.byteCount else { return nil }
        let last = try file.bytes(SectionIndex.byteCount, at: batch.offset(of: frame) + size - SectionIndex.byteCount)
        guard let index = SectionIndex(last, frameBytes: size) else { return nil }
        self.index = index
        self.file = file
        self.batch = batch
        self.frame = frame
    }

    var sections: [Range<Int>] { index.sections }
    var digest: Int { index.checksums.hashValue ^ index.sections.hashValue }

    func read(section: Int) throws -> [UInt8] {
        try notingFailure {
            let range = index.sections[section]
            let offset = batch.offset(of: frame) + range.lowerBound
            let bytes = try file.bytes(range.count + SamplePart.paddingBytes, at: offset)
            guard checksum(bytes, 0..<range.count) == index.checksums[section] else { throw DamagedSegment() }
            return bytes
        }
    }

    func readAll() throws -> [UInt8] { try notingFailure { try file.contents(of: frame, in: batch) } }

    private func notingFailure(_ read: () throws -> [UInt8]) throws -> [UInt8] {
        do { return try read() } catch {
            failure = error
            throw error
        }
    }
}
