// Infers the counting rules for the samples of a query whose keys or filter can change along a path, and shares them
// between queries. Like those of a part of the network they have fixed windows, so the totals of intervals add up.

package import CountingAnalysis
internal import CountingScans
internal import Definitions
package import FlowLanguage
package import History
internal import PacketCounting
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import Supervision

/// The samples of a query, and the keys by which they are divided.
package struct CountingMatch: Equatable, Sendable {
    fileprivate let scope: CountingScope
    fileprivate let definition: FlowDefinition
    /// See `RowRules.defaults`.
    fileprivate let defaults: RowKey
    /// False if the definition leaves out the samples with a default.
    fileprivate let hasAllRows: Bool

    /// - Parameter keys: some of the query's.
    package init(_ query: HistoryFlowsQuery, keys: [ChangingKey]) {
        // Otherwise every packet matches where it enters, and the samples with a default need no rules.
        let hasAllRows: Bool = query.definition.hasChangingFilter || keys.contains { $0.packedDefault == nil }
        var definition = FlowDefinition(
            by: Grouping(list: keys.map { hasAllRows ? $0.key : $0.keyWithoutDefault }),
            where: query.definition.sampleFilter)
        definition.traits = query.definition.traits
        definition.customFields = query.definition.customFields
        self.definition = definition
        self.hasAllRows = hasAllRows
        scope = CountingScope(agents: query.agents, source: query.source)
        defaults = RowKey(keys.map { $0.packedDefault ?? [] })
    }
}

package actor MatchingRuleCache {
    private struct Request: Equatable {
        let match: CountingMatch
        let window: CountingWindow
        /// Labels, groups, maps and the topology are definitions.
        let definitionsVersion: UInt64
        let usesPastFacts: Bool
    }

    private struct Inference {
        let request: Request
        let rules: MatchingRules
        let expiry: ContinuousClock.Instant
    }

    /// The latest last.
    private var inferences: [Inference] = []
    /// One at a time, which bounds the memory.
    private let computations = SharedComputation<Request>()

    private static let countMax = 64
    /// A faster inference is repeated for each query. A slower one is reused for a multiple of the time that it took.
    private static let reusedDurationMin: Duration = .milliseconds(25)
    private static let reuse: (present: Int, past: Int, limit: Duration) = (50, 1_000, .seconds(60))

    package init() {}

    /// - Throws: `HistoryError`.
    package func rules(for match: CountingMatch, in interval: Range<Int64>, _ counting: CountingMonitor) async throws
        -> MatchingRules
    {
        let queries: QueryCoordinator = counting.queries
        let facts: (any PastFactSource)? = HistoryCoordinator.pastFacts
        var all = MatchingRules()
        for window in CountingWindow.ofPart(during: interval, at: max(0, queries.now.nanoseconds)) {
            let request = Request(
                match: match, window: window, definitionsVersion: queries.definitions().version,
                usesPastFacts: facts != nil)
            if !isCurrent(request) {
                try await computations.run(request) {
                    // The computation may be started by the task of another query.
                    try await HistoryCoordinator.$pastFacts.withValue(facts) { try await self.infer(request, counting) }
                }
            }
            guard let found = inferences.last(where: { $0.request == request }) else { throw HistoryError.busy }
            all.append(found.rules) { window.applicable($0).filter { $0.interval.overlaps(interval) } }
        }
        return all
    }

    private func isCurrent(_ request: Request) -> Bool {
        inferences.contains { $0.expiry > .now && $0.request == request }
    }

    @concurrent
    private nonisolated func infer(_ request: Request, _ counting: CountingMonitor) async throws {
        guard await !isCurrent(request) else { return }
        let match: CountingMatch = request.match
        let begin: ContinuousClock.Instant = .now
        // Gaps here are not those of the query that happened to start the inference.
        let collected: CollectedEvidence = try await Completeness.$current.withValue(nil) {
            try await counting.queries.history.countingEvidence(
                of: match.scope.agents, matching: SampleMatch(match.definition, source: match.scope.source),
                in: request.window.evidence)
        }
        var rules = MatchingRules()
        let times: Range<Int64> = request.window.times.clamped(to: collected.start..<collected.end)
        if collected.count > 0, !times.isEmpty {
            let usual: CountingSchedule = try await counting.schedule(for: match.scope, in: times)
            let network: KnownPorts = await counting.knownPorts(in: .network, during: request.window.evidence)
            rules = try collected.matchingRules(
                of: request.window.times, defaults: match.defaults, hasAllRows: match.hasAllRows, usual: usual,
                network: network)
        }
        let duration: Duration = begin.duration(to: .now)
        let factor: Int = request.window.times.upperBound == .max ? Self.reuse.present : Self.reuse.past
        // Rules that lack a shard would count its packets twice when it returns.
        let isReusable: Bool = duration >= Self.reusedDurationMin && collected.gap == nil && collected.count > 0
        let lifetime: Duration = isReusable ? min(duration * factor, Self.reuse.limit) : .zero
        await retain(Inference(request: request, rules: rules, expiry: .now + lifetime))
    }

    /// Queries that waited for an inference must still find it after its expiry.
    private func retain(_ new: Inference) {
        let outdated: ContinuousClock.Instant = .now - Self.reuse.limit
        inferences.removeAll { $0.request == new.request || $0.expiry < outdated }
        inferences = inferences.suffix(Self.countMax - 1) + [new]
    }
}
