// Finds files that this process cannot use, as after a start with sudo or a restore by another user.

internal import DataFiles
internal import Glibc

struct DirectoryAccess {
    let path: String
    /// Whether Weir uses the file or folder of this name. The directory may also hold files of its user.
    var isUsed: (String) -> Bool = { $0 != "lost+found" }

    private struct Denial {
        let path: String
        let error: SystemError
    }

    private static let listedMax: Int = 5
    /// The deepest folders are those of scripts. The limit also ends loops of symbolic links.
    private static let depthMax: Int = 3

    /// Changes nothing. A full disk passes, because only a running server frees it.
    /// - Parameter alternative: what the user can do instead of repairing the directory.
    func check(alternative: String) throws {
        let user: String = Ownership.user
        let existing: String = Self.nearestExisting(path)
        let denials: [Denial] = Self.denials(in: existing, depth: existing == path ? Self.depthMax : 0, isUsed: isUsed)
        guard let first = denials.first else {
            _ = try DataDirectory.existing(path: path)
            return
        }
        let repair: String =
            if first.error.number == EROFS {
                "mount a writable volume there"
            } else if existing == path {
                "run chown -R \(user) \(path) && chmod -R u+rwX \(path)"
            } else {
                "create it for that user"
            }
        throw CommandError(
            "user \(user) cannot use the directory \(path): \(first.error.text): \(Self.list(denials)); "
                + "\(repair), or \(alternative)")
    }

    private static func nearestExisting(_ path: String) -> String {
        var existing: String = path
        while FileIdentity(path: existing) == nil, existing != "/", existing != "." {
            let parents: [Substring] = existing.split(separator: "/").dropLast()
            let parent: String = (existing.hasPrefix("/") ? "/" : "") + parents.joined(separator: "/")
            existing = parent.isEmpty ? "." : parent
        }
        return existing
    }

    private static func denials(in path: String, depth: Int, isUsed: (String) -> Bool = { _ in true }) -> [Denial] {
        // Files are replaced by renaming, so only locks need to be writable.
        if FileIdentity(path: path)?.isRegular == true {
            return denial(of: path.hasSuffix(".lock") ? R_OK | W_OK : R_OK, to: path)
        }
        guard depth > 0 else { return denial(of: W_OK | X_OK, to: path) }
        let names: [String] = fileNames(in: path).filter(isUsed).sorted()
        return denial(of: R_OK | W_OK | X_OK, to: path)
            + names.flatMap { denials(in: "\(path)/\($0)", depth: depth - 1) }
    }

    /// - Returns: one denial or none. A file that a running server has just deleted has none.
    private static func denial(of mode: Int32, to path: String) -> [Denial] {
        guard access(path, mode) != 0, [EACCES, EPERM, EROFS].contains(errno) else { return [] }
        return [Denial(path: path, error: .last)]
    }

    private static func list(_ denials: [Denial]) -> String {
        let paths: [String] = denials.prefix(listedMax).map { Ownership.describe($0.path) ?? $0.path }
        let listed: String = paths.joined(separator: ", ")
        return denials.count > listedMax ? "\(listed) and \(denials.count - listedMax) more" : listed
    }
}
