// The embedded files as Swift values. Only this file accesses the memory of the C module, all of which is constant.

internal import CPages
internal import HTTPRouter
internal import NIOCore

enum PageFiles {
    /// All files by name.
    static let all: [String: StaticDocument] = bytes.reduce(into: [:]) { files, file in
        files[file.key] = StaticDocument(contentType: contentType(of: file.key), file.value)
    }

    /// The libraries of packages: a table for the program, not for browsers.
    static let libraries: String = bytes["libraries.txt"].map { String(buffer: $0) } ?? ""

    /// The files of the manual, by their paths in the repository.
    static let manual: [String: ByteBuffer] = read(cpages_manual_files())

    private static let bytes: [String: ByteBuffer] = read(cpages_files())

    private static func read(_ table: UnsafePointer<cpages_file>) -> [String: ByteBuffer] {
        var files: [String: ByteBuffer] = [:]
        var index = 0
        while case let file = table[index], let name = file.name {
            files[String(cString: name)] = ByteBuffer(bytes: UnsafeBufferPointer(start: file.bytes, count: file.count))
            index += 1
        }
        return files
    }

    static func contentType(of name: String) -> String {
        switch name.split(separator: ".").last {
        case "html": "text/html; charset=utf-8"
        case "css": "text/css; charset=utf-8"
        case "js": "text/javascript; charset=utf-8"
        case "svg": "image/svg+xml"
        case "png": "image/png"
        default: "application/octet-stream"
        }
    }
}
