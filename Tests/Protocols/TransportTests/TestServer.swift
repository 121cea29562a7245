// Starts and stops a server for a test, and provides clients.

import Foundation
import Logging
import NIOCore
import NIOPosix
@testable import Transport

struct TestServer {
    var port: Int
    var responder: SampleResponder
    var server: HTTPServer
    var counters: HTTPServerCounters { server.counters }
}

func withServer<Result>(
    _ configure: (inout HTTPServerConfiguration) -> Void = { _ in }, _ body: (TestServer) async throws -> Result
) async throws -> Result {
    var configuration = HTTPServerConfiguration(host: "127.0.0.1", port: 0)
    // A client that is delayed by a busy machine must not be cut off; tests of these deadlines set their own.
    configuration.lingerSeconds = 60
    configuration.requestHeaderTimeoutSeconds = 60
    configure(&configuration)
    let responder = SampleResponder()
    let server = HTTPServer(
        configuration: configuration, responder: responder, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    let port = try await server.start()
    do {
        let result = try await body(TestServer(port: port, responder: responder, server: server))
        responder.waiting.releaseAll()
        await server.shutdown(drainSeconds: 0.2)
        return result
    } catch {
        responder.waiting.releaseAll()
        await server.shutdown(drainSeconds: 0.2)
        throw error
    }
}

/// A client that sends and receives plain bytes.
final class RawClient: Sendable {
    private let channel: any Channel
    private let inbox: NIOLoopBoundBox<Inbox>

    struct Inbox {
        var bytes: [UInt8] = []
        var isClosed = false
        var wasReset = false
        var waiter: (isEnough: @Sendable ([UInt8]) -> Bool, promise: EventLoopPromise<[UInt8]>)?
    }

    private init(channel: any Channel, inbox: NIOLoopBoundBox<Inbox>) {
        self.channel = channel
        self.inbox = inbox
    }

    /// - Parameter first: sent by the event loop. On a busy machine, the caller's task may not continue before the idle timeout.
    static func connect(port: Int, autoRead: Bool = true, sending first: [UInt8] = []) async throws -> RawClient {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let inbox = NIOLoopBoundBox<Inbox>.makeBoxSendingValue(Inbox(), eventLoop: loop)
        let channel = try await ClientBootstrap(group: loop)
            .channelOption(.autoRead, value: autoRead)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Collector(inbox: inbox, first: first))
                }
            }
            .connect(host: "127.0.0.1", port: port).get()
        return RawClient(channel: channel, inbox: inbox)
    }

    func send(_ text: String) async throws { try await send(Array(text.utf8)) }
    func send(_ bytes: [UInt8]) async throws { try await channel.writeAndFlush(ByteBuffer(bytes: bytes)).get() }
    func sendIgnoringErrors(_ bytes: [UInt8]) async { try? await send(bytes) }

    /// Everything received so far, as soon as `isEnough` holds or the server closes the connection.
    func receive(until isEnough: @escaping @Sendable ([UInt8]) -> Bool) async throws -> [UInt8] {
        try await channel.eventLoop.flatSubmit { [inbox, channel] in
            let promise = channel.eventLoop.makePromise(of: [UInt8].self)
            if isEnough(inbox.value.bytes) || inbox.value.isClosed {
                promise.succeed(inbox.value.bytes)
            } else {
                inbox.value.waiter = (isEnough, promise)
            }
            return promise.futureResult
        }.get()
    }

    func receiveText(until end: String) async throws -> String {
        String(decoding: try await receive { String(decoding: $0, as: UTF8.self).hasSuffix(end) }, as: UTF8.self)
    }

    /// Everything until the server closes the connection.
    func receiveAll() async throws -> [UInt8] { try await receive { _ in false } }
    func receiveAllText() async throws -> String { String(decoding: try await receiveAll(), as: UTF8.self) }

    var wasReset: Bool {
        get async throws { try await channel.eventLoop.submit { [inbox] in inbox.value.wasReset }.get() }
    }

    func close() async { try? await channel.close() }

    private final class Collector: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        let inbox: NIOLoopBoundBox<Inbox>
        let first: [UInt8]

        init(inbox: NIOLoopBoundBox<Inbox>, first: [UInt8]) {
            self.inbox = inbox
            self.first = first
        }

        func channelActive(context: ChannelHandlerContext) {
            if !first.isEmpty { context.channel.writeAndFlush(ByteBuffer(bytes: first), promise: nil) }
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            inbox.value.bytes.append(contentsOf: unwrapInboundIn(data).readableBytesView)
            if let waiter = inbox.value.waiter, waiter.isEnough(inbox.value.bytes) {
                inbox.value.waiter = nil
                waiter.promise.succeed(inbox.value.bytes)
            }
        }

        func channelInactive(context: ChannelHandlerContext) {
            inbox.value.isClosed = true
            inbox.value.waiter?.promise.succeed(inbox.value.bytes)
            inbox.value.waiter = nil
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            if (error as? IOError)?.errnoCode == ECONNRESET { inbox.value.wasReset = true }
            context.close(promise: nil)
        }
    }
}
