// The sizes of segments and objects grow with the directory, because the index and the manifest list each of them.

struct SegmentSizes {
    /// The size at which a segment is closed.
    let segmentBytes: Int
    /// A smaller segment counts as this much against the limit, which bounds the number of segments.
    let chargedBytesMin: Int
    /// The size of a segment's objects in the bucket. The last one of a growing segment is uploaded repeatedly.
    let partBytes: Int

    /// Eviction deletes entire segments, so a full directory should have at least this many.
    private static let fullSegmentsMin = 256
    private static let fullSegmentsMax = 1 << 16
    /// Each restart leaves a small segment in every layer.
    private static let segmentsMax = 1 << 18
    private static let usualSegmentBytes = 16 << 10...64 << 20
    private static let partBytesMin = 1 << 20, partsMax = 1 << 21

    /// - Parameter capacity: the limit of the directory or the size of its disk, whichever is less.
    init(capacity: Int) {
        let usual = Self.usualSegmentBytes
        let preferred = min(max(capacity / Self.fullSegmentsMin, usual.lowerBound), usual.upperBound)
        segmentBytes = max(preferred, capacity / Self.fullSegmentsMax)
        chargedBytesMin = capacity / Self.segmentsMax
        var partBytes = Self.partBytesMin
        while capacity / partBytes > Self.partsMax { partBytes *= 2 }
        self.partBytes = partBytes
    }
}
