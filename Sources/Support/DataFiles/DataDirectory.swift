// A directory whose files are replaced atomically: after a crash a file has either its old content or its new one.
//
// A new content goes to NAME.new in the same directory, is flushed to the disk, and is renamed over NAME; then the
// directory is flushed, so that the new name survives a power failure (Pillai et al., "All File Systems Are Not Created
// Equal", OSDI 2014, section 4). What a crash leaves of NAME.new is overwritten the next time.

internal import Glibc
internal import Synchronization

package final class DataDirectory: Sendable {
    package let path: String
    private let descriptor: Descriptor
    private let directoryLock: Mutex<DirectoryLock?> = Mutex(nil)
    /// Set once another process has had the lock. What this one knows of the files is then out of date for good.
    private let hasLostLock: Atomic<Bool> = Atomic(false)

    /// Creates the directory and its parents if they are missing. Unless it is `shared`, locks it against other processes until
    /// the last reference is gone: two writers of NAME.new would damage each other's files. Processes that share it must hold a
    /// lock file while they write.
    package init(path: String, shared: Bool = false) throws(StoreError) {
        guard !path.isEmpty, !path.utf8.contains(0) else {
            throw StoreError(.notFound, "the data directory path is empty or contains a NUL byte")
        }
        self.path = path
        try DataDirectory.makeAll(path)
        do throws(SystemError) {
            descriptor = try Descriptor.directory(path: path)
            try checkWritable(directory: path)
        } catch {
            throw StoreError(cannot: "use the data directory", path: path, error)
        }
        if !shared { try ensureLocked() }
    }

    /// Takes the lock, unless it is held. Deleting all files of the directory also deletes its lock file.
    package func ensureLocked() throws(StoreError) {
        try directoryLock.withLock { held throws(StoreError) in
            if held?.isInPlace == true { return }
            guard !hasLostLock.load(ordering: .relaxed) else {
                throw StoreError(.inUse, "the data directory \(path) is or was in use by another process; restart to use it")
            }
            // The old lock must not exclude the new one.
            held = nil
            do throws(DirectoryLock.Conflict) {
                held = try DirectoryLock(descriptor)
            } catch {
                hasLostLock.store(true, ordering: .relaxed)
                throw StoreError(
                    error == .file ? .inUseElsewhere : .inUse,
                    "the data directory \(path) is in use by another process; each process needs its own directory")
            }
        }
    }

    /// The directory, for changing its files.
    private var owned: Descriptor {
        get throws(SystemError) {
            guard !hasLostLock.load(ordering: .relaxed) else { throw SystemError(number: EBUSY) }
            return descriptor
        }
    }

    /// Opens a directory without creating or locking it; nil if it does not exist yet but could be created.
    package static func existing(path: String) throws(StoreError) -> DataDirectory? {
        var parts = path.split(separator: "/"), isMissing = false
        while true {
            let ancestor = (path.hasPrefix("/") ? "/" : "./") + parts.joined(separator: "/")
            do throws(SystemError) {
                _ = try Descriptor.directory(path: ancestor)
                try checkWritable(directory: ancestor)
                break
            } catch {
                guard error.reason == .notFound, parts.popLast() != nil else {
                    throw StoreError(cannot: "use the data directory", path: path, error)
                }
                isMissing = true
            }
        }
        return isMissing ? nil : try DataDirectory(path: path, shared: true)
    }

    /// Creates and locks the directory again if it was deleted. One that was only moved or unmounted remains in use.
    /// - Returns: whether it was deleted.
    package func recreateIfDeleted() throws(StoreError) -> Bool {
        guard descriptor.isDeleted else { return false }
        let new = try DataDirectory(path: path, shared: true)
        guard fileNames(in: path).isEmpty else {
            throw StoreError(.unusable, "the directory \(path) was replaced by one with other files; restart to use it")
        }
        try new.ensureLocked()
        do throws(SystemError) {
            try descriptor.redirect(to: new.descriptor)
        } catch {
            throw StoreError(cannot: "use the data directory", path: path, error)
        }
        directoryLock.withLock { held in held = new.directoryLock.withLock { $0 } }
        return true
    }

    private static func makeAll(_ path: String) throws(StoreError) {
        var made = ""
        for part in path.split(separator: "/", omittingEmptySubsequences: false) {
            made += part
            if !part.isEmpty {
                do throws(SystemError) {
                    try makeDirectory(made)
                } catch {
                    throw StoreError(cannot: "create the directory", path: made, error)
                }
            }
            made += "/"
        }
    }

    /// Locks a file, which is created if it is missing; nil when another process has the lock. The system releases it with the
    /// last reference, or when the process ends in any way.
    package func lock(_ name: String) throws(StoreError) -> FileLock? {
        do throws(SystemError) {
            return try FileLock(name, in: descriptor)
        } catch {
            throw StoreError(cannot: "lock", path: "\(path)/\(name)", error)
        }
    }

    /// Removes a lock file, which another process may hold: that one sees it (`FileLock.isInPlace`).
    package func breakLock(_ name: String) throws(StoreError) {
        do throws(SystemError) {
            try descriptor.remove(name)
        } catch {
            throw StoreError(cannot: "remove", path: "\(path)/\(name)", error)
        }
    }

    /// nil when the file does not exist.
    package func read(_ name: String, sizeMax: Int) throws(SystemError) -> Reading? {
        let file: Descriptor
        do throws(SystemError) {
            file = try descriptor.openFile(name)
        } catch {
            if error.reason == .notFound, !descriptor.exists(name) { return nil }
            throw error
        }
        guard file.isRegularFile else { return .notAFile }
        let bytes = try file.readAll(sizeMax: sizeMax)
        return bytes.count > sizeMax ? .tooLarge : .bytes(bytes)
    }

    package enum Reading {
        case bytes([UInt8])
        case notAFile, tooLarge
    }

    /// If this throws, the old content is in place, unless only the last step failed: then the new content is there, and a
    /// power failure may bring back the old one.
    package func replace(_ name: String, with bytes: [UInt8], isPrivate: Bool = false) throws(StoreError) {
        let temporary = name + ".new"
        do throws(SystemError) {
            try owned.remove(temporary)
            let file = try descriptor.createFile(temporary, isPrivate: isPrivate)
            try file.writeAll(bytes)
            try file.synchronize()
            try rename(temporary, to: name)
        } catch {
            // Report the first error. A temporary file that remains is overwritten the next time.
            try? owned.remove(temporary)
            throw StoreError(cannot: "write", path: "\(path)/\(name)", error)
        }
    }

    /// Creates a file that only the owner may read, for appending; an existing one is replaced.
    package func create(_ name: String) throws(SystemError) -> Descriptor {
        try owned.remove(name)
        return try descriptor.createFile(name, isPrivate: true)
    }

    /// The bytes of its file system that any user may still write, and its size; nil if it does not report them.
    package var space: (free: Int, total: Int)? { descriptor.space }

    package func open(_ name: String) throws(SystemError) -> Descriptor { try descriptor.openFile(name) }

    package func remove(_ name: String) throws(SystemError) { try owned.remove(name) }

    /// Waits until the new name is durable.
    package func rename(_ old: String, to new: String) throws(SystemError) {
        try owned.rename(old, to: new)
        try descriptor.synchronize()
    }

    /// Renames a file to the next free name of the form NAME.damaged-1 and returns that name.
    package func moveAside(_ name: String) throws(StoreError) -> String {
        let aside = try freeName(besides: name)
        do throws(SystemError) {
            try rename(name, to: aside)
        } catch {
            throw StoreError(cannot: "move \(path)/\(name) to \(aside)", error)
        }
        return aside
    }

    /// Saves bytes of a file under the next free name of the form NAME.damaged-1, and returns that name.
    package func keepAside(_ bytes: [UInt8], of name: String) throws(StoreError) -> String {
        let aside = try freeName(besides: name)
        // The original may hold secrets.
        try replace(aside, with: bytes, isPrivate: true)
        return aside
    }

    private static let asideCountMax = 10_000

    private func freeName(besides name: String) throws(StoreError) -> String {
        for number in 1...DataDirectory.asideCountMax {
            let aside = "\(name).damaged-\(number)"
            if !descriptor.exists(aside) { return aside }
        }
        throw StoreError(
            .unusable, "too many corrupt backups of \(path)/\(name) (\(DataDirectory.asideCountMax)); delete some of them")
    }
}
