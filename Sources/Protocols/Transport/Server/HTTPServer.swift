// The HTTP server: start, shutdown and counters. One port serves HTTP/1.1 and HTTP/2.
//
// A connection's pipeline, from the socket: TLSSniffer, which may give way to TLSHandler → TLSGate, then ConnectionGate →
// ProtocolSniffer, which gives way to either HTTPResponseEncoder, HTTPRequestDecoder, HTTPServerPipelineHandler,
// HTTP1Handler, or HTTP2Handler. Both end in an Exchange per request: a task that runs HTTPSemantics around the responder.
// Where the configuration names a StreamAcceptor, HTTP2Handler hands its streams over as message streams instead: a
// MessageEndpoint each, and a task.

package import Logging
private import NIOCore
private import NIOPosix
private import Synchronization

package final class HTTPServer: Sendable {
    private struct Running {
        var group: MultiThreadedEventLoopGroup
        var listener: any Channel
    }

    private enum State {
        case new
        case starting
        case running(Running)
        case stopped
    }

    private let server: ServerContext
    private let connections = ConnectionRegistry()
    private let state = Mutex(State.new)

    package init(configuration: HTTPServerConfiguration, responder: any HTTPResponder, logger: Logger) {
        server = ServerContext(configuration: configuration, responder: responder, logger: logger)
    }

    package var counters: HTTPServerCounters { server.load.snapshot }

    /// Starts listening. A server can be started once.
    /// - Returns: the port, which the system chose if the configuration says 0.
    /// - Throws: ``HTTPServerError``.
    package func start() async throws(HTTPServerError) -> Int {
        let isFirst = state.withLock { state in
            guard case .new = state else { return false }
            state = .starting
            return true
        }
        guard isFirst else { throw HTTPServerError(reason: .alreadyStarted, description: "the HTTP server is already running") }
        do throws(PeerError) {
            _ = try server.tls?.current()
        } catch {
            state.withLock { $0 = .stopped }
            throw HTTPServerError(reason: .tls, description: error.message)
        }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: max(1, server.configuration.eventLoopThreads))
        let (server, connections) = (server, connections)
        do {
            let listener = try await listen(server.configuration, group: group) { channel in
                guard connections.insert(channel) else { throw ConnectionRefused() }
                guard let place = server.places.take(channel) else { return try refuse(channel, server) }
                server.load.openConnection()
                channel.closeFuture.whenComplete { _ in server.load.closeConnection() }
                try channel.pipeline.syncOperations.addHandlers([
                    TLSSniffer(server: server, layers: server.tlsLayers[...]),
                    ConnectionGate(server: server, place: place), ProtocolSniffer(server: server, place: place),
                ])
            }
            state.withLock { $0 = .running(Running(group: group, listener: listener)) }
            return listener.localAddress?.port ?? server.configuration.port
        } catch {
            state.withLock { $0 = .stopped }
            try? await group.shutdownGracefully()
            throw error
        }
    }

    /// Stops accepting connections, lets requests under way finish, tells clients to send no more, and closes the remaining
    /// connections after `drainSeconds`. Does nothing unless the server is running.
    /// - Parameter prepare: what must stop while the server still responds. Its time counts towards `drainSeconds`, since a backlog of
    ///   requests may be what delays it.
    package func shutdown(drainSeconds: Double, after prepare: () async -> Void = {}) async {
        let running = state.withLock { state -> Running? in
            guard case .running(let running) = state else { return nil }
            state = .stopped
            return running
        }
        guard let running else { return await prepare() }
        let loop = running.group.next()
        let drainTime = TimeAmount.nanoseconds(Int64(min(max(drainSeconds, 0), 3600) * 1e9)), end = NIODeadline.now() + drainTime
        let cutOff = loop.scheduleTask(deadline: end) { [connections] in connections.closeAll() }
        await prepare()
        cutOff.cancel()
        try? await running.listener.close()
        connections.drain()
        await connections.waitUntilEmpty(atMost: max(end - .now(), min(drainTime, .seconds(1))), on: loop)
        connections.closeAll()
        await connections.waitUntilEmpty(atMost: .seconds(1), on: loop)
        // Cancelled responders still report to their event loop, so wait for them. One that ignores its cancellation keeps the
        // threads alive.
        let quiet = loop.makePromise(of: Void.self)
        let deadline = loop.scheduleTask(in: .seconds(5)) { quiet.fail(ExchangeOver()) }
        server.load.whenQuiet(quiet)
        do {
            try await quiet.futureResult.get()
            deadline.cancel()
            try await running.group.shutdownGracefully()
        } catch {
            server.logger.warning("Request handlers still running after shutdown", metadata: ["count": "\(counters.requestsInFlight)"])
        }
    }
}

/// Answers a connection that has no place with a 503. Over TLS the handshake would cost too much, so it is closed.
private func refuse(_ channel: any Channel, _ server: ServerContext) throws {
    guard server.tls == nil, server.configuration.preSharedKeys == nil else {
        server.load.refuse(.tooManyConnections)
        throw ConnectionRefused()
    }
    let gate = ConnectionGate(server: server, place: nil, lingers: server.places.mayLinger(channel))
    try channel.pipeline.syncOperations.addHandlers([gate] + http1Handlers(server, HTTP1Handler(server: server, place: nil)))
}

/// Thrown to close a connection before it has a pipeline.
private struct ConnectionRefused: Error {}
