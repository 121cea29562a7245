// TLS with openssl's own client and server, over sockets.

import FairWaiting
import Foundation
import NIOCore
import NIOPosix
import OutboundHTTP
import Testing
@testable import Transport

/// Runs `openssl s_server`, which answers requests with a page about the connection.
private func withOpenSSLServer(
    _ files: PeerTLS, _ options: [String] = [], in directory: String, _ body: (_ port: String) async throws -> Void
) async throws {
    let output = "\(directory)/\(UUID().uuidString)"
    try #require(FileManager.default.createFile(atPath: output, contents: nil))
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments =
        [
            "openssl", "s_server", "-accept", "127.0.0.1:0", "-www", "-cert", files.certificatePath, "-key",
            files.keyPath,
        ] + options
    process.standardOutput = FileHandle(forWritingAtPath: output)
    process.standardInput = FileHandle.nullDevice
    process.standardError = FileHandle.nullDevice
    try process.run()
    defer { kill(process.processIdentifier, SIGKILL) }  // it may have inherited that other signals are blocked
    var port: Substring?
    _ = try await comesTrue {
        let text = try String(contentsOfFile: output, encoding: .utf8)
        port =
            text.split(separator: "\n").first { $0.hasPrefix("ACCEPT 127.0.0.1:") && text.hasSuffix("\n") }?.split(
                separator: ":"
            ).last
        return port != nil
    }
    try await body(String(try #require(port)))
}

@Suite(.timeLimit(.minutes(15)), .enabled(if: hasOpenSSL, "openssl is not installed")) struct OpenSSLTests {
    @Test(arguments: ["1.2", "1.3"]) func aServerKnownByName(version: String) async throws {
        try await withTemporaryDirectory { directory in
            let certificates = try await TestCertificates(in: directory)
            let files = try await certificates.sign("server")
            try await withOpenSSLServer(files, ["-tls" + version.replacing(".", with: "_")], in: directory) { port in
                let client = try OutboundHTTPClient(authoritiesFile: certificates.authority, isDirect: true)
                for host in ["127.0.0.1", "localhost"] {
                    let response = try await client.send("https://\(host):\(port)/")
                    #expect(response.text.contains("New, TLSv\(version)"))
                }
            }
        }
    }

    @Test func serversThatAreNotTrusted() async throws {
        try await withTemporaryDirectory { directory in
            let certificates = try await TestCertificates(in: directory)
            func expectFailure(_ files: PeerTLS, authorities: String?, _ cause: String) async throws {
                try await withOpenSSLServer(files, in: directory) { port in
                    let client = try OutboundHTTPClient(authoritiesFile: authorities, isDirect: true)
                    let error = await #expect(throws: OutboundError.self) {
                        try await client.send("https://127.0.0.1:\(port)/")
                    }
                    #expect(error?.reason == .tls && error?.description.contains(cause) == true, "\(error as Any)")
                }
            }
            try await expectFailure(
                certificates.sign("elsewhere", names: "DNS:localhost"), authorities: certificates.authority,
                "subject name")
            try await expectFailure(
                certificates.sign("expired", days: -1), authorities: certificates.authority, "certificate has expired")
            try await expectFailure(
                certificates.sign("stranger"), authorities: nil, "unable to get local issuer certificate")
        }
    }

    /// Several megabytes in both directions at once.
    @Test func echo() async throws {
        try await withTemporaryDirectory { directory in
            let certificates = try await TestCertificates(in: directory)
            let client = try await certificates.sign("client")
            let context = try await TLSContext(certificates.sign("server"), side: .server)
            let file = certificates.path("file")
            try Data((0..<5_000_000).map { UInt8(truncatingIfNeeded: $0 &* 7 >> 3) }).write(
                to: URL(fileURLWithPath: file))
            let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandlers([
                            try TLSHandler(context), Echo(byteCount: 5_000_000),
                        ])
                    }
                }
                .bind(host: "127.0.0.1", port: 0).get()
            let port = try #require(listener.localAddress?.port)
            let command = """
                openssl s_client -quiet -verify_return_error -connect 127.0.0.1:\(port) -CAfile \
                \(client.trustRootsPath ?? "") \
                -cert \(client.certificatePath) -key \(client.keyPath) <\(file) 2>\(file).errors | cmp - \(file)
                """
            let result = try await run("sh", ["-c", command])
            #expect(result.status == 0, "\(result.text)")
            try await listener.close()
        }
    }

    /// Sends back what it gets, and closes after a number of bytes.
    private final class Echo: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private var byteCount: Int

        init(byteCount: Int) { self.byteCount = byteCount }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            byteCount -= unwrapInboundIn(data).readableBytes
            let sent = context.writeAndFlush(data)
            if byteCount == 0 { sent.assumeIsolated().whenSuccess { context.close(promise: nil) } }
        }
    }
}
