// One process at a time writes to a directory. On NFS, another machine sees only the lock of a regular file, whereas on
// a full disk a process may have only that of the directory.

import DataFiles
import Glibc
import Testing

@testable import History
@testable import HistoryStorage

@Suite final class DirectoryLockTests {
    private let path = "/dev/shm/weir-lock-\(UInt64.random(in: 0 ... .max))"

    deinit { removeDirectory(path) }

    /// The lock of another process, which lasts as long as the result; nil if it is refused.
    private func lock(_ name: String, in directory: String) throws -> Descriptor? {
        let number = open("\(directory)/\(name)", name == "." ? O_RDONLY : O_RDWR | O_CREAT, 0o644)
        let file = try Descriptor(number)
        return flock(number, LOCK_EX | LOCK_NB) == 0 ? file : nil
    }

    @Test(arguments: [".", DirectoryLock.fileName]) func eitherLockExcludesInBothDirections(name: String) throws {
        do {
            let directory = try DataDirectory(path: path)
            #expect(try lock(name, in: path) == nil)
            #expect(fileNames(in: directory.path).isEmpty)
        }
        let other = try #require(try lock(name, in: path))
        let reason: StoreError.Reason = name == "." ? .inUse : .inUseElsewhere
        #expect(#expect(throws: StoreError.self) { try DataDirectory(path: self.path) }?.reason == reason)
        withExtendedLifetime(other) {}
    }

    @Test func anUnusableLockFileDoesNotPreventTheStart() throws {
        try #require(mkdir(path, 0o755) == 0 && symlink("missing", "\(path)/\(DirectoryLock.fileName)") == 0)
        let directory = try DataDirectory(path: path)
        #expect(try lock(".", in: path) == nil)
        #expect(fileNames(in: directory.path).isEmpty, "the link is not followed")
    }

    @Test(arguments: [false, true]) func aDeletedLockIsTakenAgain(withDirectory: Bool) throws {
        let process = try BucketProcess(MemoryBucket())
        unlink("\(process.path)/\(DirectoryLock.fileName)")
        if withDirectory { removeDirectory(process.path) }
        process.record(0..<50)
        #expect(try lock(DirectoryLock.fileName, in: process.path) == nil)
        #expect(try lock(".", in: process.path) == nil)
        #expect(!process.writer.hasFailed)
    }

    @Test func nothingIsWrittenOnceAnotherProcessHasHadTheLock() async throws {
        let process = try BucketProcess(MemoryBucket())
        process.record(0..<50)
        unlink("\(process.path)/\(DirectoryLock.fileName)")
        let files = try process.files()
        do {
            let other = try #require(try lock(DirectoryLock.fileName, in: process.path))
            process.record(50..<100)
            #expect(try process.files() == files)
            #expect(process.history.store.disk?.error?.contains("in use by another process") == true)
            withExtendedLifetime(other) {}
        }
        process.writer.flush(isLast: true)
        #expect(try process.files() == files)
        #expect(try await BucketProcess(MemoryBucket(), files: files).read(0..<50) == (50, false))
    }

    @Test func aReplacementWithOtherFilesStaysUntouched() throws {
        let directory = try DataDirectory(path: path)
        removeDirectory(path)
        try DataDirectory(path: path, shared: true).replace("index", with: [1])
        #expect(#expect(throws: StoreError.self) { try directory.recreateIfDeleted() }?.reason == .unusable)
        #expect(FileIdentity(path: "\(path)/\(DirectoryLock.fileName)") == nil)
    }
}
