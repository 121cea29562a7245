// Says who owns a file that this process may not use, as after a start with sudo.

internal import Glibc

package enum Ownership {
    /// The user of this process.
    package static var user: String { name(of: geteuid()) }

    /// The path with its owner and mode; nil if they cannot be read.
    package static func describe(_ path: String) -> String? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        return "\(path) (owner \(name(of: status.st_uid)), mode \(String(status.st_mode & 0o777, radix: 8)))"
    }

    /// Describes what denies the use of a path: the unreadable file, or else the nearest directory that exists.
    static func obstacle(to path: String) -> String? {
        if let identity = FileIdentity(path: path) {
            let isUnreadable: Bool = unsafe access(path, R_OK) != 0
            if isUnreadable || !identity.isRegular { return describe(path) }
        }
        guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")), path != "/" else { return describe(".") }
        return obstacle(to: slash == path.startIndex ? "/" : String(path[..<slash]))
    }

    /// The number of a user without an account.
    private static func name(of user: uid_t) -> String {
        let buffer = UnsafeMutableBufferPointer<CChar>.allocate(capacity: 4_096)
        defer { unsafe buffer.deallocate() }
        var account = unsafe passwd()
        var found: UnsafeMutablePointer<passwd>? = nil
        // The texts of the account are in the buffer. Unlike getpwuid, this call is thread-safe.
        guard let start = buffer.baseAddress, unsafe getpwuid_r(user, &account, start, buffer.count, &found) == 0,
            unsafe found != nil
        else { return String(user) }
        return unsafe String(cString: account.pw_name)
    }
}
