// What a failing disk has not accepted. A backup takes it from memory, as segments that only the backup has.

internal import History

struct UnwrittenBatch: Sendable {
    let layer: Int
    /// A chunk is copied only when its turn comes.
    let encoded: @Sendable () -> EncodedChunk
}

extension SegmentIndex {
    /// Lists a batch in the last segment of its layer, or else in a new one.
    /// - Parameter firstNumber: segments with lower numbers are files, and are not continued.
    /// - Returns: the segment's name, and the bytes to append to it.
    mutating func add(_ batch: UnwrittenBatch, from firstNumber: Int, sizes: SegmentSizes) -> (String, [UInt8]) {
        let chunk: EncodedChunk = batch.encoded()
        let bytes: [UInt8] = BatchHeader.batch(of: chunk)
        func hasRoom(_ segment: Segment) -> Bool {
            segment.fileBytes < sizes.segmentBytes && segment.batchCount < SegmentSet.batchesMax
        }
        if !(segments[batch.layer].last.map { $0.number >= firstNumber && hasRoom($0) } ?? false) {
            let empty: Extent = Extent(interval: until..<until, bytes: 0, exemptLevels: 0)
            segments[batch.layer].append(Segment(number: nextNumber, extent: empty))
            nextNumber += 1
        }
        let last: Int = segments[batch.layer].count - 1
        segments[batch.layer][last].add(batchBytes: bytes.count, chunk.extent)
        return (segments[batch.layer][last].name, bytes)
    }
}
