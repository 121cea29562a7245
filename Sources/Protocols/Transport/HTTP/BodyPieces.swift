// Large bodies that are complete before they are sent. In one buffer they would be copied while they grow, and all of
// it would stay in memory until the last byte has left.

package import NIOCore
private import Synchronization

/// A body in pieces, each released as soon as it has been handed out.
package final class BodyPieces: Sendable {
    /// Size at which a piece is full, somewhat below a power of two, to which buffers grow. Unit: bytes.
    package static let pieceBytes = 240 << 10

    /// Size of the whole body.
    package let byteCount: Int
    /// In reverse order.
    private let pieces: Mutex<[ByteBuffer]>

    fileprivate init(_ pieces: [ByteBuffer]) {
        byteCount = pieces.reduce(0) { $0 + $1.readableBytes }
        self.pieces = Mutex(pieces.reversed())
    }

    package func next() -> ByteBuffer? { pieces.withLock { $0.popLast() } }
}

extension HTTPBody {
    /// A complete body.
    package static func pieces(_ pieces: [ByteBuffer]) -> HTTPBody {
        pieces.count > 1 ? .stream(HTTPBodyStream(BodyPieces(pieces))) : .bytes(pieces.first ?? ByteBuffer())
    }

    /// Memory that the body occupies while it waits for the client. Unit: bytes.
    var waitingBytes: Int {
        switch self {
        case .empty: 0
        case .bytes(let bytes): bytes.readableBytes
        case .stream(let stream): stream.pieces?.byteCount ?? HTTPBodyStream.waitingBytes
        }
    }
}
