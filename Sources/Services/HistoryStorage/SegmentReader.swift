// Reads the segments of one moment for scans. Damage costs the frame or the rest of the segment that has it, and is
// reported as a gap.

internal import History

struct SegmentReader: DiskSnapshot {
    let files: any SegmentSource
    let index: SegmentIndex
    let bytesMax: Int
    var diskLimit: Int = .max
    var writeError: String?
    /// nil for an archive.
    var damage: DirectoryDamage?

    /// Decompressing makes a byte of originals this many times as expensive as one in memory, and finding a batch costs
    /// as much as these bytes.
    private static let byteCost = 4.0, batchCost = 8_192.0

    var bytes: Int { index.fileBytes }
    var error: String? { damage?.stallError ?? writeError ?? damage?.error(in: index) }
    var isSlow: Bool { damage?.activity.isSlow ?? false }

    func extents(of layer: Int) -> [Extent] { index.segments[layer].map(\.extent).filter { $0.bytes > 0 } }

    func fileExtents(of layer: Int) -> [Extent] {
        index.segments[layer].filter { $0.extent.bytes > 0 }.map {
            Extent(interval: $0.extent.interval, bytes: $0.fileBytes, exemptLevels: 0)
        }
    }

    func missing(of layer: Int) -> Intervals {
        var missing = index.missing[layer]
        missing.insert(index.metadata.end(of: layer, until: index.until)..<historyTimeMax)
        return missing
    }

    func mergedTimes(of layer: Int) -> Intervals {
        let merged = index.segments[layer].filter { $0.isMerged(in: layer) }
        return Intervals(union: merged.map(\.extent.interval))
    }

    func cost(of layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?) -> Int {
        let segments = index.segments[layer].filter { $0.extent.interval.overlaps(interval) }
        guard !segments.isEmpty else { return 0 }
        // One batch shows which share of the frames the agents need.
        var share = 1.0
        if agentHashes != nil {
            let probe = SegmentScan(
                segment: segments[(segments.count - 1) / 2], interval: 0..<0, agentHashes: agentHashes)
            _ = probe.forEachBatch(of: layer, in: files) { file, batch, encoding in
                // Agents that happen to be missing in this batch may be in all others.
                share = max(
                    FrameSummary.share(of: agentHashes, in: try file.frames(of: batch).map(\.summary), encoding),
                    1.0 / 256)
                return false
            }
        }
        let byteCost = Layer.isOriginal(layer) ? SegmentReader.byteCost : 1
        return segments.reduce(0) { sum, segment in
            let all =
                Double(segment.extent.bytes) * share * byteCost + Double(segment.batchCount) * SegmentReader.batchCost
            return sum + Int(all * segment.extent.share(in: interval))
        }
    }

    func read(
        _ layer: Int, in interval: Range<Int64>, agentHashes: [ClosedRange<UInt64>]?, isCancelled: () -> Bool,
        _ body: (StoredFrame, FrameEncoding, Range<Int64>) -> Void
    ) -> Intervals {
        var unreadable = Intervals()
        for segment in index.segments[layer] where segment.extent.interval.overlaps(interval) && !isCancelled() {
            let wanted = interval.clamped(to: segment.extent.interval)
            // In a bucket, each section would take a request. Once damage is known, all queries must agree on its gap.
            let isUndamaged = damage?.numbers.contains(segment.number) == false
            // The parts before the end of a truncated file are intact.
            let allowsPartial = segment.isMerged(in: layer)
            let scan = SegmentScan(segment: segment, interval: wanted, agentHashes: agentHashes)
            let rest = scan.forEachBatch(of: layer, in: files, allowsPartial: allowsPartial) { file, batch, encoding in
                let readsSections = isUndamaged && !file.isTruncated
                let times = batch.header.interval.clamped(to: wanted)
                guard !times.isEmpty else { return true }
                func note(_ error: any Error) {
                    files.note(error, reading: segment.name)
                    unreadable.insert(times)
                }
                do {
                    for frame in try file.frames(of: batch) where frame.summary.mayContain(agentHashes) {
                        if isCancelled() { break }
                        do {
                            try file.read(frame, in: batch, bySection: readsSections) { body($0, encoding, times) }
                        } catch {
                            note(error)
                        }
                    }
                } catch {
                    note(error)
                }
                return !isCancelled()
            }
            unreadable.formUnion(rest)
        }
        return unreadable
    }
}

extension Segment {
    fileprivate func isMerged(in layer: Int) -> Bool { Layer.samples.contains(layer) && batchCount == 1 }
}
