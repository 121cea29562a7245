// Detects changed files, so that they are only read again when necessary.

internal import Glibc

/// Identifies the current content of a path without reading it. Replacing a file by renaming, or rewriting it in place,
/// changes at least one part of this.
package struct FileIdentity: Hashable, Sendable {
    private let device: UInt64
    private let inode: UInt64
    package let sizeBytes: Int
    package let modifiedSeconds: Int
    private let modifiedNanoseconds: Int
    package let isRegular: Bool

    /// nil when the path does not exist or is not accessible.
    package init?(path: String) {
        var status = stat()
        // The path is a C string for the length of the call.
        guard unsafe stat(path, &status) == 0 else { return nil }
        self.init(status)
    }

    init(_ status: stat) {
        device = UInt64(status.st_dev)
        inode = UInt64(status.st_ino)
        sizeBytes = Int(status.st_size)
        modifiedSeconds = status.st_mtim.tv_sec
        modifiedNanoseconds = status.st_mtim.tv_nsec
        isRegular = status.st_mode & S_IFMT == S_IFREG
    }
}
