// How much of its file system the history may take. It leaves a reserve free, and never shrinks to make room for other
// programs: one that keeps writing would displace all of it.

internal import DataFiles

struct DiskBudget {
    private let directory: DataDirectory
    /// The largest size that the history has had within its budget.
    private var peakBytes: Int

    private static let blockBytes = 4 << 10

    /// - Parameter bytes: the size of the history.
    init(_ directory: DataDirectory, bytes: Int) { (self.directory, peakBytes) = (directory, bytes) }

    /// `Int.max` if the file system does not report its size.
    var totalBytes: Int { directory.space?.total ?? .max }

    static func reserve(of totalBytes: Int) -> Int { min(totalBytes / 20, 1 << 30) }

    /// The size to which the history may grow. From there on, it replaces its oldest segments.
    /// - Parameter bytes: its current size.
    func limit(at bytes: Int, fileCount: Int) -> Int {
        guard let space = directory.space else { return .max }
        let reserve = DiskBudget.reserve(of: space.total)
        // Earlier releases filled their disk completely. Each file takes up to one block more than its size.
        return min(
            max(peakBytes, bytes + space.free - reserve), space.total - reserve - fileCount * DiskBudget.blockBytes)
    }

    mutating func note(bytes: Int) { peakBytes = max(peakBytes, bytes) }

    /// Half of the reserve may be used, because new segments are written before old ones are deleted.
    func checkRoom(for bytes: Int) throws(StoreError) {
        guard let space = directory.space, space.free - bytes < DiskBudget.reserve(of: space.total) / 2 else { return }
        throw StoreError(
            .diskFull, "cannot write to \(directory.path): the disk is nearly full (\(space.free >> 10)K free)")
    }
}
