// A temporary file of a merge. It is deleted with its last reference, or at the next start.

internal import DataFiles
internal import History
internal import Synchronization

final class MergeFile: MergeScratch, Sendable {
    let name = MergeFile.prefix + String(UInt64.random(in: 0 ... .max))
    private let size = Atomic(0)
    private let directory: DataDirectory
    private let freeBytesMin: Int
    private let output: Descriptor, input: Descriptor

    static let prefix = "merging-"

    static func removeAll(in directory: DataDirectory) {
        for name in fileNames(in: directory.path) where name.hasPrefix(prefix) { try? directory.remove(name) }
    }

    /// - Parameter freeBytesMin: in addition to the disk's reserve.
    init(in directory: DataDirectory, leavingFree freeBytesMin: Int) throws {
        self.directory = directory
        self.freeBytesMin = freeBytesMin
        output = try directory.create(name)
        do { input = try directory.open(name) } catch {
            try? directory.remove(name)
            throw error
        }
    }

    deinit { try? directory.remove(name) }

    var byteCount: Int { size.load(ordering: .relaxed) }

    func append(_ bytes: [UInt8]) throws -> Int {
        try DiskBudget(directory, bytes: 0).checkRoom(for: bytes.count + freeBytesMin)
        try output.writeAll(bytes)
        return size.add(bytes.count, ordering: .relaxed).oldValue
    }

    func read(_ range: Range<Int>) throws -> [UInt8] {
        guard let bytes = try input.read(range.count, at: range.lowerBound) else { throw DamagedSegment() }
        return bytes
    }

    /// Overwrites the first bytes, and waits for the disk.
    func finish(beginningWith bytes: [UInt8]) throws {
        try output.rewind()
        try output.writeAll(bytes)
        try output.synchronize()
    }
}
