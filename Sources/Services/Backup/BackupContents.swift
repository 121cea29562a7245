// The entries of a backup besides its histories. Definitions and records are read at once, so that they fit together;
// the server has them in memory anyway. Other files are opened when their turn comes.

package import ClusterLeadership
internal import DataFiles
internal import Glibc

package struct BackupContents: Sendable {
    private(set) var values: [(entry: BackupEntry, bytes: [UInt8])] = []
    private(set) var files: [(entry: BackupEntry, path: String)] = []

    private static let fileBytesMax: Int = 256 << 20

    package init(_ store: StoreContents) {
        values = store.values.map { (.storeValue(key: $0.key), $0.value) }
        if let definitions = store.definitions { values.append((.definitions, definitions)) }
    }

    /// No definition or record may be written meanwhile. Blocks.
    package init(dataDirectory path: String) throws {
        let directory: DataDirectory = try DataDirectory(path: path, shared: true)
        for name in try Self.names(in: path) where DataFileNames.isState(name) {
            do throws(SystemError) {
                switch try directory.read(name, sizeMax: Self.fileBytesMax) {
                case .bytes(let bytes)?: values.append((.dataFile(path: [name]), bytes))
                case .tooLarge?: throw SystemError(number: EFBIG)
                case .notAFile?, nil: break
                }
            } catch {
                throw StoreError(cannot: "read \(path)/\(name)", error)
            }
        }
        for folder in DataFileNames.folders { try addFiles(below: [folder], in: path) }
    }

    /// A symbolic link leads to something that is stored elsewhere, and may be any file that the server can read.
    private mutating func addFiles(below parts: [String], in root: String) throws {
        let path: String = ([root] + parts).joined(separator: "/")
        var status: stat = stat()
        guard lstat(path, &status) == 0 else {
            if errno == ENOENT { return }
            throw StoreError(cannot: "read \(path)", .last)
        }
        if status.st_mode & S_IFMT == S_IFDIR {
            for name in try Self.names(in: path) { try addFiles(below: parts + [name], in: root) }
        } else if status.st_mode & S_IFMT == S_IFREG, parts.count > 1 {
            files.append((.dataFile(path: parts), path))
        }
    }

    /// A directory that cannot be listed must not look empty.
    private static func names(in path: String) throws(StoreError) -> [String] {
        guard access(path, R_OK | X_OK) == 0 else { throw StoreError(cannot: "list \(path)", .last) }
        return fileNames(in: path).sorted()
    }
}
