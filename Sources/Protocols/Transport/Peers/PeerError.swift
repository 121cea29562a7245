// Why two nodes cannot reach or understand one another: the one error type of message streams, on both sides.

package struct PeerError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Bounded set: fit for a metric label.
    package enum Reason: String, CaseIterable, Sendable {
        /// No connection can be made.
        case unreachable
        /// The peer refuses the stream and says why.
        case refused
        /// The peer no longer answers, or took too long.
        case timeout
        /// The stream or its connection has ended.
        case closed
        /// The peer violates HTTP/2 or the framing of messages.
        case protocolError
        case messageTooLarge
        /// Cancelled by one of the two sides, or by the cancellation of the calling task.
        case cancelled
        /// The cluster secret or certificates are missing, wrong or expired.
        case tls
        /// The peer belongs to another cluster, or is not the intended node.
        case identity
    }

    package var reason: Reason
    /// One line for an operator.
    package var message: String
    /// The HTTP status of a refusal.
    package var status: Int?
    /// The header fields of a refusal that are specific to streams between nodes.
    package var headers: HTTPHeaderFields

    package init(_ reason: Reason, _ message: String, status: Int? = nil, headers: HTTPHeaderFields = [:]) {
        self.headers = headers
        self.reason = reason
        self.message = message
        self.status = status
    }

    package var description: String { "\(reason.rawValue): \(message)" }

    /// The meaning of a peer's RST_STREAM code (RFC 9113, section 7) for a message stream.
    init(resetCode code: UInt32) {
        switch HTTP2ErrorCode(rawValue: code) {
        case .cancel: self.init(.cancelled, "the peer cancelled the stream")
        case .refusedStream: self.init(.refused, "the peer accepts no more streams on this connection")
        case .enhanceYourCalm: self.init(.messageTooLarge, "the peer rejected a message as too large")
        case .protocolError: self.init(.protocolError, "the peer could not decode a message")
        default: self.init(.closed, "the peer reset the stream (HTTP/2 error \(code))")
        }
    }

    /// The code that tells the peer the same reason.
    var resetCode: HTTP2ErrorCode {
        switch reason {
        case .messageTooLarge: .enhanceYourCalm
        case .protocolError: .protocolError
        case .closed: .internalError
        default: .cancel
        }
    }
}
