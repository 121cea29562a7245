// The length-prefixed messages between nodes.

import NIOCore

@testable import Transport

/// The first byte is the size of the chunks in which the stream arrives, the second selects the message size limit.
func fuzzFraming(_ input: [UInt8]) {
    guard input.count >= 2 else { return }
    let limit = Int(input[1]) * Int(input[1])
    let stream = ByteBuffer(bytes: input.dropFirst(2))
    let atOnce = DecodedStream(stream, chunkBytes: .max, limit: limit)
    let inChunks = DecodedStream(stream, chunkBytes: Int(input[0]) + 1, limit: limit)
    check(
        atOnce.encoded == inChunks.encoded && atOnce.error == inChunks.error,
        "the result does not depend on chunk boundaries")
    check(
        stream.readableBytesView.starts(with: atOnce.encoded.readableBytesView),
        "encoding the messages reproduces the stream")
    for message in atOnce.messages {
        guard let payload = try? message.unpacked(messageBytesMax: limit) else { continue }
        check(payload.readableBytes <= limit, "a decompressed message is within the limit")
    }
}

private struct DecodedStream {
    var messages: [FramedMessage] = []
    /// The messages, encoded again.
    var encoded = ByteBuffer()
    var error: PeerError?

    init(_ stream: ByteBuffer, chunkBytes: Int, limit: Int) {
        var decoder = MessageDecoder(messageBytesMax: limit)
        var rest = stream
        do throws(PeerError) {
            while rest.readableBytes > 0, var chunk = rest.readSlice(length: min(chunkBytes, rest.readableBytes)) {
                while let message = try decoder.decode(&chunk) {
                    messages.append(message)
                    for piece in message.pieces() { encoded.writeImmutableBuffer(piece) }
                }
                check(chunk.readableBytes == 0, "an incomplete message consumes all input")
                check(decoder.bufferedBytes <= FramedMessage.headerBytes + limit, "buffering is bounded")
            }
            check(
                encoded.readableBytes + decoder.bufferedBytes == stream.readableBytes,
                "every byte is decoded or buffered")
        } catch {
            self.error = error
        }
    }
}
