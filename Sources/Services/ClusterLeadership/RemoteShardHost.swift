// A worker's shards as a host for queries. Each question is a stream to the worker, open for as long as it has further rounds.

internal import Bytes
internal import ClusterRPC
internal import ExactStatistics
internal import Membership
internal import NIOCore
internal import Queries
internal import QueryScope
internal import ShardEngine
internal import Synchronization
internal import Transport
internal import Wire

struct RemoteShardHost: ShardHost {
    let client: PeerClient
    /// Name of the worker for messages.
    let name: String
    let shards: ShardSet
    let clusterShardCount: Int
    let epoch: UInt64
    /// Workers with copies of some of the shards, which can answer instead.
    let replicas: [RemoteShardHost]
    var completeness: Completeness?

    var shardCount: Int { shards.count }
    var alternatives: [any ShardHost] { replicas }

    /// Time limit for one round of an answer, which normally takes milliseconds. It begins again whenever the worker makes progress.
    private static let deadline = Duration.seconds(3)

    func reporting(to completeness: Completeness?) -> any ShardHost {
        var host: RemoteShardHost = self
        host.completeness = completeness
        return host
    }

    func measure(_ query: MetricQuery, at instant: Instant) async throws -> any Measurement {
        let (stream, measured): (MessageStream, Measured) = try await open(.measure(query), at: instant)
        guard query.isAnswered(by: measured.partials) else { throw unavailable("sent an unexpected response") }
        return RemoteMeasurement(host: self, stream: stream, measured: measured)
    }

    func rows(_ query: RowQuery, at instant: Instant) -> any RowSource {
        RemotePages<[Row]>(host: self, question: .rows(query), instant: instant)
    }

    func text(_ query: TextQuery, at instant: Instant) -> any TextSource {
        RemotePages<TextPage>(host: self, question: .text(query), instant: instant)
    }

    func flows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> (any FlowMeasurement)? {
        let (stream, found): (MessageStream, FlowsFound) = try await open(.flows(query), at: instant)
        let sendsBounds = if case .bounds = found.first { true } else { false }
        return found.keySeparator.map { keySeparator in
            RemoteFlowMeasurement(
                host: self, stream: stream, keySeparator: keySeparator,
                firstRequest: query.firstRequest(forBounds: sendsBounds, at: instant), first: found.first)
        }
    }

    func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer {
        let part = query.part { shards.contains(Int($0.stableHash % UInt64(clusterShardCount))) }
        let (_, answer): (MessageStream, Query.Answer) = try await open(.gathered(part), at: instant)
        return answer
    }

    // MARK: Streams

    /// Sends a question and returns the first part of the answer.
    private func open<Part: WireCodable & Sendable>(
        _ question: Question, at instant: Instant
    ) async throws -> (MessageStream, Part) {
        try await failingAsUnavailable {
            let stream = try await openStream(question, at: instant)
            guard let part: Part = try await receive(from: stream) else {
                throw unavailable("closed the stream before the response was complete")
            }
            return (stream, part)
        }
    }

    fileprivate func openStream(_ question: Question, at instant: Instant) async throws -> MessageStream {
        let ask = Ask(epoch: epoch, shards: shards, instant: instant, question: question)
        let stream = try await client.open(ClusterPath.ask, sending: ask, within: RemoteShardHost.deadline)
        if let dropped = stream.headers[ClusterPath.droppedField].flatMap(Dropped.init(text:)) {
            completeness?.note(dropped, by: name)
        }
        if let count = stream.headers[ClusterPath.missingIngestField].flatMap({ Int($0) }) {
            completeness?.note(missingIngestNodes: count)
        }
        return stream
    }

    fileprivate func receive<Part: WireCodable & Sendable>(from stream: MessageStream) async throws -> Part? {
        switch try await stream.receive(Answer<Part>.self, within: RemoteShardHost.deadline) {
        case .part(let part)?: return part
        case .refused(let why)?: throw unavailable(why)
        case .older(let epoch)?:
            throw HostUnavailable(
                host: name, why: "has shard map epoch \(epoch), but the query used epoch \(self.epoch)", newerEpoch: epoch)
        case nil: return nil
        }
    }

    /// Sends a further request on an open stream and returns the next part of the answer.
    fileprivate func next<Part: WireCodable & Sendable>(
        _ stream: MessageStream, _ request: some WireCodable & Sendable
    ) async throws -> Part {
        try await failingAsUnavailable {
            try await stream.send(request, within: RemoteShardHost.deadline)
            guard let part: Part = try await receive(from: stream) else {
                throw unavailable("closed the stream before the response was complete")
            }
            return part
        }
    }

    /// All errors become the same one for the query: this host does not answer.
    fileprivate func failingAsUnavailable<Value: Sendable>(_ body: @Sendable () async throws -> Value) async throws -> Value {
        do {
            return try await body()
        } catch let error as PeerError {
            try Task.checkCancellation()
            throw unavailable(error.description)
        }
    }

    fileprivate func unavailable(_ why: String) -> HostUnavailable { HostUnavailable(host: name, why: why) }
}

private struct RemoteMeasurement: Measurement {
    let host: RemoteShardHost
    let stream: MessageStream
    let measured: Measured

    var partials: [MetricPartial] { measured.partials }

    func outlines(ofMetric metric: Int, in gaps: [ImageGap]) async throws -> [Outline] {
        if gaps == [.all], metric < measured.outlines.count, let outline = measured.outlines[metric] { return [outline] }
        return try await host.next(stream, SelectionAsk(metric: metric, gaps: gaps))
    }
}

private struct RemoteFlowMeasurement: FlowMeasurement {
    let host: RemoteShardHost
    let stream: MessageStream
    let keySeparator: String
    let firstRequest: TopFlowRequest?
    /// The answer to the first request, which the host sends without being asked.
    let first: TopFlowPartial?

    func answer(_ request: TopFlowRequest) async throws -> TopFlowPartial {
        if let first, request == firstRequest { return first }
        return try await host.next(stream, request)
    }
}

/// Rows or text in pages. The worker sends them as fast as they are read, limited by the stream's window.
private actor RemotePages<Page: WireCodable & Sendable> {
    private let host: RemoteShardHost
    private let question: Question
    private let instant: Instant
    private var stream: MessageStream?

    init(host: RemoteShardHost, question: Question, instant: Instant) {
        self.host = host
        self.question = question
        self.instant = instant
    }

    func next() async throws -> Page? {
        let (host, question, instant, known) = (host, question, instant, stream)
        let (stream, page): (MessageStream, Page?) = try await host.failingAsUnavailable {
            let stream = if let known { known } else { try await host.openStream(question, at: instant) }
            return (stream, try await host.receive(from: stream))
        }
        self.stream = stream
        return page
    }
}

extension RemotePages: RowSource where Page == [Row] {}
extension RemotePages: TextSource where Page == TextPage {}
