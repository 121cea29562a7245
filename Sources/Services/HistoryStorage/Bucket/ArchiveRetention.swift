// Applies `history.retention` to the archives that no process updates. Data must be expired by the clocks of both the
// bucket and this process, so that one wrong clock deletes nothing.

internal import History
internal import ObjectStorage

/// Times are in milliseconds.
struct ArchiveRetention {
    let objects: any ObjectStore
    let period: Int64
    let ownArchive: UInt64

    /// Far longer than the time between two uploads.
    private static let idleMin: Int64 = 900_000
    private static let millisecond: Int64 = 1_000_000

    /// - Parameter isOverdue: ends the deletions early.
    /// - Returns: whether all have been made.
    func apply(to catalog: ArchiveCatalog, now localTime: Int64, isOverdue: () -> Bool) throws -> Bool {
        let bucketTime = catalog.values.joined().map(\.modified).max() ?? 0
        let now = min(localTime, bucketTime)
        let cutoff = max(0, now - period)
        for (archive, manifests) in catalog where archive != ownArchive {
            guard let latest = manifests.last, now - latest.modified > Self.idleMin else { continue }
            let start = min(latest.modified, latest.version.interval.lowerBound / Self.millisecond)
            guard start < cutoff else { continue }
            let listed = try objects.objects(of: archive)
            let isAllExpired = latest.modified < cutoff && listed.allSatisfy { $0.modified < cutoff }
            let expired =
                isAllExpired ? [] : try segments(of: latest.version, uploaded: latest.modified, before: cutoff)
            for (object, modified, _) in listed {
                // A part has only data from before its upload. Detail files are needed until the end.
                let isExpired = object.segment.map { modified < cutoff || expired.contains($0) } ?? isAllExpired
                guard isExpired else { continue }
                try objects.delete(object.key(in: archive))
                if isOverdue() { return false }
            }
            for manifest in manifests where isAllExpired { try objects.delete(manifest.version.key) }
        }
        return true
    }

    /// The segments that end before the cutoff, however late they were uploaded. None if the manifest is damaged.
    private func segments(of version: ArchiveVersion, uploaded: Int64, before cutoff: Int64) throws -> Set<Int> {
        let bytes = try objects.get(version.key, bytesMax: Int(version.byteCount))
        guard let index = try? ArchiveManifest(bytes ?? [], key: version.key).index else { return [] }
        let hiddenUntil = index.metadata.storedTime(before: cutoff * Self.millisecond)
        let expired = index.segments.joined().filter { segment in
            let end = segment.extent.interval.upperBound
            // The recording clock may have been wrong, but the age at the upload does not depend on it.
            let age = (index.until - end) / Self.millisecond
            return end <= hiddenUntil && uploaded - age < cutoff
        }
        return Set(expired.map(\.number))
    }
}
