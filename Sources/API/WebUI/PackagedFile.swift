// Libraries that pages of applications load from /inc/: Debian's packages have them, with their licences, and keep them
// patched. So they are neither copied into this repository nor into the program, and a machine without them lacks
// nothing else. Which file is where stands in libraries.txt.

internal import DataFiles
internal import HTTPRouter
internal import NIOCore
internal import Synchronization

struct PackagedFile {
    let package: String
    /// Joined in this order.
    let paths: [String]

    /// By the path below /inc/.
    private static let all: [String: PackagedFile] = {
        let lines = PageFiles.libraries.split(separator: "\n").filter { !$0.hasPrefix("#") }
        let files = lines.map { line in
            let words = line.split(separator: " ").map(String.init)
            return (words[0], PackagedFile(package: words[1], paths: Array(words[2...])))
        }
        return Dictionary(uniqueKeysWithValues: files)
    }()

    /// Far above the largest of them.
    private static let bytesMax = 4_000_000

    /// What was read once, by the path below /inc/. What is missing is looked for again: its package may come.
    private static let documents = Mutex<[String: StaticDocument]>([:])

    /// The file for a path below /inc/; nil when no package has it.
    static func document(_ name: String) async throws -> StaticDocument? {
        if let document = documents.withLock({ $0[name] }) { return document }
        guard let file = all[name] else { return nil }
        let parts = await onFileThread {
            // The archive of deploy/tarball.sh has them in share, beside the program's bin.
            let prefix = (linkTarget("/proc/self/exe") ?? "").split(separator: "/").dropLast(2).map { "/" + $0 }
                .joined()
            return file.paths.compactMap { path in
                [prefix + path.dropFirst("/usr".count), path].lazy.compactMap {
                    try? Descriptor.file(path: $0).readAll(sizeMax: bytesMax)
                }
                .first
            }
        }
        guard parts.count == file.paths.count else {
            throw HTTPProblem.notFound(
                """
                /inc/\(name) is provided by the Debian package \(file.package), which is not installed: apt-get \
                install \(file.package)
                """
            )
        }
        let document = StaticDocument(
            contentType: PageFiles.contentType(of: name),
            ByteBuffer(bytes: parts.joined(separator: [UInt8(ascii: "\n")])))
        documents.withLock { $0[name] = document }
        return document
    }
}
