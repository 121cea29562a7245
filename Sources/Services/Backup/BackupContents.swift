// The entries of a backup besides its histories. Definitions and records are read at once, so that they fit together;
// the server has them in memory anyway. Other files are opened when their turn comes.

package import ClusterLeadership
internal import DataFiles
internal import Glibc

package struct BackupContents: Sendable {
    private(set) var values: [(entry: BackupEntry, bytes: [UInt8])] = []
    private(set) var files: [(entry: BackupEntry, path: String)] = []

    private static let fileBytesMax: Int = 256 << 20

    /// The store has only the hashes of the generated credentials, and one coordinator has their files. Blocks.
    package init(_ store: StoreContents, dataDirectory path: String?) throws {
        values = store.values.map { (.storeValue(key: $0.key), $0.value) }
        if let definitions = store.definitions { values.append((.definitions, definitions)) }
        guard let path else { return }
        try addValues(DataFileNames.credentials.filter { FileIdentity(path: "\(path)/\($0)") != nil }, in: path)
    }

    /// No definition or record may be written meanwhile. Blocks.
    package init(dataDirectory path: String) throws {
        try addValues(try Self.names(in: path).filter(DataFileNames.isState), in: path)
        for folder in DataFileNames.folders { try addFiles(below: [folder], in: path) }
    }

    /// The names of the files of generated credentials that it has.
    package var credentials: [String] {
        DataFileNames.credentials.filter { name in values.contains { $0.entry == .dataFile(path: [name]) } }
    }

    private mutating func addValues(_ names: [String], in path: String) throws {
        guard !names.isEmpty else { return }
        let directory: DataDirectory = try DataDirectory(path: path, shared: true)
        for name in names {
            do throws(SystemError) {
                switch try directory.read(name, sizeMax: Self.fileBytesMax) {
                case .bytes(let bytes)?: values.append((.dataFile(path: [name]), bytes))
                case .tooLarge?: throw SystemError(number: EFBIG)
                case .notAFile?, nil: break
                }
            } catch {
                throw StoreError(cannot: "read", path: "\(path)/\(name)", error)
            }
        }
    }

    /// A symbolic link leads to something that is stored elsewhere, and may be any file that the server can read.
    private mutating func addFiles(below parts: [String], in root: String) throws {
        let path: String = ([root] + parts).joined(separator: "/")
        var status: stat = stat()
        guard lstat(path, &status) == 0 else {
            if errno == ENOENT { return }
            throw StoreError(cannot: "read", path: path, .last)
        }
        if status.st_mode & S_IFMT == S_IFDIR {
            for name in try Self.names(in: path) { try addFiles(below: parts + [name], in: root) }
        } else if status.st_mode & S_IFMT == S_IFREG, parts.count > 1 {
            files.append((.dataFile(path: parts), path))
        }
    }

    /// A directory that cannot be listed must not look empty.
    private static func names(in path: String) throws(StoreError) -> [String] {
        guard access(path, R_OK | X_OK) == 0 else { throw StoreError(cannot: "list", path: path, .last) }
        return fileNames(in: path).sorted()
    }
}
