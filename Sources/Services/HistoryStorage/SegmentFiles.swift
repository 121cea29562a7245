// Opens the segments of one index. A segment that is replaced later stays readable for the scans that use this index.

internal import DataFiles
internal import Synchronization

final class SegmentFiles: SegmentSource {
    private let damage: DirectoryDamage?
    private let directory: DataDirectory
    /// The files that the next index has replaced.
    private let successor = Mutex<(files: SegmentFiles, replaced: [String: Descriptor])?>(nil)

    init(_ directory: DataDirectory, damage: DirectoryDamage? = nil) {
        self.directory = directory
        self.damage = damage
    }

    func bytes(for scan: SegmentScan) throws -> SegmentBytes { try bytes(of: scan.segment.name) }

    func bytes(of name: String) throws -> SegmentBytes {
        let activity = damage?.activity ?? DiskActivity()
        let file = try activity.read { try open(name) }
        return SegmentBytes(count: try activity.read { try file.identity.sizeBytes }) { count, offset in
            try activity.read { try file.read(count, at: offset) }
        }
    }

    func note(_ error: any Error, reading name: String) { damage?.note(error, reading: name) }

    func open(_ name: String) throws(SystemError) -> Descriptor {
        do { return try directory.open(name) } catch {
            var files = self
            while let next = files.successor.withLock({ $0 }) {
                if let file = next.replaced[name] { return file }
                files = next.files
            }
            throw error
        }
    }

    /// The files of the next index. Must be called before the replaced ones are deleted.
    func replacing(_ names: [String]) -> SegmentFiles {
        guard !names.isEmpty else { return self }
        let next = SegmentFiles(directory, damage: damage)
        let replaced = names.reduce(into: [String: Descriptor]()) { $0[$1] = try? directory.open($1) }
        successor.withLock { $0 = (next, replaced) }
        return next
    }
}
