// Puts an application into the folder of applications: from an archive, a folder or a git repository.

internal import DataFiles
internal import Glibc

package struct ApplicationInstall {
    let directory: String

    /// - Parameter directory: the folder of applications, made if it is missing.
    package init(directory: String) throws(InstallError) {
        guard !directory.isEmpty else { throw InstallError("no applications directory: specify --apps-dir DIR") }
        do {
            self.directory = try DataDirectory(path: directory, shared: true).path
        } catch {
            throw InstallError(error.message)
        }
    }

    /// Installs an application, or replaces it.
    /// - Parameter source: a tar archive, a folder, the URL of a git repository, or OWNER/NAME of one at GitHub.
    package func install(_ source: String) throws(InstallError) -> ApplicationFolder {
        let stage = directory + "/.new-\(getpid())"
        try run("rm", ["-rf", stage])
        guard mkdir(stage, 0o755) == 0 else {
            throw InstallError("cannot create \(stage): \(String(cString: strerror(errno)))")
        }
        defer { _ = try? Subprocess("rm", ["-rf", stage]) }
        let name = try fetch(source, into: stage)
        guard ApplicationFolder.isName(name) else {
            throw InstallError("invalid application name \(name): rename its directory")
        }
        try check(stage + "/" + name)
        guard let found = ApplicationFolder(directory: stage, name: name) else {
            throw InstallError("\(name) is not an application: it has neither scripts/*.js nor html")
        }
        let destination = directory + "/" + name
        let old = stage + "/.old"
        if access(destination, F_OK) == 0, rename(destination, old) != 0 {
            throw InstallError("cannot replace \(destination): \(String(cString: strerror(errno)))")
        }
        guard rename(found.path, destination) == 0 else {
            _ = rename(old, destination)
            throw InstallError("cannot create \(destination): \(String(cString: strerror(errno)))")
        }
        guard let installed = ApplicationFolder(directory: directory, name: name) else {
            throw InstallError("cannot read \(destination)")
        }
        return installed
    }

    package func remove(_ name: String) throws(InstallError) {
        guard ApplicationFolder.isName(name), access(directory + "/" + name, F_OK) == 0 else {
            throw InstallError("application \(name) is not installed in \(directory)")
        }
        try run("rm", ["-rf", directory + "/" + name])
    }

    // MARK: Sources

    /// - Returns: the name of the application's folder in `stage`.
    private func fetch(_ source: String, into stage: String) throws(InstallError) -> String {
        var status = stat()
        if stat(source, &status) == 0 {
            guard status.st_mode & S_IFMT == S_IFDIR else { return try unpack(source, into: stage) }
            guard let path = realpath(source, nil) else { throw InstallError("cannot read \(source)") }
            defer { free(path) }
            let name = String(cString: path).lastPart
            try run("cp", ["-R", "--no-dereference", String(cString: path), stage + "/" + name])
            return name
        }
        let parts = source.split(separator: "/")
        let isShort =
            parts.count == 2 && parts.allSatisfy { ApplicationFolder.isName(String($0)) } && !source.contains(":")
        guard isShort || source.contains("://") || source.contains("@") else {
            throw InstallError(
                "\(source) not found: expected an archive, a directory, a git URL, or OWNER/NAME of a GitHub repository"
            )
        }
        let url = isShort ? "https://github.com/" + source : source
        var name = url.lastPart
        if name.hasSuffix(".git") { name.removeLast(4) }
        do {
            try run("git", ["clone", "--quiet", "--depth", "1", "--", url, stage + "/" + name])
        } catch  where url.utf8.contains(UInt8(ascii: "@")) {
            // git quotes the user name of a URL, which is often a token.
            throw InstallError("\(error)".replacing(#/:\/\/[^ ]*@/#.matchingSemantics(.unicodeScalar), with: "://"))
        }
        try run("rm", ["-rf", stage + "/" + name + "/.git"])
        return name
    }

    /// Unpacks an archive with one folder at its top, as GitHub makes them.
    private func unpack(_ archive: String, into stage: String) throws(InstallError) -> String {
        // macOS adds a file `._NAME` and a header for the extended attributes of each file.
        let source = [
            "--exclude=._*", "--exclude=.DS_Store", "--exclude=__MACOSX", "--warning=no-unknown-keyword", "--file",
            archive,
        ]
        let listing = try Subprocess(
            "tar", ["--list", "--verbose", "--numeric-owner", "--quoting-style=escape"] + source)
        guard listing.status == 0, !listing.output.isEmpty else {
            throw InstallError("\(archive) is not a tar archive: extract it and install the directory")
        }
        var tops: Set<Substring> = []
        for line in listing.output.split(separator: "\n") {
            // -rw-r--r-- 0/0 12 2026-01-01 00:00 name
            let fields = line.unicodeScalars.split(separator: " ", maxSplits: 5).map(Substring.init)
            guard let kind = line.first, fields.count == 6 else {
                throw InstallError("cannot parse the listing of \(archive): \(line)")
            }
            guard kind == "-" || kind == "d" else {
                throw InstallError("\(archive) contains a link or device file, which is not allowed: \(fields[5])")
            }
            let parts = fields[5].unicodeScalars.split(separator: "/").map(Substring.init).filter { $0 != "." }
            guard fields[5].unicodeScalars.first != "/", !parts.contains("..") else {
                throw InstallError(
                    "\(archive) contains a path outside its directory, which is not allowed: \(fields[5])")
            }
            if let top = parts.first { tops.insert(top) }
        }
        guard tops.count == 1, let top = tops.first.map(String.init) else {
            throw InstallError(
                "\(archive) has more than one top-level directory: extract it and install the application's directory")
        }
        try run("tar", ["--extract", "--no-same-owner", "--no-same-permissions", "--directory", stage] + source)
        let name = try repositoryName(inDirectoryName: top, archiveName: archive.lastPart)
        guard name == top || rename(stage + "/" + top, stage + "/" + name) == 0 else {
            throw InstallError("cannot extract \(archive)")
        }
        return name
    }

    /// Refuses links and devices, which a folder or a repository may have, too.
    private func check(_ path: String) throws(InstallError) {
        let found = try Subprocess("find", [path, "!", "-type", "f", "!", "-type", "d", "-print", "-quit"])
        guard found.output.isEmpty else {
            throw InstallError(
                """
                the application contains a link or device file, which is not allowed: \
                \(found.output.split(separator: "\n")[0].dropFirst(path.count + 1))
                """)
        }
        try run("chmod", ["-R", "u+rwX,go+rX", path])
    }

    private func run(_ program: String, _ arguments: [String]) throws(InstallError) {
        let result = try Subprocess(program, arguments, withErrors: true)
        guard result.status == 0 else {
            let lines = result.output.split(separator: "\n")
            throw InstallError("\(program): \(lines.first { $0.hasPrefix("fatal:") } ?? lines.last ?? "failed")")
        }
    }
}

extension String {
    fileprivate var lastPart: String { split(separator: "/").last.map(String.init) ?? self }
}
