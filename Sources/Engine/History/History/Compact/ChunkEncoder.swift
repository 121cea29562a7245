// Encodes the entries of some blocks as frames. They are sorted by the hash of their agent, which puts similar samples
// next to each other, and lets a query for one agent skip frames.

internal import Bytes

/// The raw values are stored on disk.
package enum FrameEncoding: UInt8, Sendable {
    /// Entries as they are in a block.
    case uncompressed = 1
    /// The same as the head of a `ColumnWriter`'s frame.
    case entries
    /// Samples as releases 0.3 and 0.4 wrote them.
    case sampleRows
    case polls, rollups
    /// Rows instead of entries; see ``SummaryFrame``.
    case summary
    case usage
    /// Samples in columns; see ``SamplePart``.
    case parts
    /// Like `entries`, but with checkpoints or gaps, so that its header shows that a batch has no payload.
    case counters

    var hasSamples: Bool { self == .parts || self == .sampleRows }
}

package struct FrameSummary: Sendable {
    package let hashes: ClosedRange<UInt64>
    package let agentCount: Int
    /// Size of the entries in their blocks, and of the frame.
    package let bytes: Int, encodedBytes: Int

    package init(hashes: ClosedRange<UInt64>, agentCount: Int, bytes: Int, encodedBytes: Int) {
        self.hashes = hashes
        self.agentCount = agentCount
        self.bytes = bytes
        self.encodedBytes = encodedBytes
    }

    /// - Parameter agentHashes: nil for all agents.
    package func mayContain(_ agentHashes: [ClosedRange<UInt64>]?) -> Bool {
        agentHashes?.contains { $0.overlaps(hashes) } ?? true
    }

    /// An estimate of the share of the work of scanning these frames that some agents cause.
    package static func share(
        of agentHashes: [ClosedRange<UInt64>]?, in frames: [FrameSummary], _ encoding: FrameEncoding
    ) -> Double {
        guard let agentHashes else { return 1 }
        // Decoding samples takes a small part of the time that evaluating them does.
        let decoding = encoding.hasSamples ? 1.0 / 12 : 1
        let bytes = frames.reduce(0.0) { sum, frame in
            let count = agentHashes.count { $0.overlaps(frame.hashes) }
            return count == 0
                ? sum : sum + Double(frame.bytes) * min(1, decoding + Double(count) / Double(max(1, frame.agentCount)))
        }
        return bytes / Double(max(1, frames.reduce(0) { $0 + $1.bytes }))
    }
}

package struct EncodedChunk: Sendable {
    package let encoding: FrameEncoding
    package var extent: Extent
    package var frames: [(summary: FrameSummary, bytes: [UInt8])] = []
}

/// Used by one thread at a time.
package final class ChunkEncoder {
    private struct Item: BitwiseCopyable {
        let hash: UInt64
        let slice: Int32, start: Int32, end: Int32

        var range: Range<Int> { Int(start)..<Int(end) }
    }

    private let writer = ColumnWriter()
    private var items = Buffer(), scratch = Buffer()
    private var samples = SampleEncoder()
    private var entries = EntryTable(), ports = PortTable(), hours = PortHourTable()

    /// Larger frames of samples repeat more headers, but need more memory to write and to read. Unit: bytes of entries.
    static let frameBytesMax = 24 << 20

    package init() {}

    /// nil without entries.
    package func encode(_ slices: [BlockSlice], as encoding: FrameEncoding) -> EncodedChunk? {
        let blocks = slices.map { Uncounted($0.block) }
        defer { extendLifetime(slices) }
        guard let extent = list(slices.map(\.range), of: blocks) else { return nil }
        let items = sortedItems(sliceCount: slices.count)
        let limit = encoding == .parts ? ChunkEncoder.frameBytesMax : encoding == .entries ? 64 << 10 : 256 << 10
        let frameBytes = extent.bytes / (extent.bytes / limit + 1)
        var chunk = EncodedChunk(encoding: encoding, extent: extent)
        var first = 0
        var bytes = 0
        var agentCount = 0
        for (index, item) in items.enumerated() {
            let next = items[min(index + 2, items.count - 1)]
            blocks[Int(next.slice)].with { $0.withBytes { $0.extracting(next.range).prefetch() } }
            blocks[Int(item.slice)].with { $0.withBytes { add($0.extracting(item.range), encoding) } }
            bytes += item.range.count
            if index == first || item.hash != items[index - 1].hash { agentCount += 1 }
            let isFull = bytes >= frameBytes || samples.count >= SamplePart.sampleCountTarget
            guard isFull || index == items.count - 1 else { continue }
            let frame = finish(encoding)
            let hashes = items[first].hash...item.hash
            chunk.frames.append(
                (FrameSummary(hashes: hashes, agentCount: agentCount, bytes: bytes, encodedBytes: frame.count), frame))
            (first, bytes, agentCount) = (index + 1, 0, 0)
        }
        return chunk
    }

    /// Sets `items`. Each entry's position follows from the one before, so the blocks take turns, and their cache
    /// misses overlap.
    private func list(_ ranges: [Range<Int>], of blocks: [Uncounted<Block>]) -> Extent? {
        var ranges = ranges
        var open = Array(ranges.indices)
        var extent: Extent?
        items.removeAll()
        while !open.isEmpty {
            for slice in open {
                let start = ranges[slice].lowerBound
                let limit = ranges[slice].upperBound
                let entry = blocks[slice].with { block in
                    block.withBytes { bytes in
                        let entry = Entry.read(bytes.extracting(first: limit), at: start)
                        bytes.extracting(droppingFirst: start + (entry?.byteCount ?? 0)).extracting(first: 65)
                            .prefetch()
                        return entry
                    }
                }
                ranges[slice] = ranges[slice].dropFirst(entry?.byteCount ?? limit)
                guard let entry else { continue }
                items.append(
                    Item(
                        hash: entry.agent.stableHash, slice: Int32(slice), start: Int32(start),
                        end: Int32(start + entry.byteCount)))
                let own = Extent(
                    interval: entry.arrival..<entry.arrival + 1, bytes: entry.byteCount,
                    exemptLevels: entry.exemptLevels)
                extent = extent?.adding(own) ?? own
            }
            open.removeAll { ranges[$0].isEmpty }
        }
        return extent
    }

    /// By hash, and then in the order of recording. The radix passes leave next to nothing for the comparisons.
    private func sortedItems(sliceCount: Int) -> [Item] {
        items.sort(keyCount: sliceCount, scratch: &scratch) { (item: Item) in Int(item.slice) }
        for shift in [40, 48, 56] as [UInt64] {
            items.sort(keyCount: 256, scratch: &scratch) { (item: Item) in Int(item.hash &>> shift & 255) }
        }
        let all = items.view(of: Item.self)
        return all.indices.map { all[$0] }.sorted { $0.hash < $1.hash }
    }

    private func add(_ bytes: RawSpan, _ encoding: FrameEncoding) {
        Entry.forEach(in: bytes) { entry, _ in
            let payload = bytes.extracting(Entry.headerBytes..<bytes.byteCount)
            switch encoding {
            case .parts: samples.add(entry, payload)
            case .polls, .rollups:
                entries.append(entry, itemCount: ports.add(entry, payload, isRollup: encoding == .rollups))
            case .usage: entries.append(entry, itemCount: hours.add(payload))
            case .entries, .counters, .uncompressed, .summary, .sampleRows: writer.write(bytes: bytes)
            }
        }
    }

    private func finish(_ encoding: FrameEncoding) -> [UInt8] {
        switch encoding {
        case .parts: return samples.finish(with: writer)
        case .polls, .rollups:
            entries.move(to: writer)
            ports.move(to: writer, isRollup: encoding == .rollups)
        case .usage:
            entries.move(to: writer)
            hours.move(to: writer)
        case .entries, .counters, .uncompressed, .summary, .sampleRows: break
        }
        return writer.finish()
    }
}
