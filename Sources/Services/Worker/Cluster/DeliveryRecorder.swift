// Turns the messages of ingest nodes into the receipts of the history. A message states what has been sent; this leaves
// out what the worker did not record.

internal import Datagrams
internal import History
internal import Membership
internal import Synchronization

final class DeliveryRecorder: Sendable {
    private let store: HistoryStore
    private let state = Mutex(State())

    private struct Source {
        /// The end of the times that its last message covered.
        var until: Int64?
        /// Just after the latest arrival of a datagram that was not recorded.
        var rejectedUntil: Int64 = 0
    }

    private struct State {
        /// By the incarnation of the ingest process.
        var sources: [UInt64: Source] = [:]
        /// By shard: when its last ownership interval ended, by the clock.
        var ends: [Int: Int64] = [:]
    }

    init(_ store: HistoryStore) { self.store = store }

    func noteEndOfOwnership(of shards: [Int]) {
        let end: Int64 = store.recentTimes.upperBound
        state.withLock { state in
            for shard in shards { state.ends[shard] = end }
        }
    }

    /// Called with datagrams of shards that have left, or whose state is being replaced. A delayed one may belong to
    /// the ownership interval that has ended.
    func note(unrecorded envelopes: [Envelope]) {
        guard !envelopes.isEmpty else { return }
        let now: Int64 = store.recentTimes.upperBound
        var discarded: [Int: Range<Int64>] = [:]
        state.withLock { state in
            for envelope in envelopes {
                // An end in the future is from before a step of the clock.
                guard let end = state.ends[envelope.shard], envelope.arrival < end, end <= now else { continue }
                discarded[envelope.shard] = min(envelope.arrival, discarded[envelope.shard]?.lowerBound ?? end)..<end
            }
        }
        if !discarded.isEmpty { store.note(discarded: discarded) }
    }

    /// Must be called in the order of the messages.
    /// - Parameters:
    ///   - envelopes: the datagrams that the executors get.
    ///   - refused: those that the owner of their shard may not have either.
    /// - Returns: what to call once the executors have processed the message.
    func prepare(
        _ header: EnvelopeMessage.Header, from ingest: UInt64, envelopes: [Envelope] = [], refused: [Envelope] = []
    ) -> @Sendable () -> Void {
        let recordableSince: Int64 = store.recentTimes.lowerBound
        let rejected: [Envelope] = refused + envelopes.filter { $0.arrival < recordableSince }
        let rejectedUntil: Int64 = rejected.map { Self.valid($0.arrival) + 1 }.max() ?? 0
        let datagramCount: Int = envelopes.reduce(0) { $0 + Int($1.weight) }
        let delivery: IngestDelivery = state.withLock { state in
            if state.sources[ingest] == nil, state.sources.count >= ClusterLimits.membersMax {
                Self.evict(from: &state)
            }
            var source: Source = state.sources[ingest] ?? Source()
            defer { state.sources[ingest] = source }
            source.rejectedUntil = max(source.rejectedUntil, rejectedUntil)
            return Self.delivery(by: header, of: &source, datagramCount: datagramCount)
        }
        return { [store] in store.note(delivery, from: ingest) }
    }

    private static func delivery(by header: EnvelopeMessage.Header, of source: inout Source, datagramCount: Int)
        -> IngestDelivery
    {
        let progress: ForwardProgress = header.progress
        let trafficUntil: Int64 = valid(progress.until)
        let announced: Int64 = header.kind == .time ? valid(ShardExecutor.clockTime(announcing: header.time)) : 0
        let until: Int64 = max(trafficUntil, announced)
        // The clock has stepped back.
        if source.rejectedUntil > until { source.rejectedUntil = 0 }
        let deliveredSince: Int64 = max(valid(progress.deliveredSince), source.rejectedUntil)
        let completeSince: Int64 = max(valid(progress.completeSince), deliveredSince)
        // No other worker may know of the traffic that this one has missed.
        let missed = Intervals(from: source.until ?? deliveredSince, to: deliveredSince)
        source.until = until
        return IngestDelivery(
            traffic: Intervals(from: valid(progress.trafficSince), to: trafficUntil).union(missed),
            delivered: Intervals(from: deliveredSince, to: until), complete: Intervals(from: completeSince, to: until),
            datagramCount: datagramCount)
    }

    private static func evict(from state: inout State) {
        guard let oldest = state.sources.min(by: { $0.value.until ?? 0 < $1.value.until ?? 0 }) else { return }
        state.sources[oldest.key] = nil
    }

    private static func valid(_ time: Int64) -> Int64 { min(max(0, time), historyTimeMax - 1) }
}
