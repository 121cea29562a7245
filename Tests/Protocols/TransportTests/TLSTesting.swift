// TLS without sockets: certificates, and a client and a server whose bytes a test carries from one to the other.

import Foundation
import NIOCore
import NIOEmbedded
import Testing
@testable import Transport

let hasOpenSSL = isInstalled("openssl")

/// Certificates in a directory of their own, signed by an authority of their own.
struct TestCertificates {
    private let directory: String

    init(_ name: String = "authority", in parent: String) async throws {
        directory = "\(parent)/\(name)"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        try await openssl(
            ["req", "-x509", "-out", path("ca.pem"), "-days", "2", "-subj", "/CN=\(name)"] + newKey("ca"))
    }

    var authority: String { path("ca.pem") }

    /// - Parameters:
    ///   - names: as in `DNS:a.test,IP:127.0.0.1`.
    ///   - days: how long it is valid; negative: it has expired.
    ///   - isAuthority: whether it may sign others.
    ///   - issuer: the certificate that signs it.
    ///   - roots: the authority that its owner trusts; this one if nil.
    ///   - rsaBits: the length of an RSA key; nil for an elliptic curve.
    func sign(
        _ name: String, names: String = "DNS:localhost,IP:127.0.0.1", days: Int = 2, isAuthority: Bool = false,
        by issuer: String = "ca",
        trusting roots: TestCertificates? = nil, rsaBits: Int? = nil
    ) async throws -> PeerTLS {
        try await openssl(
            [
                "req", "-out", path("\(name).csr"), "-subj", "/CN=\(name)", "-addext", "subjectAltName=\(names)",
                "-addext",
                "basicConstraints=CA:\(isAuthority)",
            ] + newKey(name, rsaBits: rsaBits))
        try await openssl([
            "x509", "-req", "-in", path("\(name).csr"), "-CA", path("\(issuer).pem"), "-CAkey", path("\(issuer).key"),
            "-CAcreateserial",
            "-copy_extensions", "copy", "-days", "\(days)", "-out", path("\(name).pem"),
        ])
        return PeerTLS(
            certificatePath: path("\(name).pem"), keyPath: path("\(name).key"),
            trustRootsPath: (roots ?? self).authority)
    }

    func path(_ file: String) -> String { "\(directory)/\(file)" }

    private func newKey(_ name: String, rsaBits: Int? = nil) -> [String] {
        let kind =
            rsaBits.map { ["-newkey", "rsa:\($0)"] } ?? ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"]
        return kind + ["-nodes", "-keyout", path("\(name).key")]
    }
}

func openssl(_ arguments: [String]) async throws {
    let result = try await run("openssl", arguments)
    try #require(result.status == 0, "\(result.text)")
}

/// One side of a connection without sockets.
final class TLSEnd {
    let channel: EmbeddedChannel
    let heard = Recorder()
    /// Why texts could not be sent.
    private(set) var unsent: [any Error] = []

    init(_ context: TLSContext, serverName: String? = nil) throws {
        channel = EmbeddedChannel(handlers: [try TLSHandler(context, serverName: serverName), heard])
    }

    func connect() throws { try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait() }

    func send(_ text: String) {
        channel.writeAndFlush(ByteBuffer(string: text)).assumeIsolated().whenFailure { self.unsent.append($0) }
    }

    /// What a handler behind TLS is told.
    final class Recorder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        var bytes = ByteBuffer()
        var errors: [TLSError] = []
        var isOver = false
        /// Called for every piece.
        var answer: (ChannelHandlerContext, ByteBuffer) -> Void = { _, _ in }

        var text: String { String(buffer: bytes) }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let piece = unwrapInboundIn(data)
            bytes.writeImmutableBuffer(piece)
            answer(context, piece)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            if let error = error as? TLSError { errors.append(error) } else { Issue.record(error) }
            context.close(promise: nil)
        }

        func channelInactive(context: ChannelHandlerContext) { isOver = true }
    }
}

/// A client and a server.
struct TLSLink {
    let client: TLSEnd
    let server: TLSEnd

    init(_ client: PeerTLS, _ server: PeerTLS, serverName: String? = nil) throws {
        try self.init(TLSContext(client, side: .client), TLSContext(server, side: .server), serverName: serverName)
    }

    init(_ client: TLSContext, _ server: TLSContext, serverName: String? = nil) throws {
        self.client = try TLSEnd(client, serverName: serverName)
        self.server = try TLSEnd(server)
        try self.server.connect()
        try self.client.connect()
    }

    /// Carries bytes in both directions until neither side has any.
    /// - Parameter spoil: may change a piece.
    func carry(pieceBytes: Int = .max, spoil: (inout ByteBuffer) -> Void = { _ in }) throws {
        var hasMoved = true
        while hasMoved {
            hasMoved = false
            for (from, to) in [(client, server), (server, client)] {
                while var bytes = try from.channel.readOutbound(as: ByteBuffer.self) {
                    hasMoved = true
                    while bytes.readableBytes > 0,
                        var piece = bytes.readSlice(length: min(pieceBytes, bytes.readableBytes))
                    {
                        spoil(&piece)
                        if to.channel.isActive { try to.channel.writeInbound(piece) }
                    }
                }
                to.channel.embeddedEventLoop.run()
            }
        }
    }
}
