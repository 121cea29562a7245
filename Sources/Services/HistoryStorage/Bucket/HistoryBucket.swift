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
        package var cacheBytes = 0
        /// The memory for the indexes, names and coverage of archives, by the size of their objects.
        var openBytesMax = 8 << 20
        package var uploadInterval = Duration.seconds(60)
        /// The last part of each growing segment is uploaded repeatedly, and larger parts need fewer requests.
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
        var lastComplete = monotonicNow
        var lastAudit = monotonicNow
        var isRetentionDue = true
        var hasTriedUpload = false
    }

    private struct Listing {
        let time = monotonicNow
        let present: Set<UInt64>
        let versions: [ArchiveVersion]
    }

    let configuration: Configuration
    /// Unit: nanoseconds.
    private let retention: Int64?
    private let now: @Sendable () -> Int64
    private let logger: Logger
    private let downloads: Downloads
    private let openArchives: OpenArchives
    private let work: Mutex<Work>
    private let status: Mutex<(archive: UInt64, uploads: StorageHealth)>
    private let listing = Mutex<Listing?>(nil)
    private let intervals = Mutex<[UInt64: Range<Int64>]>([:])

    /// An upload holds on to the segments that are replaced meanwhile, so a long one continues in another pass.
    private static let passMax: Int64 = 30_000_000_000
    /// What the loss of a disk may cost.
    private static let lagMax: Int64 = 300_000_000_000

    init(
        _ configuration: Configuration, directory: DataDirectory, claim: ArchiveClaim, retention: Int64?,
        logger: Logger, now: @escaping @Sendable () -> Int64
    ) {
        self.configuration = configuration
        self.retention = retention
        self.logger = logger
        self.now = now
        let cache = ObjectCache(directory, bytesMax: configuration.cacheBytes)
        downloads = Downloads(configuration.objects, cache: cache, damage: DamageLog(logger))
        openArchives = OpenArchives(downloads, bytesMax: configuration.openBytesMax, logger: logger)
        let uploader = ArchiveUploader(configuration, directory: directory, claim: claim, logger: logger)
        status = Mutex((uploader.claim.archive, .unknown))
        let repair = SegmentRepair(objects: configuration.objects, directory: directory, logger: logger)
        work = Mutex(Work(uploader: uploader, repair: repair))
    }

    // MARK: Reading

    package var ownArchive: UInt64 { status.withLock { $0.archive } }
    package var failedReadCount: Int { downloads.failedCount.load(ordering: .relaxed) }
    package var isReadable: Bool { downloads.failure.withLock { $0 == nil } }

    package var otherTimes: Intervals {
        let own = ownArchive
        return intervals.withLock { $0 }.reduce(into: Intervals()) { if $1.key != own { $0.insert($1.value) } }
    }

    package var health: StorageHealth {
        downloads.failure.withLock { $0.map(StorageHealth.failing) } ?? status.withLock { $0.uploads }
    }

    package func versions(except present: Set<UInt64>) -> [ArchiveVersion]? {
        listing.withLock { listing in
            // A process that has just left has uploaded a last version.
            if let listing, listing.present == present, monotonicNow - listing.time < configuration.catalogLifetime {
                return listing.versions
            }
            guard let catalog = try? downloads.catalog() else { return nil }
            let versions = catalog.values.compactMap { $0.last?.version }.filter { !present.contains($0.archive) }
            listing = Listing(present: present, versions: versions.ordered { $0.archive < $1.archive })
            return listing?.versions
        }
    }

    package func open(_ version: ArchiveVersion, withDetails: Bool) -> HistoryStore? {
        do {
            let store = try openArchives.store(of: version, withDetails: withDetails)
            if let retention { store.expire(before: max(0, now() - retention), followedBy: .max) }
            return store
        } catch {
            downloads.note(error, reading: version.key)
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
                intervals.withLock { $0 = catalog.compactMapValues { $0.last?.version.interval } }
                // This comes first, because it makes room in a full bucket. Its failure must not stop the uploads.
                let deletion = Result { try applyRetention(catalog, &work) }
                let transfer = Result { try upload(store, catalog, &work) }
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

    /// Makes the hourly work due.
    private func audit(_ work: inout Work) {
        work.lastAudit = monotonicNow
        work.isRetentionDue = true
        work.repair.failed = []
        work.uploader.forgetListing()
        if retention != nil { downloads.cache.removeAll() }
    }

    /// Tests reading, so that queries need not, and a missing permission shows before an archive is needed.
    private func probe() throws -> ArchiveCatalog {
        let catalog = Result { try configuration.objects.catalog() }
        do {
            if let version = try catalog.get().values.joined().map(\.version).min(by: { $0.byteCount < $1.byteCount }) {
                _ = try configuration.objects.get(version.key, bytesMax: Int(version.byteCount))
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
        work.hasTriedUpload = true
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

    private func applyRetention(_ catalog: ArchiveCatalog, _ work: inout Work) throws {
        // The first upload shows the bucket's time.
        guard let retention, work.isRetentionDue, work.hasTriedUpload else { return }
        let rule = ArchiveRetention(
            objects: configuration.objects, period: retention / 1_000_000, ownArchive: work.uploader.claim.archive)
        work.isRetentionDue = try !rule.apply(to: catalog, now: now() / 1_000_000, isOverdue: passLimit())
    }

    private func passLimit() -> () -> Bool {
        let deadline = monotonicNow + HistoryBucket.passMax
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
