// TLS between two channels without sockets: pieces of any size, spoilt bytes, closing, names and files.

import COpenSSL
import Foundation
import NIOCore
import NIOEmbedded
import SeededRandom
import Testing
@testable import Transport

@Suite(.timeLimit(.minutes(15)), .enabled(if: hasOpenSSL, "openssl is not installed")) struct TLSTests {
    private func withCertificates(_ body: (TestCertificates, _ client: PeerTLS, _ server: PeerTLS) async throws -> Void)
        async throws
    {
        try await withTemporaryDirectory { directory in
            let certificates = try await TestCertificates(in: directory)
            try await body(certificates, certificates.sign("client"), certificates.sign("server"))
        }
    }

    @Test(arguments: [1, 5, 1000, .max]) func piecesOfAnySize(pieceBytes: Int) async throws {
        try await withCertificates { _, client, server in
            let link = try TLSLink(client, server)
            let (question, answer) = (String(repeating: "?", count: 20_000), String(repeating: "!", count: 40_000))
            link.client.send(question)  // before the handshake
            link.server.heard.answer = { context, _ in
                if link.server.heard.text == question {
                    context.writeAndFlush(NIOAny(ByteBuffer(string: answer)), promise: nil)
                }
            }
            try link.carry(pieceBytes: pieceBytes)
            #expect(link.server.heard.text == question)
            #expect(link.client.heard.text == answer)

            // Both say goodbye.
            link.client.channel.close(promise: nil)
            #expect(!link.client.heard.isOver)
            try link.carry(pieceBytes: pieceBytes)
            #expect(link.client.heard.isOver && link.server.heard.isOver)
            #expect(link.client.heard.errors + link.server.heard.errors == [])
        }
    }

    /// Whatever happens to the bytes on their way: what arrives is the beginning of what was sent, and each side tells
    /// of one error.
    @Test func spoiltBytes() async throws {
        try await withCertificates { _, client, server in
            let contexts = (try TLSContext(client, side: .client), try TLSContext(server, side: .server))
            var random = SeededGenerator(seed: 1)
            var failures = 0
            for round in 0..<400 {
                await Task.yield()  // other tests have few threads
                let link = try TLSLink(contexts.0, contexts.1)
                let place = round / 2 * 20
                var position = 0
                let text = String(repeating: "weir", count: 300)
                link.client.send(text)
                link.server.send(text)
                try link.carry(pieceBytes: 500) { piece in
                    defer { position += piece.readableBytes }
                    guard (position..<position + piece.readableBytes).contains(place) else { return }
                    if round % 2 == 0 {
                        piece.setInteger(
                            UInt8.random(in: 0...255, using: &random), at: piece.readerIndex + place - position)
                    } else {
                        piece = ByteBuffer(bytes: random.bytes(piece.readableBytes))
                    }
                }
                for end in [link.client, link.server] {
                    #expect(text.hasPrefix(end.heard.text), "round \(round)")
                    #expect(end.heard.errors.count <= 1, "round \(round)")
                    failures += end.heard.errors.filter(isTLSFailure).count
                }
            }
            #expect(failures > 200)
        }
    }

    @Test func aPeerThatIsGone() async throws {
        try await withCertificates { _, client, server in
            let link = try TLSLink(client, server)
            try link.carry()
            link.client.channel.close(promise: nil)
            link.client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(999))
            #expect(!link.client.heard.isOver)
            link.client.channel.embeddedEventLoop.advanceTime(by: .milliseconds(1))
            #expect(link.client.heard.isOver && link.client.heard.errors == [])
            // Its socket has ended meanwhile, without the closing message.
            link.server.channel.pipeline.fireChannelInactive()
            #expect(link.server.heard.errors == [.cutOff])

            let early = try TLSLink(client, server)
            early.client.send("never")
            early.client.channel.pipeline.fireChannelInactive()
            #expect(early.client.heard.errors == [.endedInHandshake])
            early.client.channel.embeddedEventLoop.run()
            #expect(early.client.unsent.map { $0 as? TLSError } == [.endedInHandshake])
            #expect(!isTLSFailure(TLSError.cutOff) && !isTLSFailure(TLSError.endedInHandshake))
        }
    }

    /// A handler may write and close while it is being given bytes.
    @Test func lastWords() async throws {
        try await withCertificates { _, client, server in
            let link = try TLSLink(client, server)
            var sent: [String] = []
            link.server.heard.answer = { context, _ in
                for word in ["fare", "well"] {
                    let promise = context.eventLoop.makePromise(of: Void.self)
                    promise.futureResult.assumeIsolated().whenSuccess { sent.append(word) }
                    context.write(NIOAny(ByteBuffer(string: word)), promise: promise)
                }
                context.flush()
                context.write(NIOAny(ByteBuffer(string: "never flushed")), promise: nil)
                context.close(promise: nil)
            }
            link.client.send("bye")
            try link.carry()
            #expect(link.client.heard.text == "farewell")
            #expect(sent == ["fare", "well"])
            #expect(link.client.heard.isOver && link.server.heard.isOver)
            #expect(link.client.heard.errors + link.server.heard.errors == [])
        }
    }

    /// Each request for new keys is answered, whether the peer reads or not.
    @Test func answersThatNobodyReads() async throws {
        try await withCertificates { _, client, server in
            let end = try TLSEnd(TLSContext(server, side: .server))
            try end.connect()
            let peer = try TLSSession(TLSContext(client, side: .client))
            var nothing = ByteBuffer()
            try peer.receive(ByteBuffer(), into: &nothing)
            while !peer.isReady {
                try end.channel.writeInbound(peer.takeOutput())
                while let bytes = try end.channel.readOutbound(as: ByteBuffer.self) {
                    try peer.receive(bytes, into: &nothing)
                }
            }
            try end.channel.writeInbound(peer.takeOutput())
            end.channel.isWritable = false
            var requests = 0
            while end.channel.isActive, requests < 10_000 {
                unsafe SSL_key_update(peer.handle, SSL_KEY_UPDATE_REQUESTED)
                unsafe SSL_do_handshake(peer.handle)
                try end.channel.writeInbound(peer.takeOutput())
                requests += 1
            }
            #expect((100..<1000).contains(requests))
            #expect(end.heard.errors.filter(isTLSFailure).count == 1)
        }
    }

    @Test func names() async throws {
        try await withCertificates { certificates, client, _ in
            let server = try await certificates.sign(
                "names", names: "DNS:a.test,DNS:*.b.test,DNS:c*.test,IP:127.0.0.1,IP:::1")
            for (name, isRight) in [
                ("a.test", true), ("A.TEST", true), ("a.test.", true), ("x.b.test", true), ("127.0.0.1", true),
                ("::1", true),
                ("b.test", false), ("x.y.b.test", false), ("cd.test", false), ("127.0.0.2", false), ("::2", false),
                ("names", false),
            ] {
                let link = try TLSLink(client, server, serverName: name)
                link.server.send("hello")
                try link.carry()
                #expect(link.client.heard.text == (isRight ? "hello" : ""), "\(name)")
                #expect(
                    link.client.heard.errors.allSatisfy { "\($0)".contains("mismatch") }, "\(link.client.heard.errors)")
                #expect(link.client.heard.errors.isEmpty == isRight, "\(name)")
            }
        }
    }

    @Test func certificatesThatAreRefused() async throws {
        try await withCertificates { certificates, client, server in
            let expired = try await certificates.sign("expired", days: -1)
            for (link, why) in [
                (try TLSLink(client, expired), "certificate has expired"),
                (try TLSLink(expired, server), "CERTIFICATE_EXPIRED"),
            ] {
                try link.carry()
                #expect(
                    link.client.heard.errors.count == 1 && "\(link.client.heard.errors)".contains(why),
                    "\(link.client.heard.errors)")
                #expect(link.server.heard.errors.count == 1 && link.server.heard.errors.allSatisfy(isTLSFailure))
            }
        }
    }

    /// Clusters keep the keys that they were set up with.
    @Test func shortKeys() async throws {
        try await withTemporaryDirectory { directory in
            let certificates = try await TestCertificates(in: directory)
            let link = try await TLSLink(
                certificates.sign("client", rsaBits: 1024), certificates.sign("server", rsaBits: 1024))
            link.client.send("hello")
            try link.carry()
            #expect(link.server.heard.text == "hello" && link.server.heard.errors == [])
        }
    }

    @Test func intermediateCertificates() async throws {
        try await withCertificates { certificates, client, _ in
            let middle = try await certificates.sign("middle", isAuthority: true)
            let server = try await certificates.sign("leaf", by: "middle")
            let alone = try TLSLink(client, server)
            try alone.carry()
            #expect("\(alone.client.heard.errors)".contains("unable to get local issuer certificate"))

            var trusting = client
            trusting.trustRootsPath = middle.certificatePath
            var leaf = server
            leaf.trustRootsPath = client.trustRootsPath
            let anchored = try TLSLink(trusting, leaf)
            anchored.client.send("hello")
            try anchored.carry()
            #expect(anchored.server.heard.text == "hello" && anchored.client.heard.errors == [])
            let sibling = try TLSLink(trusting, try await certificates.sign("sibling"))
            try sibling.carry()
            #expect("\(sibling.client.heard.errors)".contains("CERTIFICATE_VERIFY_FAILED"))

            let both = try [server, middle].map { try Data(contentsOf: URL(fileURLWithPath: $0.certificatePath)) }
            try (both[0] + both[1]).write(to: URL(fileURLWithPath: server.certificatePath))
            let link = try TLSLink(client, server)
            link.client.send("hello")
            try link.carry()
            #expect(link.server.heard.text == "hello" && link.client.heard.errors == [])
        }
    }

    @Test func filesThatCannotBeUsed() async throws {
        try await withCertificates { certificates, client, server in
            func complaint(_ change: (inout PeerTLS) -> Void) -> String {
                var files = client
                change(&files)
                do throws(TLSError) {
                    _ = try TLSContext(files, side: .client)
                    return "none"
                } catch {
                    return error.description
                }
            }
            let whole = try Data(contentsOf: URL(fileURLWithPath: client.certificatePath))
            let half = certificates.path("half.pem")
            try whole.prefix(300).write(to: URL(fileURLWithPath: half))
            let locked = certificates.path("locked.key")
            try await openssl(["pkcs8", "-topk8", "-in", client.keyPath, "-passout", "pass:secret", "-out", locked])
            let other = certificates.path("rsa.key")
            try await openssl(["genrsa", "-out", other, "2048"])

            #expect(complaint { _ in } == "none")
            #expect(
                complaint { $0.keyPath = server.keyPath }
                    == "the private key \(server.keyPath) does not match the certificate \(client.certificatePath)")
            #expect(
                complaint { $0.keyPath = other }
                    == "the private key \(other) does not match the certificate \(client.certificatePath)")
            #expect(
                complaint { $0.keyPath = locked } == "\(locked): the key is encrypted: store it without a passphrase")
            #expect(complaint { $0.keyPath = "nowhere" } == "nowhere: No such file or directory")
            let truncated = "\(half): the file is truncated: its -----END line is missing or damaged"
            let format = "found: expected PEM, an ASCII file with a -----BEGIN line"
            #expect(complaint { $0.certificatePath = half } == truncated)
            #expect(complaint { $0.trustRootsPath = half } == truncated)
            #expect(
                complaint { $0.trustRootsPath = client.keyPath } == "\(client.keyPath): no valid certificate \(format)")
            #expect(
                complaint { $0.certificatePath = client.keyPath } == "\(client.keyPath): no valid certificate \(format)"
            )
            #expect(
                complaint { $0.keyPath = client.certificatePath }
                    == "\(client.certificatePath): no valid private key \(format)")
        }
    }
}
