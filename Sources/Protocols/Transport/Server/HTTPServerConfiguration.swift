// The server's settings and limits, each with the reason for its default.

private import NIOCore

package struct HTTPServerConfiguration: Sendable {
    /// Address or name to listen on; empty or nil means every address, IPv6 and IPv4 on one dual-stack socket, or IPv4
    /// alone where the machine has no IPv6.
    package var host: String?
    /// 0 lets the system choose; ``HTTPServer/start()`` returns the choice.
    package var port: Int
    /// The port's name in messages to the operator, and the start of the names of the options that set it and its address.
    package var portName = "HTTP port"
    package var optionPrefix = "--http"

    /// Threads that do nothing but network work. One carries over 50,000 requests/s; responders run elsewhere.
    package var eventLoopThreads = 1
    /// Connections at once. At the limit a new one takes the place of the longest idle one (``ConnectionSlots``); without any, it is
    /// answered 503. Browsers hold 6 each and scrapers one, so 1024 serves hundreds of users.
    package var maxConnections = 1024
    /// The option that sets it, for messages.
    package var maxConnectionsOption: String?
    /// Whether a request may wait long for its answer.
    package var isLongPoll: @Sendable (_ path: String, _ query: String?) -> Bool = { _, _ in false }
    /// Requests at once, of all connections. Without it 1024 connections of 256 streams could start 262,144 tasks.
    /// Long polls count, so it is larger than the number of connections. More are answered 503.
    package var maxRequests = 4096
    /// HTTP/2 streams at once on a connection. RFC 9113, section 6.5.2 advises at least 100.
    package var maxStreamsPerConnection = 256
    /// Names and values of one request's header fields plus its target. Eight times what common servers take, since queries
    /// put long lists of metrics and keys into the URL. More is answered 431.
    package var maxHeaderBytes = 64 * 1024
    /// Header fields of one request. Browsers send under 30.
    package var maxHeaderFields = 256
    /// One request body. The largest usual one, a topology of a thousand switches, is about 1 MiB. More is answered 413.
    package var maxBodyBytes = 4 * 1024 * 1024
    /// Exceptions to ``maxBodyBytes`` for paths that take long lists; nil where it holds.
    package var longBodyBytes: @Sendable (_ path: String) -> Int? = { _ in nil }
    /// Request bodies held in memory at once, of all connections: 32 of ``maxBodyBytes``, or one large topology. More is
    /// answered 503.
    package var maxBufferedBodyBytes = 128 * 1024 * 1024

    /// Memory of large responses that wait for their clients, of all connections. A larger one is sent only while no other waits; what
    /// exceeds it is answered 503. Enough for twenty answers about 48,000 ports.
    package var maxWaitingBytes = 256 * 1024 * 1024

    /// A connection without a request under way, and a response whose reader takes nothing, ends after this. As long as
    /// the keep-alive of common clients and proxies.
    package var idleTimeoutSeconds = 60.0
    /// A client that has not read any of its response for this long may lose its place to a new connection.
    package var readerPauseSeconds = 5.0
    /// From the first byte of a request to the end of its header fields. Far more than a slow line needs, and short
    /// enough that trickling clients cannot occupy the connections.
    package var requestHeaderTimeoutSeconds = 10.0
    /// From the end of the header fields to the end of the body: 4 MiB take 35 s at 1 Mbit/s, 60 MiB 50 s at 10 Mbit/s.
    package var requestBodyTimeoutSeconds = 60.0
    /// How long a connection that is refused in mid-request is kept open, its input thrown away, so that the client gets
    /// to read the refusal (RFC 9112, section 9.6).
    package var lingerSeconds = 2.0

    /// Bodies below this are not worth compressing: they fit one packet anyway.
    package var compressionMinimumBytes = 1024
    /// zlib level. 1 compresses JSON tables 6 times at 200 MB/s; 6 reaches 7 times at under half that speed.
    package var compressionLevel = 1

    /// Serves message streams; nil where there are none. A stream counts as one request under way until its task ends. None of
    /// the timeouts above applies to it, and its messages do not count as request bodies.
    package var streams: (any StreamAcceptor)?
    package var messageStreams = MessageStreamLimits()
    package var peerCounters = PeerCounters()
    /// TLS. With trust roots, as between nodes, every TLS client needs a certificate that they have signed. A port with
    /// ``streams`` serves other requests in plain HTTP too; any other port speaks only TLS.
    package var tls: PeerTLS?
    /// Without ``tls``: returns the certificate with which the port serves TLS beside plain HTTP.
    package var selfSigned: (@Sendable () -> SelfSignedCertificate)?
    /// Message streams need TLS with one of these keys.
    package var preSharedKeys: PreSharedKey.Source?
    /// Whether a message stream without TLS must come from a process of the same Unix user.
    package var requiresOwnUser: Bool = false

    /// Makes the response to a request that never reaches the responder (400, 408, 413, 431, 503, 505) from a status and a text
    /// that tells the user what to change.
    package var errorResponse: @Sendable (_ status: Int, _ message: String) -> HTTPResponse = HTTPServerConfiguration.jsonError

    package init(host: String? = nil, port: Int) {
        self.host = host
        self.port = port
    }

    /// Largest request body for this path, in bytes.
    func bodyLimit(path: String) -> Int { longBodyBytes(path) ?? maxBodyBytes }

    /// `{"error":{"status":400,"message":"…"}}`
    package static func jsonError(status: Int, message: String) -> HTTPResponse {
        var escaped = ""
        for scalar in message.unicodeScalars {
            switch scalar {
            case "\"", "\\": escaped += "\\\(scalar)"
            case "\0"..<" ": escaped += " "
            default: escaped.unicodeScalars.append(scalar)
            }
        }
        let text = "{\"error\":{\"status\":\(status),\"message\":\"\(escaped)\"}}\n"
        return HTTPResponse(status: status, headers: ["content-type": "application/json"], body: .bytes(.init(string: text)))
    }
}
