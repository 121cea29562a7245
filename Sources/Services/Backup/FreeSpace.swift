// Checks before a restore that its files fit, so that it neither fills a disk nor deletes a history in vain.

internal import DataFiles
internal import Glibc

struct FreeSpace {
    private struct FileSystem {
        let path: String
        var freeBytes: Int
        var neededBytes: Int = 0
    }

    /// By device: directories often share one.
    private var fileSystems: [dev_t: FileSystem] = [:]

    /// The room that a file of this size takes on usual file systems.
    static func allocated(for bytes: Int) -> Int { (bytes / blockBytes + 1) * blockBytes }

    private static let blockBytes: Int = 4 << 10
    /// For directories, locks and the format version.
    private static let overheadBytes: Int = 4 * blockBytes

    /// Ignores a file system that does not report its space.
    /// - Parameter deleted: the files and folders that are deleted first.
    mutating func reserve(_ bytes: Int, in path: String, deleting deleted: [String] = []) throws {
        var status: stat = stat()
        guard let space = try DataDirectory(path: path, shared: true).space, stat(path, &status) == 0 else { return }
        var fileSystem: FileSystem = fileSystems[status.st_dev] ?? FileSystem(path: path, freeBytes: space.free)
        fileSystem.neededBytes += bytes + Self.overheadBytes
        fileSystem.freeBytes += deleted.map(Self.usedBytes).reduce(0, +)
        fileSystems[status.st_dev] = fileSystem
    }

    func check(advice: String) throws {
        for one in fileSystems.values where one.neededBytes > one.freeBytes {
            throw BackupError(
                "the restore needs \(one.neededBytes >> 10)K on the disk of \(one.path), which has room for "
                    + "\(one.freeBytes >> 10)K; \(advice)")
        }
    }

    private static func usedBytes(below path: String) -> Int {
        var status: stat = stat()
        guard lstat(path, &status) == 0 else { return 0 }
        guard status.st_mode & S_IFMT == S_IFDIR else { return status.st_nlink == 1 ? status.st_blocks * 512 : 0 }
        return fileNames(in: path).reduce(0) { $0 + usedBytes(below: "\(path)/\($1)") }
    }
}
