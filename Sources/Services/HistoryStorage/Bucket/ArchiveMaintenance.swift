// Maintains the archives that no process updates: deletes what has expired, and finds lost objects before a query needs
// them. Data must be expired by the clocks of both the bucket and this process, so one wrong clock deletes nothing.

internal import Bytes
internal import Clocks
internal import History
internal import Logging
internal import ObjectStorage

/// Times of the bucket are in milliseconds.
struct ArchiveMaintenance {
    private struct Schedule {
        /// The latest version at the previous upload.
        var version: ArchiveVersion
        /// A monotonic time.
        var due: Int64 = 0
        var failure: (any Error)?
    }

    private let configuration: HistoryBucket.Configuration
    private let retention: ArchiveRetention
    private let downloads: Downloads
    private let logger: Logger
    private var schedules: [UInt64: Schedule] = [:]
    private var hasReportedLongerPeriod = false

    /// Far longer than the time between two uploads.
    private static let idleMin: Int64 = 900_000
    /// Unit: nanoseconds.
    private static let clockSkewMax: Int64 = 60_000_000_000
    private static let millisecond: Int64 = 1_000_000
    /// These limit the requests, which are billed: a listing takes one for each page.
    private static let archivesPerUploadMax = 32, uploadsPerPage = 10, objectsPerPage = 1_000

    init(
        _ configuration: HistoryBucket.Configuration, retention: ArchiveRetention, downloads: Downloads, logger: Logger
    ) {
        self.configuration = configuration
        self.retention = retention
        self.downloads = downloads
        self.logger = logger
    }

    /// Called before each upload. Throws for as long as the maintenance of any archive fails.
    /// - Parameter isOverdue: leaves the rest for the next call.
    mutating func run(_ catalog: ArchiveCatalog, ownArchive: UInt64, isOverdue: () -> Bool) throws {
        var unchanged: [Schedule] = []
        let previous = exchange(&schedules, with: [:])
        for (version, _) in catalog.latest where version.archive != ownArchive {
            let known = previous[version.archive].flatMap { $0.version == version ? $0 : nil }
            schedules[version.archive] = known ?? Schedule(version: version)
            if let known, known.due <= monotonicNow { unchanged.append(known) }
        }
        for schedule in previous.values where catalog[schedule.version.archive] == nil {
            reportDisappearance(of: schedule.version)
        }
        let now = min(retention.now() / Self.millisecond, catalog.bucketTime)
        for schedule in unchanged.ordered(by: { $0.due < $1.due }).prefix(Self.archivesPerUploadMax) where !isOverdue()
        {
            var next = Schedule(version: schedule.version, due: monotonicNow)
            do {
                next.due += try maintain(catalog[schedule.version.archive] ?? [], now: now, isOverdue)
            } catch {
                next.failure = error
            }
            schedules[schedule.version.archive] = next
        }
        if let failure = schedules.values.compactMap(\.failure).first { throw failure }
    }

    /// - Returns: the pause until the archive is due again, in nanoseconds.
    private mutating func maintain(_ manifests: [ListedManifest], now: Int64, _ isOverdue: () -> Bool) throws -> Int64 {
        guard let latest = manifests.last else { return 0 }
        let archive = latest.version.archive
        let manifest = try downloads.manifestIfIntact(latest.version)
        let listed = try configuration.objects.objects(of: archive)
        if let manifest { findLostObjects(of: manifest, latest.version, among: listed) }
        let uploadCount = Self.uploadsPerPage * (1 + listed.count / Self.objectsPerPage)
        let pause = min(
            configuration.auditInterval, Int64(configuration.uploadInterval * uploadCount / .nanoseconds(1)))
        guard now - latest.modified > Self.idleMin else { return pause }

        guard let period = retention.period(of: manifest) else {
            reportLongerPeriod(of: latest.version)
            return pause
        }
        let cutoff = max(0, now - period / Self.millisecond)
        let isAllExpired = latest.modified < cutoff && listed.allSatisfy { $0.modified < cutoff }
        let segments = manifest.map { expiredSegments(of: $0.index, uploaded: latest.modified, before: cutoff) } ?? []
        let expired = listed.filter { object, modified, _ in
            // A part has only data from before its upload. Detail files are needed until the end.
            object.segment.map { modified < cutoff || segments.contains($0) } ?? isAllExpired
        }
        let keys = expired.map { $0.object.key(in: archive) } + (isAllExpired ? manifests.map(\.version.key) : [])
        return try delete(keys, of: archive, period: period, isOverdue) ? pause : 0
    }

    private func findLostObjects(of manifest: ArchiveManifest, _ version: ArchiveVersion, among listed: [StoredObject])
    {
        let present = Set(listed.map(\.object))
        let expiring = retention.expiringSegments(of: manifest)
        let lost = manifest.orderedObjects.first { object in
            let mayHaveExpired = object.segment.map(expiring.contains) ?? !expiring.isEmpty
            return !present.contains(object) && !mayHaveExpired
        }
        guard let lost else { return }
        let key = lost.key(in: version.archive)
        downloads.note(UnreadableObject(key: key, bytesMax: lost.bytesMax), reading: key, of: version)
    }

    private func reportDisappearance(of version: ArchiveVersion) {
        // Another process may have expired it, by a clock that is slightly ahead.
        let unexpired = retention.hiddenUntil + Self.clockSkewMax..<Int64.max
        if version.interval.overlaps(unexpired) { downloads.noteDisappearance(of: version) }
    }

    /// The segments that end before the cutoff, however late they were uploaded.
    private func expiredSegments(of index: SegmentIndex, uploaded: Int64, before cutoff: Int64) -> Set<Int> {
        let hiddenUntil = index.metadata.storedTime(before: cutoff * Self.millisecond)
        let expired = index.segments.joined().filter { segment in
            let end = segment.extent.interval.upperBound
            // The recording clock may have been wrong, but the age at the upload does not depend on it.
            let age = (index.until - end) / Self.millisecond
            return end <= hiddenUntil && uploaded - age < cutoff
        }
        return Set(expired.map(\.number))
    }

    /// - Returns: whether all were deleted.
    private func delete(_ keys: [String], of archive: UInt64, period: Int64, _ isOverdue: () -> Bool) throws -> Bool {
        var count = 0
        defer { if count > 0 { reportDeletion(of: count, in: archive, period: period) } }
        for key in keys {
            try configuration.objects.delete(key)
            count += 1
            if isOverdue() { return false }
        }
        return true
    }

    private func reportDeletion(of count: Int, in archive: UInt64, period: Int64) {
        logger.notice(
            "Deleted expired objects of an archive from the bucket",
            metadata: [
                "archive": "\(archive)", "objects": "\(count)", "retentionSeconds": "\(period / 1_000_000_000)",
                "setting": retention.override == nil ? "history.retention" : "history.bucket.retention",
            ])
    }

    /// An operator who must delete old data needs to know that it is only hidden.
    private mutating func reportLongerPeriod(of version: ArchiveVersion) {
        guard !hasReportedLongerPeriod, version.interval.overlaps(0..<retention.hiddenUntil) else { return }
        hasReportedLongerPeriod = true
        logger.warning(
            """
            An archive in the bucket has data older than history.retention, but records a longer period or none; \
            the data is hidden, and history.bucket.retention would delete it
            """, metadata: ["archive": "\(version.archive)"])
    }
}
