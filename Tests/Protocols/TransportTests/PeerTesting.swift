// Two nodes for a test: a server that accepts message streams, a client, and the behaviour of the streams.

import FairWaiting
import Logging
import NIOCore
import NIOPosix
import SeededRandom
import Testing
@testable import Transport

let silent = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

let peerTestGroup = MultiThreadedEventLoopGroup.singleton

/// Serves the streams; the path determines the behaviour.
final class SampleAcceptor: StreamAcceptor {
    /// The streams to `/test/hold`, which wait until they are released.
    let holding = Waiters()
    /// Fires when the task of a stream has been cancelled.
    let cancelled = Signal()

    /// Number of messages of 1 MiB that `/test/pour` sends before it receives any.
    static let pourCount = 60

    func accepts(path: String) -> Bool { path.hasPrefix("/test/") }

    func serve(_ stream: MessageStream) async throws {
        try await withTaskCancellationHandler {
            try await act(stream)
        } onCancel: {
            cancelled.fire()
        }
    }

    private func act(_ stream: MessageStream) async throws {
        switch stream.path {
        case "/test/echo":
            while let message = try await stream.receive() { try await stream.send(message, compress: message.readableBytes % 2 == 0) }
        case "/test/greeting":
            stream.accept(headers: ["x-greeting": "hello \(stream.headers["x-name"] ?? "")"])
            while try await stream.receive() != nil {}
        case "/test/refuse": throw StreamRefusal(status: 409, message: "no room for \(stream.headers["x-name"] ?? "you")")
        case "/test/refuse-loudly": throw StreamRefusal(status: 503, message: String(repeating: "x", count: 5000))
        case "/test/refuse-late":
            stream.accept()
            throw StreamRefusal(status: 409, message: "too late")
        case "/test/mute": await holding.wait()
        case "/test/fail": throw SampleResponder.Broken()
        case "/test/hold":
            if let bytes = stream.headers["widen"].flatMap({ Int($0) }) { stream.widenWindow(by: bytes) }
            stream.accept()
            await holding.wait()
            var count = 0
            while try await stream.receive() != nil { count += 1 }
            try await stream.send(ByteBuffer(integer: count))
        case "/test/pour":
            for _ in 0..<Self.pourCount { try await stream.send(ByteBuffer(repeating: 1, count: 1 << 20)) }
            var count = 0
            while try await stream.receive() != nil { count += 1 }
            try await stream.send(ByteBuffer(integer: count))
        case "/test/source":
            while true { try await stream.send(ByteBuffer(repeating: 7, count: 10_000)) }
        case "/test/first":
            if let first = try await stream.receive() { try await stream.send(first) }
        default:
            stream.accept()
            await holding.wait()
        }
    }
}

extension PeerClient.Configuration {
    /// Long deadlines, because a busy machine is no fault; tests of these deadlines set their own.
    static func patient(port: Int) -> Self {
        var configuration = Self(host: "127.0.0.1", port: port)
        configuration.connectTimeoutSeconds = 30
        configuration.openTimeoutSeconds = 60
        configuration.pingTimeoutSeconds = 60
        return configuration
    }
}

struct TestPeers {
    var server: TestServer
    var acceptor: SampleAcceptor
    var client: PeerClient
    var clientCounters: PeerCounters
    var serverCounters: PeerCounters

    /// Another client of the same server.
    func makeClient(_ configure: (inout PeerClient.Configuration) -> Void = { _ in }) -> PeerClient {
        var configuration = PeerClient.Configuration.patient(port: server.port)
        configure(&configuration)
        return PeerClient(configuration, group: peerTestGroup, logger: silent)
    }
}

func withPeers<Result>(
    _ configureServer: (inout HTTPServerConfiguration) -> Void = { _ in },
    client configureClient: (inout PeerClient.Configuration) -> Void = { _ in },
    _ body: (TestPeers) async throws -> Result
) async throws -> Result {
    let acceptor = SampleAcceptor()
    let serverCounters = PeerCounters()
    let clientCounters = PeerCounters()
    return try await withServer {
        $0.streams = acceptor
        $0.peerCounters = serverCounters
        $0.messageStreams.pingTimeoutSeconds = 60
        configureServer(&$0)
    } _: { server in
        var configuration = PeerClient.Configuration.patient(port: server.port)
        configuration.counters = clientCounters
        configureClient(&configuration)
        let client = PeerClient(configuration, group: peerTestGroup, logger: silent)
        let peers = TestPeers(
            server: server, acceptor: acceptor, client: client, clientCounters: clientCounters, serverCounters: serverCounters)
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await body(peers)) } catch { result = .failure(error) }
        acceptor.holding.releaseAll()
        await client.close()
        return try result.get()
    }
}

/// Waits for a condition that other tasks fulfil.
func eventually(_ condition: () -> Bool, sourceLocation: SourceLocation = #_sourceLocation) async {
    if (try? await comesTrue(condition)) != true { Issue.record("did not come about in time", sourceLocation: sourceLocation) }
}

/// The error with which `body` fails.
func peerError<Value>(_ body: () async throws(PeerError) -> Value) async -> PeerError? {
    do throws(PeerError) {
        _ = try await body()
        return nil
    } catch {
        return error
    }
}

func randomMessage(_ count: Int, using random: inout SeededGenerator) -> ByteBuffer {
    // Half of the bytes are random, half can be compressed.
    ByteBuffer(bytes: random.bytes(count - count / 2) + random.bytes(count / 2, in: 0...1))
}
