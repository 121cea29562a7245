// Excludes other processes from a directory, also those on other machines.
//
// It takes two locks. That of the directory itself needs no room on the disk and survives the deletion of all files,
// but NFS does not send it to the server. That of an empty file in the directory does reach the server. The file is
// never deleted, and means nothing unless it is locked, so crashes and backups need no rule for it.

package final class DirectoryLock: Sendable {
    /// The leading dot hides it from `fileNames`, so the directory still counts as empty.
    package static let fileName: String = ".weir.lock"

    private let directory: Descriptor
    private let name: String
    /// nil if the file cannot be opened, as on a full disk. That must not prevent the start that makes room.
    private let file: Descriptor?

    /// Which lock another process has.
    enum Conflict: Error { case directory, file }

    /// The directory's own lock lasts as long as its descriptor.
    init(
        _ directory: Descriptor, file name: String = DirectoryLock.fileName, waits: Bool = false,
        locksDirectory: Bool = true
    ) throws(Conflict) {
        if locksDirectory, !directory.tryLock(waits: waits) { throw .directory }
        let writable: Descriptor? = try? directory.openLockFile(name)
        // After one command with sudo, the directory's owner must still be able to lock the file.
        writable?.takeOwnerIfEmpty(from: directory)
        self.directory = directory
        self.name = name
        file = writable ?? (try? directory.openFile(name))
        // On NFS, another user's file allows only a shared lock, which still excludes that user.
        guard file?.tryLock(isShared: writable == nil, waits: waits) ?? true else { throw .file }
    }

    /// Waits until no other process has either lock. In a data directory it takes only that of the file, because a
    /// server holds the other one for as long as it runs.
    package static func wait(for path: String, file name: String) throws(SystemError) -> DirectoryLock? {
        let directory: Descriptor = try Descriptor.directory(path: path)
        let isDataDirectory: Bool = directory.exists(fileName)
        return try? DirectoryLock(directory, file: name, waits: true, locksDirectory: !isDataDirectory)
    }

    /// False if the file is missing or was replaced, so that a process on another machine could lock a new one.
    var isInPlace: Bool { file?.isNamed(name, in: directory) ?? false }
}
