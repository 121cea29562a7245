// Opens the segments of one index. A segment that is replaced later stays readable for the scans that use this index.

internal import DataFiles
internal import Synchronization

final class SegmentFiles: Sendable {
    private let directory: DataDirectory
    /// The files that the next index has replaced.
    private let successor = Mutex<(files: SegmentFiles, replaced: [String: Descriptor])?>(nil)

    init(_ directory: DataDirectory) { self.directory = directory }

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
        let next = SegmentFiles(directory)
        let replaced = names.reduce(into: [String: Descriptor]()) { $0[$1] = try? directory.open($1) }
        successor.withLock { $0 = (next, replaced) }
        return next
    }
}
