// A node's identity in the header fields of a stream's request and of its response.

internal import Bytes
package import Membership
package import Transport
internal import Wire

extension NodeIdentity {
    /// The sender's identity, as hexadecimal digits of the tagged format.
    static let field = "weir-node"
    /// In a request: the incarnation of the process for which it is meant, if the sender knows it.
    static let targetField = "weir-target"

    var fieldValue: String { encoded(.tagged).hexadecimal }

    /// nil if the text is malformed.
    init?(fieldValue: String) {
        guard let bytes = [UInt8](hexadecimal: fieldValue) else { return nil }
        try? self.init(wireBytes: bytes, .tagged)
    }
}

extension HTTPHeaderFields {
    /// The node that has sent these fields; nil if they have no valid identity.
    package var sender: NodeIdentity? { self[NodeIdentity.field].flatMap(NodeIdentity.init(fieldValue:)) }
}

extension MessageStream {
    /// The node at the other end, which `IdentityGate` has verified.
    package var peer: NodeIdentity {
        get throws(PeerError) {
            guard let node = headers.sender else { throw PeerError(.protocolError, "the peer has sent no identity") }
            return node
        }
    }
}
