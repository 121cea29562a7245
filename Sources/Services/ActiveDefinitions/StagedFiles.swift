// Replaces several files of a directory together. They are written under other names, and count once their list is
// stored. After a crash, the next start renames the rest.

internal import DataFiles
internal import Glibc

struct StagedFiles {
    typealias File = (name: String, bytes: [UInt8], isPrivate: Bool)

    let directory: DataDirectory

    private static let listName = "staged-files", suffix = ".staged"

    func replace(_ files: [File]) throws(StoreError) {
        let names = files.map(\.name)
        do throws(StoreError) {
            for file in files {
                try directory.replace(file.name + Self.suffix, with: file.bytes, isPrivate: file.isPrivate)
            }
            try directory.replace(Self.listName, with: Array(names.joined(separator: "\n").utf8))
        } catch {
            for name in [Self.listName] + names.map({ $0 + Self.suffix }) { try? directory.remove(name) }
            throw error
        }
        // The change is stored. The next one fails if the files still cannot be renamed.
        try? recover()
    }

    /// Call it before reading or writing any of the files.
    func recover() throws(StoreError) {
        guard case .bytes(let list)? = try? directory.read(Self.listName, sizeMax: 1 << 16) else { return }
        try activate(list.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) })
        try? directory.remove(Self.listName)
    }

    private func activate(_ names: [String]) throws(StoreError) {
        for path in names.map({ "\(directory.path)/\($0)" }) {
            // The paths are only read during the call.
            guard unsafe rename(path + Self.suffix, path) == 0 || errno == ENOENT else {
                throw StoreError(cannot: "replace", path: path, SystemError.last)
            }
        }
    }
}
