// The message streams of a server's HTTP/2 connection: from the request's header fields to the task that serves it.

private import Logging
internal import NIOCore

extension HTTP2Handler {
    /// Tries to open a message stream for a POST whose header fields have arrived. False when it is an ordinary request.
    /// - Parameter isAskedFor: the client asks for a message stream and does not end its request before it has the answer, so a
    ///   refusal must be sent at once.
    func openMessages(stream id: Int32, path: String, isAskedFor: Bool) -> Bool {
        if let acceptor = server.configuration.streams, acceptor.accepts(path: path) {
            serveMessages(stream: id, acceptor)
        } else if isAskedFor {
            refuse(StreamRefusal(status: 404, message: "no message stream endpoint at \(path)"), stream: id)
        } else {
            return false
        }
        return true
    }

    private func serveMessages(stream id: Int32, _ acceptor: any StreamAcceptor) {
        guard let context, let request = streams[id]?.request else { return }
        guard case .admitted(let ticket) = server.admit(path: request.path, query: nil, on: place) else {
            return refuse(503, stream: id)
        }
        guard PeerProtocol.isSpoken(in: request.headers) else {
            return refuseProtocol(of: request.headers, stream: id, acceptor)
        }
        if let cause = authenticationFailure {
            server.load.refuse(.tls)
            server.noteRejection(of: remoteAddress, cause)
            return refuse(StreamRefusal(status: 401, message: cause), stream: id)
        }
        guard !hasRevokedKey else { return demandNewConnection(stream: id) }
        let endpoint = MessageEndpoint(
            driver: driver, stream: id, limits: server.configuration.messageStreams,
            head: ["server": "weir", PeerProtocol.headerName: PeerProtocol.version],
            counters: server.configuration.peerCounters, path: request.path)
        let stream = MessageStream(
            endpoint, eventLoop: context.eventLoop, path: request.path, headers: request.headers, remoteAddress: remoteAddress)
        session.takeTurns(stream: id)
        let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
        let task = Task {
            let result = await serve(stream, acceptor)
            withExtendedLifetime(ticket) {
                handler.eventLoop.execute { handler.value.endService(stream: id, result) }
            }
        }
        streams[id]?.phase = .messages(endpoint, task)
    }

    /// The client repeats its request on a new connection, with its current key. Open streams continue on this one.
    private func demandNewConnection(stream id: Int32) {
        streams[id]?.phase = .refused
        session.goAway()
        session.reset(stream: id, code: .refusedStream)
        driver.scheduleFlush()
    }

    private func refuseProtocol(of headers: HTTPHeaderFields, stream id: Int32, _ acceptor: any StreamAcceptor) {
        var message = "header \(PeerProtocol.headerName) is missing: the client is not a Weir node"
        if headers[PeerProtocol.headerName] != nil {
            message = PeerProtocol.mismatch(with: headers)
            // Also without authentication, which a node of another protocol may do differently.
            acceptor.note(ProtocolMismatch(remoteAddress: remoteAddress, message: message))
        }
        refuse(StreamRefusal(status: PeerProtocol.refusalStatus, message: message), stream: id)
    }

    func responseSent(stream id: Int32) {
        server.load.messageSent()
        guard case .messages(let messages, _)? = streams[id]?.phase else { return }
        messages.drained()
        // The client may still be sending although its task has ended (RFC 9113, section 8.1).
        if messages.hasEndedService { session.reset(stream: id, code: .noError) }
    }

    func close(_ messages: MessageEndpoint, _ task: Task<Void, Never>, _ error: PeerError?) {
        // Cancel before closing: otherwise the task could see its call fail and finish normally before the cancellation.
        if error != nil { task.cancel() }
        messages.close(error)
        if messages.failure != nil { task.cancel() }
        if let failure = messages.failure { name(failure) }
    }

    private func name(_ failure: PeerError) {
        guard [.protocolError, .messageTooLarge].contains(failure.reason) else { return }
        server.name(peer: remoteAddress, failure.message)
    }

    private func endService(stream id: Int32, _ result: Result<Void, any Error>) {
        // The task found the content of well-framed messages invalid. Log it here, since the task may have cancelled the stream
        // already.
        if case .failure(let failure as PeerError) = result { name(failure) }
        guard case .messages(let messages, _)? = streams[id]?.phase else { return }
        switch result {
        case .success: messages.endService()
        case .failure(let refusal as StreamRefusal) where messages.canRefuse: refuse(refusal, stream: id)
        case .failure(let error):
            let metadata: Logger.Metadata = ["error": "\(error)", "peer": "\(remoteAddress ?? "")"]
            server.logger.debug("Message stream failed", metadata: metadata)
            messages.fail(error as? PeerError ?? PeerError(.closed, "the stream handler failed"))
        }
    }

    private func refuse(_ refusal: StreamRefusal, stream id: Int32) {
        let body = ByteBuffer(string: refusal.message)
        var headers: HTTPHeaderFields = ["server": "weir", "content-type": "text/plain", "content-length": "\(body.readableBytes)"]
        headers.add(PeerProtocol.headerName, PeerProtocol.version)
        if case .messages(let messages, _)? = streams[id]?.phase {
            for field in messages.responseHeaders.fields { headers.add(field.name, field.value) }
            messages.endRefused(refusal.reason)
        } else {
            server.configuration.peerCounters.failed(.refused)
        }
        let response = HTTPResponse(status: min(max(refusal.status, 400), 599), headers: headers, body: .bytes(body))
        refuse(response, stream: id)
    }
}

/// A free function, so that the task does not capture the handler.
private func serve(_ stream: MessageStream, _ acceptor: any StreamAcceptor) async -> Result<Void, any Error> {
    do {
        return .success(try await acceptor.serve(stream))
    } catch {
        return .failure(error)
    }
}
