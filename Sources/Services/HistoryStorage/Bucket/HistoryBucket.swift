// The bucket of one process: it uploads the process's own archive, and opens those of others for queries.

internal import Bytes
internal import Clocks
internal import DataFiles
package import History
internal import Logging
package import ObjectStorage
internal import Synchronization

package final class HistoryBucket: HistoryArchives {
    package struct Configuration: Sendable {
        let objects: any ObjectStore
        package var uploadsPayload = false
        /// While this is false, the bucket is only read.
        package var mayWrite: @Sendable () -> Bool = { true }
        package var cacheBytes = 0
        /// Replaces the retention periods of the archives that no process updates. Unit: seconds.
        package var retentionOverride: Int?
        /// The memory for the indexes, names and coverage of archives, by the size of their objects.
        var openBytesMax = 8 << 20
        package var uploadInterval = Duration.seconds(60)
        /// The size of the objects of a new archive.
        var partBytes = 1 << 20
        /// How long queries reuse a listing. Unit: nanoseconds.
        var catalogLifetime: Int64 = 2_000_000_000
        /// How long replaced objects stay, at least. Unit: nanoseconds.
        var deletionDelay: Int64 = 50_000_000_000
        /// Unit: nanoseconds.
        var auditInterval: Int64 = 3_600_000_000_000

        package init(_ objects: any ObjectStore) { self.objects = objects }
    }

    /// Times are monotonic.
    private struct Work {
        var uploader: ArchiveUploader
        var repair: SegmentRepair
        var maintenance: ArchiveMaintenance
        var foreign = ForeignArchives()
        var lastComplete = monotonicNow
        var lastAudit = monotonicNow
    }

    private struct Listing {
        let time = monotonicNow
        let present: Set<UInt64>
        let versions: [ArchiveVersion]
    }

    let configuration: Configuration
    private let logger: Logger
    private let downloads: Downloads
    private let openArchives: OpenArchives
    private let work: Mutex<Work>
    private let status: Mutex<(archive: UInt64, uploads: StorageHealth)>
    private let listing = Mutex<Listing?>(nil)
    private let overlap = Mutex<ForeignArchives.Overlap?>(nil)

    /// An upload holds on to the segments that are replaced meanwhile, so a long one continues in another pass.
    private static let passMax: Int64 = 30_000_000_000
    /// The time per upload for each check of other archives, which the next upload continues.
    private static let inspectionMax: Int64 = 3_000_000_000
    /// What the loss of a disk may cost.
    private static let lagMax: Int64 = 300_000_000_000

    init(
        _ configuration: Configuration, directory: DataDirectory, activity: DiskActivity = DiskActivity(),
        claim: ArchiveClaim, retention: Int64?, logger: Logger, now: @escaping @Sendable () -> Int64
    ) {
        self.configuration = configuration
        self.logger = logger
        let override = configuration.retentionOverride.map { Int64($0) * 1_000_000_000 }
        let periods = ArchiveRetention(own: retention, override: override, now: now)
        let cache = ObjectCache(directory, activity: activity, bytesMax: configuration.cacheBytes)
        downloads = Downloads(configuration.objects, cache: cache, log: DamageLog(logger))
        openArchives = OpenArchives(downloads, retention: periods, bytesMax: configuration.openBytesMax, logger: logger)
        let uploader = ArchiveUploader(
            configuration, directory: directory, claim: claim, retention: retention, logger: logger)
        status = Mutex((uploader.claim.archive, .unknown))
        let repair = SegmentRepair(objects: configuration.objects, directory: directory, logger: logger)
        let maintenance = ArchiveMaintenance(configuration, retention: periods, downloads: downloads, logger: logger)
        work = Mutex(Work(uploader: uploader, repair: repair, maintenance: maintenance))
    }

    // MARK: Reading

    package var ownArchive: UInt64 { status.withLock { $0.archive } }
    package var failedReadCount: Int { downloads.failedCount.load(ordering: .relaxed) }
    package var readFailure: String? { downloads.failure.withLock { $0 } }
    package var isShared: Bool { overlap.withLock { $0?.sharingArchive != nil } }

    package var foreignTraffic: Intervals? {
        overlap.withLock { $0 }.map { readFailure == nil ? $0.traffic : $0.traffic.union($0.pending) }
    }

    package var health: StorageHealth {
        let uploads = status.withLock { $0.uploads }
        return (readFailure ?? uploads.error ?? downloads.recentDamage).map(StorageHealth.failing) ?? uploads
    }

    package func failure(of version: ArchiveVersion) -> String? { readFailure ?? downloads.damage(of: version) }

    package func versions(except present: Set<UInt64>) -> [ArchiveVersion]? {
        listing.withLock { listing in
            // A process that has just left has uploaded a last version.
            if let listing, listing.present == present, monotonicNow - listing.time < configuration.catalogLifetime {
                return listing.versions
            }
            guard let catalog = try? downloads.catalog() else { return nil }
            let versions = catalog.latest.map(\.version).filter { !present.contains($0.archive) }
            listing = Listing(present: present, versions: versions.ordered { $0.archive < $1.archive })
            return listing?.versions
        }
    }

    package func open(_ version: ArchiveVersion, with contents: ArchiveContents) -> HistoryStore? {
        do {
            return try openArchives.store(of: version, with: contents)
        } catch {
            downloads.note(error, reading: version.key, of: version)
            return nil
        }
    }

    // MARK: Writing

    /// Uploads what the store has on disk, restores what is damaged there, and deletes what has expired. Blocks.
    /// - Parameter isFinal: whether the disk may disappear afterwards, so that lost objects cannot wait for the audit.
    /// - Returns: whether the archive is up to date.
    @discardableResult
    func synchronize(_ store: HistoryStore, isFinal: Bool = false) -> Bool {
        work.withLock { work in
            defer { status.withLock { [archive = work.uploader.claim.archive] in $0.archive = archive } }
            if monotonicNow - work.lastAudit > configuration.auditInterval { audit(&work) }
            if isFinal { work.uploader.forgetListing() }
            if !downloads.cache.hasRoom(for: 0) { downloads.cache.removeAll() }
            do {
                let catalog = try probe()
                // This comes first, because it makes room in a full bucket. Its failure must not stop the uploads.
                let deletion = Result { if !isFinal { try maintainArchives(catalog, &work) } }
                let transfer = Result { try upload(store, catalog, &work) }
                // The upload has found out whether the archive is this directory's, or that of a copy.
                if !isFinal { findOverlap(with: store, in: catalog, &work) }
                // A full bucket can still be read.
                if !isFinal { try repair(store, &work) }
                let isComplete = try transfer.get()
                try deletion.get()
                if isComplete { report(.working) }
                return isComplete
            } catch {
                report(.failing("\(error)"))
                return false
            }
        }
    }

    /// The part of `synchronize` that queries need, which changes nothing in the bucket. Blocks.
    func inspect(_ store: HistoryStore) {
        guard let catalog = try? probe() else { return }
        work.withLock { findOverlap(with: store, in: catalog, &$0) }
    }

    /// Makes the hourly work due.
    private func audit(_ work: inout Work) {
        work.lastAudit = monotonicNow
        work.repair.failed = []
        work.uploader.forgetListing()
        // The cache may have objects that have expired since.
        downloads.cache.removeAll()
    }

    /// Tests reading, so that queries need not, and a missing permission shows before an archive is needed.
    private func probe() throws -> ArchiveCatalog {
        let catalog = Result { try configuration.objects.catalog() }
        do {
            if let version = try catalog.get().latest.map(\.version).min(by: { $0.byteCount < $1.byteCount }) {
                _ = try downloads.manifestIfIntact(version)
            }
            downloads.failure.withLock { $0 = nil }
        } catch {
            downloads.failure.withLock { $0 = "\(error)" }
        }
        return try catalog.get()
    }

    private func upload(_ store: HistoryStore, _ catalog: ArchiveCatalog, _ work: inout Work) throws -> Bool {
        guard let reader = store.disk as? SegmentReader else { fatalError("BUG: a bucket without a directory") }
        let start = monotonicNow
        if try work.uploader.upload(reader, catalog: catalog, isOverdue: passLimit()) {
            work.lastComplete = start
            return true
        }
        if monotonicNow - work.lastComplete <= HistoryBucket.lagMax { return false }
        throw ObjectStoreError("the upload is more than five minutes behind")
    }

    private func repair(_ store: HistoryStore, _ work: inout Work) throws {
        let uploader = work.uploader
        try work.repair.run(store, from: uploader.published, of: uploader.claim.archive, isOverdue: passLimit())
    }

    private func maintainArchives(_ catalog: ArchiveCatalog, _ work: inout Work) throws {
        downloads.recheck(catalog, isOverdue: passLimit(Self.inspectionMax))
        let own = work.uploader.claim.archive
        try work.maintenance.run(catalog, ownArchive: own, isOverdue: passLimit())
    }

    private func findOverlap(with store: HistoryStore, in catalog: ArchiveCatalog, _ work: inout Work) {
        let isOverdue = passLimit(Self.inspectionMax)
        let own = work.uploader.claim.archive
        let found = work.foreign.overlap(with: store.runs, ownArchive: own, in: catalog) {
            isOverdue() ? nil : try? downloads.manifestIfIntact($0)
        }
        let before = overlap.withLock { exchange(&$0, with: found) }
        guard before?.sharingArchive == nil, let archive = found.sharingArchive else { return }
        logger.warning(
            "Another installation uploads to the same bucket URL; unless one replaces the other, give each its own prefix",
            metadata: ["archive": "\(archive)"])
    }

    private func passLimit(_ duration: Int64 = HistoryBucket.passMax) -> () -> Bool {
        let deadline = monotonicNow + duration
        return { monotonicNow > deadline }
    }

    private func report(_ health: StorageHealth) {
        let hadFailed = status.withLock { exchange(&$0.uploads, with: health) }.error != nil
        if let error = health.error, !hadFailed {
            logger.error("Failed to upload the history; it continues on disk", metadata: ["error": "\(error)"])
        } else if health == .working, hadFailed {
            logger.notice("Uploading the history has resumed")
        }
    }
}
