// Opens the streams of a client's connection: from the request to a message stream, or to the reason why there is none.

internal import NIOCore

/// A stream that the peer has not accepted yet.
struct StreamOpening {
    /// Bytes kept of a refusal's text.
    static let textBytesMax = 1024

    enum Result {
        case opened(MessageStream)
        case failed(PeerError)
        /// The peer has not processed the request: the connection was about to end, or had as many streams as it may. The error
        /// is reported if retries fail for the same reason.
        case retry(PeerError)
    }

    let path: String
    let call: MessageCall
    let continuation: CheckedContinuation<Result, Never>
    let deadline: Scheduled<Void>
    /// Status of the response when it is a refusal.
    var status: Int?
    var headers = HTTPHeaderFields()
    var text = ByteBuffer()
}

extension PeerConnection {
    func open(
        _ path: String, _ headers: HTTPHeaderFields, _ call: MessageCall,
        _ continuation: CheckedContinuation<StreamOpening.Result, Never>
    ) {
        if call.isCancelled { return continuation.resume(returning: .failed(.callCancelled)) }
        var fields: [HTTPHeaderFields.Field] = [
            .init(name: ":method", value: "POST"), .init(name: ":scheme", value: configuration.scheme),
            .init(name: ":authority", value: configuration.name), .init(name: ":path", value: path),
            .init(name: PeerProtocol.headerName, value: PeerProtocol.version),
        ]
        fields += headers.fields
        guard availability.isUp, !driver.isClosing, let context = driver.context,
            let id = driver.session.submitRequest(fields)
        else {
            availability.isUp = false
            // A connection that served before may have ended just now, so retry on a new one. A failure of a new connection would
            // only repeat.
            return continuation.resume(returning: hasServed && !hasFailed ? .retry(ending) : .failed(ending))
        }
        hasServed = true
        let time = TimeAmount.nanoseconds(Int64(min(max(configuration.openTimeoutSeconds, 0.001), 86_400) * 1e9))
        let deadline = context.eventLoop.assumeIsolated().scheduleTask(in: time) {
            self.giveUp(stream: id, PeerError(.timeout, "\(self.configuration.name) did not respond to a request for \(path)"))
        }
        streams[id] = .opening(StreamOpening(path: path, call: call, continuation: continuation, deadline: deadline))
        driver.scheduleFlush()
    }

    /// Called when the task that opens a stream was cancelled.
    func giveUp(_ call: MessageCall) {
        for case (let id, .opening(let opening)) in streams where opening.call === call {
            giveUp(stream: id, .callCancelled)
            return
        }
    }

    private func giveUp(stream id: Int32, _ error: PeerError) {
        guard case .opening? = streams[id] else { return }
        driver.session.reset(stream: id, code: .cancel)
        driver.scheduleFlush()
        close(stream: id, error)
    }

    func receiveHead(_ fields: HTTPHeaderFields, isOversized: Bool, stream id: Int32) {
        guard case .opening(var opening)? = streams[id] else { return }
        let status = fields[":status"].flatMap(Int.init) ?? 0
        guard status == 200 else {
            opening.status = status
            opening.headers = fields
            opening.headers.filter { $0.name.hasPrefix(PeerProtocol.headerPrefix) }
            streams[id] = .opening(opening)
            return
        }
        guard !isOversized, PeerProtocol.isSpoken(in: fields), let context = driver.context else {
            let message = "\(configuration.name) accepted \(opening.path) without a protocol version that this node supports"
            return giveUp(stream: id, PeerError(.protocolError, message))
        }
        guard isTrusted(context) else {
            return giveUp(stream: id, PeerError(.identity, "\(configuration.name): \(PeerProtocol.otherUser)"))
        }
        let endpoint = MessageEndpoint(
            driver: driver, stream: id, limits: configuration.limits, head: nil, counters: configuration.counters,
            path: opening.path)
        var headers = HTTPHeaderFields()
        for field in fields.fields where !field.name.hasPrefix(":") { headers.add(field.name, field.value) }
        let stream = MessageStream(
            endpoint, eventLoop: context.eventLoop, path: opening.path, headers: headers, remoteAddress: remoteAddress)
        streams[id] = .open(endpoint)
        opening.deadline.cancel()
        opening.continuation.resume(returning: .opened(stream))
    }

    /// Any user can listen on a loopback port while its node is down. Call it after a response: a socket has no owner
    /// until the server has accepted it.
    private func isTrusted(_ context: ChannelHandlerContext) -> Bool {
        guard configuration.requiresOwnUser, !configuration.usesTLS, !isToOwnUser else { return true }
        isToOwnUser = SocketOwner.isThisUser(client: context.remoteAddress, server: context.localAddress)
        return isToOwnUser
    }

    func receive(_ bytes: ByteBuffer, stream id: Int32) {
        switch streams[id] {
        case .open(let endpoint): endpoint.receive(bytes)
        case .opening(var opening):
            driver.session.consume(stream: id, streamBytes: bytes.readableBytes, connectionBytes: bytes.readableBytes)
            let room = StreamOpening.textBytesMax - opening.text.readableBytes
            if let text = bytes.getSlice(at: bytes.readerIndex, length: min(room, bytes.readableBytes)) {
                opening.text.writeImmutableBuffer(text)
            }
            streams[id] = .opening(opening)
            // Drop the rest of the text, which might have no end.
            if opening.text.readableBytes == StreamOpening.textBytesMax { giveUp(stream: id, opening.refusal ?? .callCancelled) }
        case nil: driver.session.consume(stream: id, streamBytes: 0, connectionBytes: bytes.readableBytes)
        }
    }

    func endMessage(stream id: Int32) {
        switch streams[id] {
        case .open(let endpoint): endpoint.receiveEnd()
        case .opening(let opening): giveUp(stream: id, opening.refusal ?? PeerError(.protocolError, "response without headers"))
        case nil: break
        }
    }

    /// - Parameter error: the reason; nil after an ordinary end.
    func close(stream id: Int32, _ error: PeerError?) {
        switch streams.removeValue(forKey: id) {
        case .open(let endpoint): endpoint.close(error)
        case .opening(let opening):
            opening.deadline.cancel()
            // The code REFUSED_STREAM says that the request was not processed (RFC 9113, section 8.7).
            let isUntouched = opening.status == nil && error?.reason == .refused
            let error = opening.refusal ?? error ?? PeerError(.closed, "the peer closed the stream")
            opening.continuation.resume(returning: isUntouched ? .retry(error) : .failed(error))
        case nil: break
        }
    }
}

extension StreamOpening {
    /// The peer's refusal, if it sent one.
    var refusal: PeerError? {
        guard let status else { return nil }
        let text = String(buffer: text).split(whereSeparator: \.isNewline).joined(separator: " ")
        return PeerError(.refused, text.isEmpty ? "status \(status)" : text, status: status, headers: headers)
    }
}
