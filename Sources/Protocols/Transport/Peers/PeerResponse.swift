// The response to a request for a message stream.

package struct PeerResponse: Sendable {
    package let status: Int
    package let headers: HTTPHeaderFields

    package var isAccepted: Bool { status == 200 }

    /// The message for an operator if the server has refused this node's protocol.
    package var protocolMismatch: String? {
        guard status == PeerProtocol.refusalStatus, !PeerProtocol.isSpoken(in: headers) else { return nil }
        return PeerProtocol.mismatch(with: headers)
    }
}
