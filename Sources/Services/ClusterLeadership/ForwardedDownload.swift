// Relays a response that is too large for one message. Its header comes first, and an empty piece confirms its end.

internal import ClusterRPC
internal import NIOCore
internal import Transport
internal import Wire

enum ForwardedDownload {
    /// A follower requests the pieces with this header field.
    static let field = "weir-download"

    fileprivate struct Piece {
        let bytes: [UInt8]
    }

    static func send(_ response: HTTPResponse, on stream: MessageStream) async throws {
        guard case .stream(let body) = response.body else {
            return try await stream.send(ForwardedResponse(response, definitionsVersion: 0))
        }
        var header = response
        header.body = .empty
        try await stream.send(ForwardedResponse(header, definitionsVersion: 0))
        do {
            while let piece = try await stream.sendingKeepalives(during: { try await body.next() }) {
                if piece.readableBytes > 0 { try await stream.send(Piece(bytes: Array(buffer: piece))) }
            }
            try await stream.send(Piece(bytes: []))
        } catch {
            // A reset would discard the queued pieces, of which the last may state the error.
            stream.finish()
        }
    }

    static func response(beginningWith first: ForwardedResponse, on stream: MessageStream) -> HTTPResponse {
        var response = first.response
        guard first.body.isEmpty else { return response }
        let body = HTTPBodyStream {
            guard let piece: Piece = try await stream.receive(within: ForwardedRequest.deadline) else {
                throw PeerError(.closed, "the leader has aborted the response")
            }
            return piece.bytes.isEmpty ? nil : ByteBuffer(bytes: piece.bytes)
        }
        response.body = .stream(body)
        return response
    }
}

extension ForwardedDownload.Piece: WireCodable {
    func encode(into writer: inout WireWriter) { writer.write(bytes: bytes) }
    init(from reader: inout WireReader) throws(WireError) { bytes = try reader.byteArray() }
}
