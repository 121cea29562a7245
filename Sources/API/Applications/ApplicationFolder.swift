// What is in the folder of an application: its scripts, its pages, and what its scripts say of themselves.

internal import Bytes
internal import DataFiles
internal import Glibc

package struct ApplicationFolder: Hashable, Sendable {
    package let name: String
    /// Without symbolic links, so that a script's file can be compared with it.
    package let path: String
    /// The files directly in `scripts`, sorted; those in folders below are only included by others.
    package let scripts: [String]
    /// Where the scripts are in it: `scripts/`, or nothing for a script that belongs to no application.
    let scriptPrefix: String
    package let hasPages: Bool
    /// Whether its file api.yml describes its requests.
    package let hasDescription: Bool
    /// `version`, `author`, `description` and others, from the first comments of a script.
    package let header: [String: String]
    /// Changes whenever a script does.
    let stamp: Int

    /// Names that can be part of a path and of a file's name.
    package static func isName(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.count <= 100 && text.unicodeScalars.first != "."
            && text.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F && !"/\\~%?#\"<>".utf8.contains($0) }
    }

    /// The applications in a folder, sorted by name; those that are neither pages nor scripts are left out.
    package static func all(in directory: String) -> [ApplicationFolder] {
        fileNames(in: directory).filter(isName).ordered().compactMap {
            ApplicationFolder(directory: directory, name: $0)
        }
    }

    package init?(directory: String, name: String) {
        guard !directory.isEmpty, let resolved = realpath(directory + "/" + name, nil) else { return nil }
        defer { free(resolved) }
        path = String(cString: resolved)
        self.name = name
        scriptPrefix = "scripts/"
        scripts = fileNames(in: path + "/scripts").filter { $0.hasSuffix(".js") && ApplicationFolder.isName($0) }
            .ordered()
        hasPages = access(path + "/html", R_OK) == 0
        hasDescription = access(path + "/api.yml", R_OK) == 0
        guard hasPages || !scripts.isEmpty else { return nil }
        var header: [String: String] = [:]
        for script in scripts {
            header.merge(ApplicationFolder.header(of: path + "/scripts/" + script)) { first, _ in first }
        }
        self.header = header
        stamp = ApplicationFolder.stamp(of: path + "/scripts", depth: 0)
    }

    /// A script alone, which is named by its file and reads what lies beside it.
    init?(script file: String) {
        guard let resolved = realpath(file, nil) else { return nil }
        defer { free(resolved) }
        let parts = String(cString: resolved).split(separator: "/")
        guard let last = parts.last.map(String.init), ApplicationFolder.isName(last) else { return nil }
        name = last
        path = "/" + parts.dropLast().joined(separator: "/")
        scripts = [last]
        scriptPrefix = ""
        (hasPages, hasDescription) = (false, false)
        header = ApplicationFolder.header(of: String(cString: resolved))
        var status = stat()
        stamp = stat(resolved, &status) == 0 ? status.st_mtim.tv_sec * 1_000_000_000 + status.st_mtim.tv_nsec : 0
    }

    /// `// version: 1.2` and the like before the first line of code.
    private static func header(of file: String) -> [String: String] {
        guard let bytes = try? Descriptor.file(path: file).readAll(sizeMax: 4096) else { return [:] }
        var header: [String: String] = [:]
        for line in String(decoding: withoutByteOrderMark(bytes), as: UTF8.self).split(whereSeparator: \.isNewline) {
            guard line.hasPrefix("//") else { break }
            let parts = line.drop { $0 == "/" || $0 == " " }.split(separator: ":", maxSplits: 1)
            guard parts.count == 2 else { continue }
            header[parts[0].lowercased()] = String(parts[1].drop { $0 == " " })
        }
        return header
    }

    private static let depthMax = 8

    /// A number made of the sizes and times of all files below a folder.
    private static func stamp(of directory: String, depth: Int) -> Int {
        var hasher = Hasher()
        for name in fileNames(in: directory).ordered() {
            var status = stat()
            guard stat(directory + "/" + name, &status) == 0 else { continue }
            hasher.combine(name)
            if status.st_mode & S_IFMT == S_IFDIR {
                if depth < depthMax { hasher.combine(stamp(of: directory + "/" + name, depth: depth + 1)) }
            } else {
                for number in [Int(status.st_size), status.st_mtim.tv_sec, status.st_mtim.tv_nsec] {
                    hasher.combine(number)
                }
            }
        }
        return hasher.finalize()
    }
}
