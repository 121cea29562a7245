// The streams that a worker serves on its cluster port: datagrams from ingest nodes, queries from coordinators, shards for
// other workers.

internal import Bytes
internal import ClusterRPC
internal import Datagrams
internal import History
internal import Membership
internal import NIOCore
package import Transport
internal import Wire

extension WorkerNode: StreamAcceptor {
    package func accepts(path: String) -> Bool {
        [ClusterPath.envelopes, ClusterPath.ask, ClusterPath.shards, ClusterPath.history].contains(path)
    }

    package func serve(_ stream: MessageStream) async throws {
        guard let running else { throw StreamRefusal(status: 503, message: "this worker has not joined a cluster yet") }
        switch stream.path {
        case ClusterPath.envelopes:
            guard let text = stream.headers[ClusterPath.incarnationField], let ingest = UInt64(text) else {
                throw StreamRefusal(
                    status: 400, message: "the \(ClusterPath.incarnationField) header that identifies the ingest node is missing")
            }
            defer { running.forgetTime(of: ingest) }
            try await withIngestNode(ingest, name: stream.headers[ClusterPath.nameField] ?? "?") {
                try await stream.onEventLoop { try await self.takeEnvelopes(from: stream, of: ingest, running) }
            }
        case ClusterPath.shards: try await ShardGiver(stream: stream, running: running).serve()
        case ClusterPath.history:
            sources.recordAbsences()
            try await HistoryResponder(stream: stream, node: running.pool.history ?? DisabledHistory()).answer()
        default:
            try await Answerer(stream: stream, running: running, missingIngestNodes: sources.missingCount, logger: logger).answer()
        }
    }

    private func takeEnvelopes(from stream: MessageStream, of ingest: UInt64, _ running: RunningShards) async throws {
        stream.widenWindow(by: RunningShards.extraWindowBytes)
        try await stream.send(running.lastTaken(from: ingest))
        // Only the newest number is needed: a confirmation covers all messages before it.
        let (finished, finish) = AsyncStream.makeStream(of: UInt64.self, bufferingPolicy: .bufferingNewest(1))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { for await number in finished { try await stream.send(number) } }
            group.addTask {
                while true {
                    let messages = try await stream.receive(bytesMax: RunningShards.messagesBytes)
                    if messages.isEmpty { break }
                    try await self.take(messages, of: ingest, running) { finish.yield($0) }
                }
                // Only an ingest node that has delivered everything ends its stream; any failure throws.
                self.sources.stopped(ingest)
                finish.finish()
            }
            defer { group.cancelAll() }
            try await group.next()
            try await group.next()
        }
    }

    /// Passes messages to the executors together, and confirms them together: either wakes threads.
    private func take(
        _ messages: [ByteBuffer], of ingest: UInt64, _ running: RunningShards, finished: @escaping @Sendable (UInt64) -> Void
    ) async throws {
        var read: [(batch: DatagramBatch, header: EnvelopeMessage.Header)] = []
        func passOn() {
            for (batch, header) in read {
                let isLast = header.number == read.last?.header.number
                running.admit(batch, header, from: ingest) { if isLast { finished(header.number) } }
            }
            running.pool.accept(read.map(\.batch))
            read = []
        }
        defer { passOn() }
        for message in messages {
            let free = running.batches.takeIfFree()
            if free == nil { passOn() }
            let batch = if let free { free } else { await running.batches.takeSuspending() }
            let header = try self.read(message, into: batch, running)
            switch header.kind {
            case .datagrams: read.append((batch, header))
            case .time:
                sources.heard(ingest, announcing: header.time, isMapOutdated: header.epoch < running.requiredEpoch)
                running.batches.giveBack(batch)
                passOn()
                running.resumeHistoryOwnership(sentUnder: header.epoch, at: ShardExecutor.clockTime(announcing: header.time))
                await running.advance(to: header.time, message: header.number, from: ingest)
                running.noteProgress(header, from: ingest)
                finished(header.number)
            case .progress:
                running.batches.giveBack(batch)
                passOn()
                await running.pool.drain()
                running.noteProgress(header, from: ingest)
                finished(header.number)
            }
        }
    }

    /// Returns the batch to its pool if the message is invalid.
    private func read(_ message: ByteBuffer, into batch: DatagramBatch, _ running: RunningShards) throws -> EnvelopeMessage.Header {
        func rejecting(_ error: PeerError) -> PeerError {
            running.batches.giveBack(batch)
            running.noteMalformed()
            return error
        }
        guard message.readableBytes <= RunningShards.messageBytesMax else {
            throw rejecting(PeerError(.messageTooLarge, "message too large (\(message.readableBytes) bytes)"))
        }
        // The batch retains the message's memory, so the bytes stay valid.
        message.withUnsafeReadableBytesWithStorageManagement { bytes, storage in
            batch.borrow(bytes, of: storage.takeUnretainedValue())
        }
        do throws(EnvelopeMessage.Malformed) {
            return try batch.readMessage(byteCount: message.readableBytes, shardCount: running.pool.shardCount)
        } catch {
            throw rejecting(PeerError(.protocolError, "malformed message from an ingest node at byte \(error.offset)"))
        }
    }
}

extension DatagramBatch {
    /// Decodes the message whose bytes the batch has borrowed; its datagrams become the batch's.
    fileprivate func readMessage(byteCount: Int, shardCount: Int) throws(EnvelopeMessage.Malformed) -> EnvelopeMessage.Header {
        let whole = Envelope(offset: 0, byteCount: byteCount, udpSource: IPAddress(v4: 0), arrival: 0, shard: 0)
        let result: Result<EnvelopeMessage.Header, EnvelopeMessage.Malformed> = withBytes(of: whole) { bytes in
            do throws(EnvelopeMessage.Malformed) {
                let header = try EnvelopeMessage.readHeader(bytes)
                try EnvelopeMessage.readEnvelopes(bytes, header, shardCount: shardCount, into: &envelopes)
                return .success(header)
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }
}
