// Applies `history.retention` to the archives that no process updates. An object has only data from before its upload,
// so its age is enough. It must be expired by the clocks of both the bucket and this process.

internal import History
internal import ObjectStorage

/// All times are in milliseconds.
struct ArchiveRetention {
    let objects: any ObjectStore
    let period: Int64
    let ownArchive: UInt64

    /// Far longer than the time between two uploads.
    private static let idleMin: Int64 = 900_000

    /// - Parameter isOverdue: ends the deletions early.
    /// - Returns: whether all have been made.
    func apply(to catalog: ArchiveCatalog, now localTime: Int64, isOverdue: () -> Bool) throws -> Bool {
        let bucketTime = catalog.values.joined().map(\.modified).max() ?? 0
        let now = min(localTime, bucketTime)
        let cutoff = now - period
        for (archive, manifests) in catalog where archive != ownArchive {
            guard let latest = manifests.last, now - latest.modified > ArchiveRetention.idleMin else { continue }
            guard min(latest.modified, latest.version.interval.lowerBound / 1_000_000) < cutoff else { continue }
            let listed = try objects.objects(of: archive)
            let isAllExpired = latest.modified < cutoff && listed.allSatisfy { $0.modified < cutoff }
            for (segment, parts) in Dictionary(grouping: listed, by: \.object.segment) {
                let isExpired = segment == nil ? isAllExpired : parts.allSatisfy { $0.modified < cutoff }
                guard isExpired else { continue }
                for part in parts { try objects.delete(part.object.key(in: archive)) }
                if isOverdue() { return false }
            }
            for manifest in manifests where isAllExpired { try objects.delete(manifest.version.key) }
        }
        return true
    }
}
