// The faults of a directory: files that were found to be damaged or missing, and a disk that hangs.

internal import Clocks
internal import DataFiles
internal import Glibc
internal import Logging
internal import Synchronization

final class DirectoryDamage: Sendable {
    /// Held during a flush and while a segment is restored, so that no file is replaced while it grows or is evicted.
    private let writing = Mutex(())
    let activity = DiskActivity()
    private let path: String
    private let log: DamageLog
    /// The monotonic time at which each was found, by its number.
    private let found = Mutex<[Int: Int64]>([:])
    private let lostDetails = Mutex<(files: [DetailFile], found: Int64)>(([], 0))

    /// A segment may stay in the index for a year, and an incident that long would hide later failures.
    static let reportDuration: Int64 = 86_400_000_000_000

    init(path: String, logger: Logger) {
        self.path = path
        log = DamageLog(logger)
    }

    var numbers: Set<Int> { found.withLock { Set($0.keys) } }

    func whileWriting(_ body: () throws -> Void) rethrows {
        try writing.withLock { _ in try body() }
    }

    func note(_ error: any Error, reading name: String) {
        guard !(error is StalledDisk) else { return }
        let failure = error as? SystemError
        log.note(failure.map { StoreError(cannot: "read it", $0) as any Error } ?? error, reading: "\(path)/\(name)")
        guard failure?.isResourceShortage != true, let number = Segment.number(ofFile: name) else { return }
        found.withLock { $0[number] = $0[number] ?? monotonicNow }
    }

    func note(lost files: [DetailFile]) { lostDetails.withLock { $0 = (files, monotonicNow) } }

    func noteIntact(_ segment: Segment) { found.withLock { $0[segment.number] = nil } }

    /// Forgets the segments that have left the index.
    func prune(to index: SegmentIndex) {
        let listed = Set(index.segments.joined().map(\.number))
        found.withLock { $0 = $0.filter { listed.contains($0.key) } }
    }

    var stallError: String? { activity.isStalled ? "the disk of \(path) does not respond" : nil }

    func error(in index: SegmentIndex, now: Int64 = monotonicNow) -> String? {
        segmentError(in: index, now: now) ?? detailError(now: now)
    }

    private func detailError(now: Int64) -> String? {
        let (files, found) = lostDetails.withLock { $0 }
        guard let file = files.first, now - found < DirectoryDamage.reportDuration else { return nil }
        return "\(path)/\(file.rawValue) was damaged and has started over, so \(file.effectOfLoss)"
    }

    private func segmentError(in index: SegmentIndex, now: Int64) -> String? {
        let recent = found.withLock { $0.filter { now - $0.value < DirectoryDamage.reportDuration } }
        guard !recent.isEmpty else { return nil }
        let segments = index.segments.joined().filter { recent[$0.number] != nil }
        guard let first = segments.first else { return nil }
        let subject = segments.count > 1 ? "and \(segments.count - 1) more are" : "is"
        return "\(path)/\(first.name) \(subject) damaged or missing. Weir restores the segments that are in its bucket;"
            + " for others, stop Weir and copy them from a backup"
    }
}

extension SystemError {
    /// Such an error says nothing about the file.
    fileprivate var isResourceShortage: Bool { [EMFILE, ENFILE, ENOMEM].contains(number) }
}
