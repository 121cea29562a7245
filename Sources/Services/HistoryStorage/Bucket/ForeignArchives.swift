// Finds the archives that other installations have written while this directory was recording. A query must then read
// the bucket although its own nodes have no gap.

internal import History

struct ForeignArchives {
    struct Overlap: Sendable {
        /// The directory's times at which another installation may have had traffic.
        var traffic = Intervals()
        /// The times after the last upload of another installation that has had traffic and is still running.
        var pending = Intervals()
        /// An archive that another installation is still uploading.
        var sharingArchive: UInt64?
    }

    /// The runs in each archive's last manifest that was read.
    private var known: [UInt64: (version: ArchiveVersion, runs: [RecordedRun])] = [:]

    /// Longer than the longest upload interval. Unit: milliseconds.
    private static let uploadAgeMax: Int64 = 300_000

    /// - Parameter read: returns nil if a manifest is not available now.
    mutating func overlap(
        with own: [RecordedRun], ownArchive: UInt64, in catalog: ArchiveCatalog,
        read: (ArchiveVersion) -> ArchiveManifest?
    ) -> Overlap {
        var overlap = Overlap()
        guard let current = own.last else { return overlap }
        let ownTimes = Intervals(union: own.flatMap(\.times.ranges))
        let timesByInstallation = Dictionary(own.map { ($0.installation, $0.times) }) { $0.union($1) }
        let recently = catalog.bucketTime - Self.uploadAgeMax
        known = known.filter { catalog[$0.key] != nil }
        for (version, modified) in catalog.latest.shuffled() {
            guard version.archive != ownArchive, ownTimes.overlaps(version.interval) else { continue }
            guard let runs = runs(of: version, besides: current.installation, read) else {
                overlap.traffic.formUnion(ownTimes.clamped(to: version.interval))
                continue
            }
            for run in runs {
                let together = timesByInstallation[run.installation] ?? Intervals()
                overlap.traffic.formUnion(run.active.intersection(ownTimes).subtracting(together))
            }
            guard modified > recently, let last = runs.last else { continue }
            let isConcurrent = !last.times.intersection(current.times).isEmpty
            if isConcurrent, last.installation.isDistinct(from: current.installation) {
                overlap.sharingArchive = version.archive
                if !last.active.isEmpty { overlap.pending.insert(version.interval.upperBound..<historyTimeMax) }
            }
        }
        return overlap
    }

    private mutating func runs(
        of version: ArchiveVersion, besides own: Installation, _ read: (ArchiveVersion) -> ArchiveManifest?
    ) -> [RecordedRun]? {
        if let (earlier, runs) = known[version.archive] {
            // Otherwise each worker would download the manifests of all others after every upload.
            let isSameProcess = earlier.writer == version.writer
            let isOwnCluster = own.clusterID != nil && runs.last?.installation == own
            if earlier == version || isSameProcess && isOwnCluster { return runs }
        }
        guard let runs = read(version)?.index.metadata.storedRuns else { return nil }
        known[version.archive] = (version, runs)
        return runs
    }
}
