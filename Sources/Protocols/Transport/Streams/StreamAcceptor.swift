// The service behind message streams: each role of the cluster implements it for its HTTPServer.

package protocol StreamAcceptor: Sendable {
    /// Whether a POST to `path` opens a message stream. Called on the network thread, so it should only compare strings. Other
    /// requests go to the server's responder.
    func accepts(path: String) -> Bool

    /// Serves one stream in a task of its own, which is cancelled when the client cancels or disconnects. Returning finishes
    /// the stream and discards what the client has not sent by then; throwing ends it with an error.
    ///
    /// A ``StreamRefusal`` can be thrown until the stream is accepted: by ``MessageStream/accept(headers:)``, by the first
    /// `send`, or by the first `receive`, since the client waits for the response before it sends.
    func serve(_ stream: MessageStream) async throws

    /// Called on the network thread when the server has refused a client that speaks another protocol.
    func note(_ mismatch: ProtocolMismatch)
}

extension StreamAcceptor {
    package func note(_ mismatch: ProtocolMismatch) {}
}

/// A request for a stream from a node that speaks another protocol.
package struct ProtocolMismatch: Sendable {
    package let remoteAddress: String?
    /// Names both versions, and says what to do.
    package let message: String
}

/// Refuses a stream: the client's ``PeerClient/open(_:headers:)`` throws ``PeerError`` `refused` with the same message.
package struct StreamRefusal: Error, Hashable, Sendable {
    /// 400 … 599.
    package var status: Int
    /// One line; the client keeps up to 1 KiB of it.
    package var message: String
    /// The reason under which this node counts it.
    package var reason: PeerError.Reason

    package init(status: Int, message: String, reason: PeerError.Reason = .refused) {
        self.reason = reason
        self.status = status
        self.message = message
    }
}
