// Answers a coordinator's question from this worker's shards. The stream stays open as long as the question has further rounds,
// and the measured data is kept until then.

internal import Clocks
internal import ClusterRPC
internal import ExactStatistics
internal import Logging
internal import Membership
internal import Queries
internal import QueryScope
internal import Transport
internal import Wire

struct Answerer {
    let stream: MessageStream
    let running: RunningShards
    /// The number of ingest nodes of which this worker may lack datagrams.
    var missingIngestNodes = 0
    let logger: Logger

    /// Longest wait for a map that the coordinator already uses. Unit: milliseconds.
    private static let mapWaitMilliseconds = 1_000

    func answer() async throws {
        if missingIngestNodes > 0 { stream.addResponseHeaders([ClusterPath.missingIngestField: "\(missingIngestNodes)"]) }
        if let dropped = running.pool.recentlyDropped { stream.accept(headers: [ClusterPath.droppedField: dropped.text]) }
        guard let ask: Ask = try await stream.receive() else { return }
        await waitForMap(ask.epoch)
        if running.answerable(ask.shards, epoch: ask.epoch) == ask.shards {
            return try await answer(ask, from: running.pool.host(for: ask.shards))
        }
        try await decline(ask)
    }

    /// Says that the shards are not here, or not any more.
    private func decline(_ ask: Ask) async throws {
        let epoch = running.epoch
        guard ask.epoch < epoch else { return try await refuse("this worker does not own all requested shards (epoch \(epoch))") }
        if running.noteOlderQuestion(by: ask.epoch) {
            logger.info(
                "Received a query with a stale shard map",
                metadata: ["peer": "\(stream.remoteAddress ?? "?")", "epoch": "\(ask.epoch)", "currentEpoch": "\(epoch)"])
        }
        try await stream.send(Answer<Bool>.older(workerEpoch: epoch))
    }

    private func waitForMap(_ epoch: UInt64) async {
        await running.mapChanges.wait(atMost: .milliseconds(Answerer.mapWaitMilliseconds)) { running.epoch >= epoch }
    }

    private func answer(_ ask: Ask, from host: LocalShardHost) async throws {
        switch ask.question {
        case .measure(let query): try await measure(query, ask, host)
        case .rows(let query):
            let rows = host.rows(query, at: ask.instant)
            try await sendPages(ask, compress: true) { try await rows.next() }
        case .text(let query):
            let text = host.text(query, at: ask.instant)
            // Within a data centre, compressing text would take longer than sending it.
            try await sendPages(ask, compress: false) { try await text.next() }
        case .flows(let query): try await findFlows(query, ask, host)
        case .gathered(let query): try await gather(query, ask, host)
        }
    }

    private func sendPages(
        _ ask: Ask, compress: Bool, next: @escaping @Sendable () async throws -> (some WireCodable & Sendable)?
    ) async throws {
        while true {
            let page = try await stream.reportingProgress(of: next)
            // A slow reader may take longer than this worker keeps shards that have moved; then a part would be missing.
            guard running.keeps(ask.shards) else {
                return try await refuse("shards moved before all their rows were read")
            }
            guard let page else { return }
            try await stream.send(Answer.part(page), compress: compress)
        }
    }

    private func gather(_ query: some GatheredQuery, _ ask: Ask, _ host: LocalShardHost) async throws {
        let answer = try await stream.reportingProgress { try await host.answer(query, at: ask.instant) }
        guard running.keeps(ask.shards) else { return try await decline(ask) }
        try await send(answer)
    }

    private func measure(_ query: MetricQuery, _ ask: Ask, _ host: LocalShardHost) async throws {
        let measurement = try await stream.reportingProgress { try await host.measure(query, at: ask.instant) }
        // While the question waited for the executors, shards that have moved may have been cleared.
        guard running.keeps(ask.shards) else { return try await decline(ask) }
        var outlines: [Outline?] = []
        for (place, metric) in query.measured.enumerated() {
            outlines.append(metric.needs.contains(.values) ? try await measurement.outlines(ofMetric: place, in: [.all]).first : nil)
        }
        try await send(Measured(partials: measurement.partials, outlines: outlines))
        while let step: SelectionAsk = try await stream.receive() {
            guard measurement.partials.indices.contains(step.metric) else {
                return try await refuse("the metric is not part of this query")
            }
            try await send(try await measurement.outlines(ofMetric: step.metric, in: step.gaps))
        }
    }

    private func findFlows(_ query: ActiveFlowsQuery, _ ask: Ask, _ host: LocalShardHost) async throws {
        let found = try await stream.reportingProgress { try await host.flows(query, at: ask.instant) }
        guard running.keeps(ask.shards) else { return try await decline(ask) }
        let sendsBounds = !query.isDecidedByLargest && ask.shards.count < running.pool.shardCount
        var first: TopFlowPartial?
        if let found, let request = query.firstRequest(forBounds: sendsBounds, at: ask.instant) {
            first = try await found.answer(request)
        }
        // Hashes do not compress.
        try await send(FlowsFound(keySeparator: found?.keySeparator, first: first), compress: !sendsBounds)
        guard let found else { return }
        while let request: TopFlowRequest = try await stream.receive() {
            try await send(try await stream.reportingProgress { try await found.answer(request) }, compress: !sendsBounds)
        }
    }

    private func send(_ part: some WireCodable & Sendable, compress: Bool = true) async throws {
        try await stream.send(Answer.part(part), compress: compress)
    }

    private func refuse(_ why: String) async throws { try await stream.send(Answer<Bool>.refused(why)) }
}
