// Requests, responses and the responder protocol: all that the layers above see of HTTP.

package import NIOCore

/// A complete request, the same whichever protocol brought it.
package struct HTTPRequest: Sendable {
    package enum Version: Sendable { case http10, http1, http2 }

    /// As sent, except that a responder sees `GET` where the client asked `HEAD` (``HTTPSemantics`` drops the body).
    package var method: String
    /// Path of the target, still percent-encoded, without the query; starts with `/`, or is `*`.
    package var path: String
    /// What follows the first `?`, still encoded; nil when there is no `?`.
    package var query: String?
    package var headers: HTTPHeaderFields
    /// The whole body, at most ``HTTPServerConfiguration/bodyLimit(path:)``.
    package var body: ByteBuffer
    package var version: Version
    /// Address of the peer without port, an IPv4 client of a dual-stack socket in its IPv4 form.
    package var remoteAddress: String?
    /// nil for a request that did not arrive over TCP.
    package var connection: HTTPConnection?
    /// Whether the client's socket belongs to the Unix user of this process.
    package var isFromOwnUser: Bool = false

    package init(
        method: String, path: String, query: String? = nil, headers: HTTPHeaderFields = [:],
        body: ByteBuffer = ByteBuffer(), version: Version = .http1, remoteAddress: String? = nil,
        connection: HTTPConnection? = nil
    ) {
        self.method = method
        self.path = path
        self.query = query
        self.headers = headers
        self.body = body
        self.version = version
        self.remoteAddress = remoteAddress
        self.connection = connection
    }
}

/// A response. The server sets framing (`Content-Length`, `Transfer-Encoding`, `Connection`) and compression itself; framing
/// fields from the responder are dropped.
package struct HTTPResponse: Sendable {
    /// 200 … 599; anything else is sent as 500.
    package var status: Int
    package var headers: HTTPHeaderFields
    package var body: HTTPBody

    package init(status: Int, headers: HTTPHeaderFields = [:], body: HTTPBody = .empty) {
        self.status = status
        self.headers = headers
        self.body = body
    }
}

package enum HTTPBody: Sendable {
    case empty
    case bytes(ByteBuffer)
    case stream(HTTPBodyStream)
}

/// A body that is made while it is sent.
package struct HTTPBodyStream: Sendable {
    /// Bytes of the whole body when known beforehand. A stream that yields another number is cut off.
    package var contentLength: Int?
    /// The body, when it is complete already.
    package let pieces: BodyPieces?
    private let pull: @Sendable () async throws -> ByteBuffer?

    /// - Parameter pull: yields the next chunk, or nil at the end; a thrown error breaks the response off visibly (the
    ///   client sees an incomplete message). It is never called twice at once, and only when the connection can take more.
    ///   When the client goes away the calling task is cancelled; a stream not being pulled at that moment is let go, so
    ///   resources belong to what the closure captures.
    package init(contentLength: Int? = nil, pull: @escaping @Sendable () async throws -> ByteBuffer?) {
        self.contentLength = contentLength
        pieces = nil
        self.pull = pull
    }

    init(_ pieces: BodyPieces) {
        contentLength = pieces.byteCount
        self.pieces = pieces
        pull = { pieces.next() }
    }

    /// Memory that the rows and the compressor of a stream occupy, roughly. Unit: bytes.
    static let waitingBytes = 512 << 10

    package func next() async throws -> ByteBuffer? { try await pull() }
}

/// Answers requests. Called concurrently; the task is cancelled when the client disconnects.
package protocol HTTPResponder: Sendable {
    func respond(to request: HTTPRequest) async -> HTTPResponse
}
