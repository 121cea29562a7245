// An archive is the replica of one history directory in a bucket. While the process of that directory is away, another
// one opens the archive as a store of its own, which serves every kind of request. HistoryStorage implements this.

internal import Synchronization
package import Wire

/// One upload of an archive. It never changes, so all scans of a query see the same data.
package struct ArchiveVersion: Hashable, Sendable {
    package let archive: UInt64
    /// Grows with each upload.
    package let generation: UInt64
    /// Identifies the process that has uploaded it.
    package let writer: UInt64
    /// The size of its manifest.
    package let byteCount: UInt32
    /// What it has recorded, by the clock.
    package let interval: Range<Int64>

    package init(archive: UInt64, generation: UInt64, writer: UInt64, byteCount: UInt32, interval: Range<Int64>) {
        self.archive = archive
        self.generation = generation
        self.writer = writer
        self.byteCount = byteCount
        self.interval = interval
    }
}

/// What a request needs of an archive. Each case includes the previous ones.
package enum ArchiveContents: Comparable, Sendable { case index, namesAndCoverage, facts }

package protocol HistoryArchives: Sendable {
    /// The ID of the archive of this process.
    var ownArchive: UInt64 { get }
    /// Unknown until the first upload has ended.
    var health: StorageHealth { get }
    /// Why the bucket as a whole cannot be read; nil once it responds again.
    var readFailure: String? { get }
    /// Counts the reads that have failed for such a reason.
    var failedReadCount: Int { get }
    /// The times of this directory at which another installation may have had traffic, as of the last upload; nil
    /// before the first one.
    var foreignTraffic: Intervals? { get }
    /// Whether another installation is uploading to the bucket.
    var isShared: Bool { get }

    /// Why an archive, or one of its objects, cannot be read.
    func failure(of version: ArchiveVersion) -> String?

    /// The latest version of all other archives; nil if the bucket cannot be read. Blocks.
    func versions(except present: Set<UInt64>) -> [ArchiveVersion]?

    /// nil if it cannot be read. Blocks.
    func open(_ version: ArchiveVersion, with contents: ArchiveContents) -> HistoryStore?
}

extension HistoryStore {
    /// nil without a bucket.
    package var archives: (any HistoryArchives)? {
        get { state.withLock { $0.archives } }
        set { state.withLock { $0.archives = newValue } }
    }
}

extension HistoryMetadata {
    /// The stored time before which everything is older than a time of the clock.
    package func storedTime(before time: Int64) -> Int64 { timeline.storedTime(before: min(time, historyTimeMax - 1)) }

    /// The interval from the first to the last time of the clock that a directory has recorded.
    package var recordedInterval: Range<Int64> {
        timeline.clockTimes(ownership.endedTimes.clamped(to: expiredUntil..<historyTimeMax)).bounds ?? 0..<0
    }
}

extension ArchiveVersion: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for number in [archive, generation, self.writer] { writer.write(number) }
        writer.write(byteCount)
        writer.write(interval: interval)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            archive: try reader.value(), generation: try reader.value(), writer: try reader.value(),
            byteCount: try reader.value(), interval: try reader.interval())
    }
}
