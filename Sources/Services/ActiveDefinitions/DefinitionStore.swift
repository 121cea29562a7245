// Stores definitions in the data directory: one file per kind, each a valid definition document, which an operator can read,
// repair, or pass to `--define`.
//
// The caller saves a new set first and activates it only if that succeeded, so a full disk refuses a change and leaves memory and
// disk as they were.

package import DataFiles
package import Definitions
import Synchronization

package final class DefinitionStore: Sendable {
    /// Largest size of a file: about three times what the limits for definitions allow in practice. Unit: bytes.
    static let fileSizeMax = 256 << 20

    let path: String
    /// Locked, so that two savers never write the same temporary file.
    let directory: Mutex<DataDirectory>
    private let files = Mutex<[DefinitionKind: DefinitionFile]>([:])

    /// Creates the directory if it is missing. A directory can have only one store; a second one is refused.
    package init(directory path: String) throws(StoreError) {
        self.path = path
        let directory = try DataDirectory(path: path)
        try FormatVersion.check(directory: path)
        directory.recordFormatVersion()
        self.directory = Mutex(directory)
    }

    static func fileName(of kind: DefinitionKind) -> String { kind.member + ".json" }

    /// Saves the users' definitions of the given kinds, all or none.
    package func save(_ set: DefinitionSet, kinds: [DefinitionKind]) throws(StoreError) {
        try directory.withLock { directory throws(StoreError) in
            directory.recordFormatVersion()
            try StagedFiles(directory: directory).recover()
            if kinds.count == 1 { return try save(set, kinds[0], in: directory) }
            try StagedFiles(directory: directory).replace(kinds.map { kind throws(StoreError) in try file(of: kind, in: set) })
        }
    }

    func save(_ set: DefinitionSet, _ kind: DefinitionKind, in directory: DataDirectory) throws(StoreError) {
        let file = try file(of: kind, in: set)
        try directory.replace(file.name, with: file.bytes, isPrivate: file.isPrivate)
    }

    private func file(of kind: DefinitionKind, in set: DefinitionSet) throws(StoreError) -> StagedFiles.File {
        let bytes = files.withLock { $0[kind, default: DefinitionFile(kind)].text(of: set) }
        let fileSizeMax = DefinitionStore.fileSizeMax
        guard bytes.count <= fileSizeMax else {
            throw StoreError(
                .tooLarge,
                "the \(kind.member) would total \(bytes.count) bytes; the limit is \(fileSizeMax)")
        }
        return (DefinitionStore.fileName(of: kind), bytes, !kind.secrets.isEmpty)
    }
}
