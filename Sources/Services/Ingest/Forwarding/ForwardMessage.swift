// Assembles a message for a worker directly in the buffer that is sent. Separate from the format (`EnvelopeMessage`), which
// does not depend on the transport's buffers.

internal import Bytes
internal import Datagrams
internal import NIOCore

struct ForwardMessage: Sendable {
    private var bytes: ByteBuffer
    private(set) var count = 0

    /// - Parameter byteCount: upper limit for the size of header and datagrams.
    init(byteCount: Int = EnvelopeMessage.headerBytes) {
        bytes = ByteBufferAllocator().buffer(capacity: byteCount)
        bytes.writeRepeatingByte(0, count: EnvelopeMessage.headerBytes)
    }

    var byteCount: Int { bytes.readableBytes }

    mutating func add(_ payload: RawSpan, _ envelope: Envelope) {
        let byteCount = EnvelopeMessage.byteCount(of: envelope)
        bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: byteCount) { room in
            EnvelopeMessage.write(payload, envelope, to: room)
            // The memory for the next datagram is not in the cache.
            UnsafeRawBufferPointer(rebasing: room.dropFirst(byteCount).prefix(byteCount)).bytes.prefetch()
            return byteCount
        }
        count += 1
    }

    /// Returns the finished message. Mutating, because copying this value would copy the message.
    mutating func finish(_ header: EnvelopeMessage.Header) -> ByteBuffer {
        var header = header
        header.count = count
        bytes.withUnsafeMutableReadableBytes { EnvelopeMessage.write(header, to: $0) }
        return bytes
    }
}
