// Errors of the operating system.

internal import Glibc

/// An error number of the operating system.
package struct SystemError: Error, Hashable, Sendable, CustomStringConvertible {
    package let number: Int32

    /// The error of this thread's last failed call.
    package static var last: SystemError { SystemError(number: errno) }

    package init(number: Int32) { self.number = number }

    /// A message of the C library, such as "No such file or directory".
    package var text: String {
        // The text is a constant of the C library, or a buffer of this thread (glibc 2.32 and later).
        guard let text = unsafe strerror(number) else { return "error \(number)" }
        return unsafe String(cString: text)
    }

    package var description: String { text }

    /// Whether the owner or the mode of a file has caused it.
    var isDenial: Bool { number == EACCES || number == EPERM }

    var reason: StoreError.Reason {
        switch number {
        case ENOTDIR: .notADirectory
        case EACCES, EPERM, EROFS: .notPermitted
        case ENOENT: .notFound
        case ENOSPC, EDQUOT: .diskFull
        case EFBIG: .tooLarge
        default: .system
        }
    }
}
