// A data directory or a history directory during a restore. New files are staged inside it, because it may be a mount
// point, and replace the present ones only when all have arrived. Those are moved to a folder, never deleted.

internal import DataFiles
internal import Glibc

final class RestoredDirectory {
    private let directory: DataDirectory
    private let isReplaced: (String) -> Bool
    private var open: (path: [String], file: Descriptor)?

    private static let asidePrefix: String = "replaced-"

    var path: String { directory.path }
    private var staging: String { path + "/.restoring" }

    /// Locks the directory, and so fails while a server or a worker uses it.
    /// - Parameter isReplaced: which of its names the restore supersedes.
    init(path: String, mayReplace: Bool, isReplaced: @escaping (String) -> Bool) throws {
        let isNew: Bool = FileIdentity(path: path) == nil
        do throws(StoreError) {
            directory = try DataDirectory(path: path)
        } catch {
            throw error.reason == .inUse ? BackupError("\(path) is in use; stop Weir first") : BackupError("\(error)")
        }
        self.isReplaced = isReplaced
        if isNew { chmod(path, 0o700) }
        guard mayReplace || present.isEmpty else {
            throw BackupError("\(path) has data already; add --replace to move that to \(path)/\(Self.asidePrefix)N")
        }
        Self.removeTree(staging)
    }

    deinit { Self.removeTree(staging) }

    private var present: [String] {
        fileNames(in: path).filter { name in
            let isFile: Bool = FileIdentity(path: "\(path)/\(name)")?.isRegular ?? true
            let hasContents: Bool = isFile || !fileNames(in: "\(path)/\(name)").isEmpty
            let isOwn: Bool = name == FormatVersion.name || name == "lost+found" || name.hasPrefix(Self.asidePrefix)
            return hasContents && !isOwn && isReplaced(name)
        }
    }

    /// The paths of the present data, and of what earlier restores have moved aside.
    var discardable: [String] {
        (present + fileNames(in: path).filter { $0.hasPrefix(Self.asidePrefix) }).map { "\(path)/\($0)" }
    }

    /// Makes room by deleting that now.
    func discard() throws {
        try directory.replace(FormatVersion.name, with: FormatVersion.interruptedRestore)
        discardable.forEach(Self.removeTree)
    }

    /// Begins a file, or continues the previous one.
    func stage(_ bytes: [UInt8], at parts: [String]) throws {
        do {
            if open?.path != parts {
                try open?.file.synchronize()
                let folder: String = ([staging] + parts.dropLast()).joined(separator: "/")
                open = (parts, try DataDirectory(path: folder, shared: true).create(parts[parts.count - 1]))
            }
            try open?.file.writeAll(bytes)
        } catch let error as SystemError {
            throw StoreError(cannot: "write \(path)/\(parts.joined(separator: "/"))", error)
        }
    }

    /// From here until `finish`, no release starts with this directory.
    /// - Returns: the folder with the former data, if there was any.
    func install() throws -> String? {
        do throws(SystemError) { try open?.file.synchronize() } catch {
            throw StoreError(cannot: "write to \(path)", error)
        }
        let former: [String] = present
        let aside: String? = former.isEmpty ? nil : try makeAsideFolder()
        try directory.replace(FormatVersion.name, with: FormatVersion.interruptedRestore)
        if let aside { try Self.move(former, from: path, to: aside) }
        try Self.move(fileNames(in: staging), from: staging, to: path)
        return aside
    }

    func finish() throws { try directory.replace(FormatVersion.name, with: FormatVersion.bytes) }

    private func makeAsideFolder() throws -> String {
        let taken: Set<String> = Set(fileNames(in: path))
        let number: Int = (1...taken.count + 1).first { !taken.contains("\(Self.asidePrefix)\($0)") } ?? 0
        let aside: DataDirectory = try DataDirectory(path: "\(path)/\(Self.asidePrefix)\(number)", shared: true)
        if case .bytes(let version)? = try? directory.read(FormatVersion.name, sizeMax: 64) {
            try aside.replace(FormatVersion.name, with: version)
        }
        return aside.path
    }

    private static func move(_ names: [String], from source: String, to target: String) throws(StoreError) {
        for name in names where rename("\(source)/\(name)", "\(target)/\(name)") != 0 {
            throw StoreError(cannot: "move \(source)/\(name) to \(target)", .last)
        }
    }

    private static func removeTree(_ path: String) {
        // This also removes a symbolic link, without following it.
        guard unlink(path) != 0 else { return }
        for name in fileNames(in: path) { removeTree("\(path)/\(name)") }
        rmdir(path)
    }
}
