// A server that answers every request with bytes from the test.

import NIOCore
import NIOPosix
import Synchronization
@testable import Transport

struct ScriptedServer: Sendable {
    /// The answer to each read: pieces that are sent separately, and optionally the end of the connection.
    struct Script: Sendable {
        var pieces: [[UInt8]]
        var closes: Bool

        init(_ text: String, closes: Bool = false) {
            pieces = [Array(text.utf8)]
            self.closes = closes
        }

        /// The same bytes in two pieces.
        func split(at offset: Int) -> Script {
            let bytes = Array(pieces.joined())
            var script = self
            script.pieces = [Array(bytes[..<offset]), Array(bytes[offset...])]
            return script
        }
    }

    private let connectionCount = Box(Atomic<Int>(0))
    private(set) var port = 0
    var connections: Int { connectionCount.value.load(ordering: .relaxed) }
    var url: String { "http://127.0.0.1:\(port)" }

    /// - Parameter handlers: the handlers between the socket and the script, for each connection.
    static func run<Result>(
        _ script: Script, behind handlers: @escaping @Sendable () throws -> [any ChannelHandler] = { [] },
        _ body: (ScriptedServer) async throws -> Result
    ) async throws -> Result {
        var server = ScriptedServer()
        let count = server.connectionCount
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                count.value.wrappingAdd(1, ordering: .relaxed)
                return channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(handlers() + [Answering(script)])
                }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        server.port = listener.localAddress?.port ?? 0
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await body(server)) } catch { result = .failure(error) }
        try await listener.close()
        return try result.get()
    }

    private final class Answering: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let script: Script

        init(_ script: Script) { self.script = script }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) { send(0, context) }

        /// Sends each piece after a pause, in which the client reads the previous one.
        private func send(_ index: Int, _ context: ChannelHandlerContext) {
            guard index < script.pieces.count else {
                if script.closes { context.close(promise: nil) }
                return
            }
            context.writeAndFlush(NIOAny(ByteBuffer(bytes: script.pieces[index])), promise: nil)
            context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(2)) { self.send(index + 1, context) }
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
}
