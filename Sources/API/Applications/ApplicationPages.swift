// The files of an application's pages.

internal import Bytes
internal import DataFiles
internal import Glibc
internal import HTTPRouter
internal import NIOCore
internal import Transport

struct ApplicationPages: Sendable {
    private let securityPolicy: String
    private static let fileBytesMax = 64 << 20

    /// - Parameter hosts: from which pages may load, beside the server itself.
    init(hosts: [String]) {
        // Published pages have scripts and styles inside, and some build functions from text; images are often data.
        let own = (["'self'"] + hosts).joined(separator: " ")
        securityPolicy =
            "default-src \(own); script-src \(own) 'unsafe-inline' 'unsafe-eval'; style-src \(own) 'unsafe-inline'; "
            + "img-src \(own) data: blob:; font-src \(own) data:; worker-src \(own) blob:; base-uri 'self'; "
            + "frame-ancestors 'self'"
    }

    func answer(_ request: RouteRequest, in folder: ApplicationFolder) async throws -> HTTPResponse {
        let missing = HTTPProblem.notFound("application \(folder.name) has no such file")
        let parts = request.parameter("path").unicodeScalars.split(separator: "/", omittingEmptySubsequences: false)
            .compactMap {
                PercentCoding.decode(Substring($0))
            }
        guard !parts.map(\.unicodeScalars).contains(where: { $0.first == "." || $0.contains("/") || $0.contains("\0") })
        else {
            throw missing
        }
        let path = parts.joined(separator: "/")
        let file = path.isEmpty || path.unicodeScalars.last == "/" ? path + "index.html" : path
        let bytes: [UInt8]? = try await onFileThread {
            // Links are followed first, so that none leads out of the folder.
            guard let resolved = realpath(folder.path + "/html/" + file, nil) else { throw missing }
            defer { free(resolved) }
            let full = String(cString: resolved)
            guard full.utf8.starts(with: (folder.path + "/").utf8) else { throw missing }
            var status = stat()
            guard stat(full, &status) == 0 else { throw missing }
            guard status.st_mode & S_IFMT != S_IFDIR else { return nil }
            guard let bytes = try? Descriptor.file(path: full).readAll(sizeMax: ApplicationPages.fileBytesMax) else {
                throw missing
            }
            return bytes
        }
        guard let bytes else {
            // Relative links of its page would not work without a `/` behind the folder's name.
            return HTTPResponse(
                status: 302, headers: ["location": "./\(parts.last ?? "")/", "cache-control": "no-cache"])
        }
        let document = StaticDocument(
            contentType: ApplicationPages.contentType(of: file), securityPolicy: securityPolicy,
            ByteBuffer(bytes: bytes))
        return document.response(to: request.http)
    }

    static func contentType(of name: String) -> String {
        switch name.split(separator: ".").last?.lowercased() {
        case "html", "htm": "text/html; charset=utf-8"
        case "css": "text/css; charset=utf-8"
        case "js", "mjs": "text/javascript; charset=utf-8"
        case "json", "map": "application/json"
        case "svg": "image/svg+xml"
        case "png": "image/png"
        case "jpg", "jpeg": "image/jpeg"
        case "gif": "image/gif"
        case "ico": "image/x-icon"
        case "woff2": "font/woff2"
        case "woff": "font/woff"
        case "mp3": "audio/mpeg"
        case "txt", "md": "text/plain; charset=utf-8"
        default: "application/octet-stream"
        }
    }
}
