// The framing of messages in the body of an HTTP/2 stream, the same as gRPC's (PROTOCOL-HTTP2, "Length-Prefixed-Message"):
//
//     ┌────────┬────────────────────┬─────────┐
//     │ 1 byte │ 4 bytes            │         │
//     │ 0 or 1 │ length, big-endian │ payload │   0: plain, 1: one gzip member
//     └────────┴────────────────────┴─────────┘
//
// Pure: bytes in, messages out, whatever pieces they come in.

internal import NIOCore

/// A message in its transmitted form, compressed or not.
struct FramedMessage: Sendable {
    static let headerBytes = 5

    var isCompressed: Bool
    var payload: ByteBuffer
    /// Size in the stream, header included.
    var framedBytes: Int { Self.headerBytes + payload.readableBytes }

    /// The bytes to send: small messages as one buffer, large ones without a copy.
    func pieces() -> [ByteBuffer] {
        let isSmall = payload.readableBytes <= 4096
        var header = ByteBuffer()
        header.reserveCapacity(isSmall ? framedBytes : Self.headerBytes)
        header.writeInteger(UInt8(isCompressed ? 1 : 0))
        header.writeInteger(UInt32(clamping: payload.readableBytes))
        guard isSmall else { return [header, payload] }
        header.writeImmutableBuffer(payload)
        return [header]
    }
}

/// Decodes one message after the other.
struct MessageDecoder {
    /// Most memory reserved because of a length field alone. Longer messages get more as their bytes arrive.
    private static let reserveBytesMax = 1024 * 1024

    private let messageBytesMax: Int
    /// The header bytes received so far, the latest in the lowest byte.
    private var header: UInt64 = 0
    private var headerCount = 0
    private var payload = ByteBuffer()

    init(messageBytesMax: Int) {
        self.messageBytesMax = messageBytesMax
    }

    /// Bytes of the incomplete message, header included.
    var bufferedBytes: Int { headerCount + payload.readableBytes }

    /// Consumes `input` up to the end of a message. Nil when the message is incomplete; then all of `input` is consumed. After
    /// an error the decoder cannot be used any more.
    mutating func decode(_ input: inout ByteBuffer) throws(PeerError) -> FramedMessage? {
        while headerCount < FramedMessage.headerBytes {
            guard let byte = input.readInteger(as: UInt8.self) else { return nil }
            header = header << 8 | UInt64(byte)
            headerCount += 1
            if headerCount == FramedMessage.headerBytes { try checkHeader() }
        }
        let missingCount = claimedBytes - payload.readableBytes
        if let piece = input.readSlice(length: min(missingCount, input.readableBytes)) { payload.writeImmutableBuffer(piece) }
        guard payload.readableBytes == claimedBytes else { return nil }
        let message = FramedMessage(isCompressed: header >> 32 == 1, payload: payload)
        (header, headerCount, payload) = (0, 0, ByteBuffer())
        return message
    }

    private var claimedBytes: Int { Int(header & 0xffff_ffff) }

    private mutating func checkHeader() throws(PeerError) {
        guard header >> 32 <= 1 else {
            throw PeerError(.protocolError, "invalid compression flag \(header >> 32) in a message header; expected 0 or 1")
        }
        guard claimedBytes <= messageBytesMax else {
            throw PeerError(.messageTooLarge, "a message of \(claimedBytes) bytes exceeds the limit of \(messageBytesMax)")
        }
        payload.reserveCapacity(min(claimedBytes, Self.reserveBytesMax))
    }
}
