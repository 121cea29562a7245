// How much of its file system the history may take. It leaves a reserve free, and never shrinks to make room for other
// programs: one that keeps writing would displace all of it.

internal import DataFiles

struct DiskBudget {
    private let directory: DataDirectory
    /// The largest size that the history has had within its budget.
    private var peakBytes: Int

    private static let blockBytes = 4 << 10
    /// Even a small flush begins a block in many files, which exceeds the reserve of a tiny disk.
    private static let flushBytes = 32 * blockBytes, flushesPerDiskMin = 8

    /// - Parameter bytes: the size of the history.
    init(_ directory: DataDirectory, bytes: Int) { (self.directory, peakBytes) = (directory, bytes) }

    /// `Int.max` if the file system does not report its size.
    var totalBytes: Int { directory.space?.total ?? .max }

    static func reserve(of totalBytes: Int) -> Int { min(totalBytes / 20, 1 << 30) }

    /// The size to which the history may grow. From there on, it replaces its oldest segments.
    /// - Parameter bytes: its current size.
    func limit(at bytes: Int, fileCount: Int) -> Int {
        guard let space = directory.space else { return .max }
        let flushRoom = min(Self.flushBytes, space.total / Self.flushesPerDiskMin)
        let reserve = max(Self.reserve(of: space.total), flushRoom)
        let besideOthers = max(peakBytes, bytes, bytes + space.free - reserve)
        // Earlier releases filled their disk completely. Each file takes up to one block more than its size.
        let alone = space.total - reserve - fileCount * Self.blockBytes - otherFileBytes
        return min(besideOthers, alone)
    }

    /// The room that the history takes besides its segments.
    private var otherFileBytes: Int {
        let names = SegmentIndex.fileNames + DetailFile.allCases.flatMap(\.fileNames)
        let sizes = names.compactMap { FileIdentity(path: "\(directory.path)/\($0)")?.sizeBytes }
        return sizes.reduce(0) { $0 + ($1 / Self.blockBytes + 1) * Self.blockBytes }
    }

    mutating func note(bytes: Int) { peakBytes = max(peakBytes, bytes) }

    /// Half of the reserve may be used, because new segments are written before old ones are deleted.
    func checkRoom(for bytes: Int) throws(StoreError) {
        guard let space = directory.space, space.free - bytes < DiskBudget.reserve(of: space.total) / 2 else { return }
        throw StoreError(
            .diskFull, "cannot write to \(directory.path): the disk is nearly full (\(space.free >> 10)K free)")
    }
}
