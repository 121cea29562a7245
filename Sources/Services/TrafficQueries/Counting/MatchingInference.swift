// Infers the counting rules for the samples of a query whose keys or filter can change along a path, and shares them
// between queries. Like those of a part of the network they have fixed windows, so the totals of intervals add up.

internal import CountingAnalysis
internal import CountingScans
internal import Definitions
internal import FlowLanguage
internal import History
internal import Monitors
internal import PacketCounting
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import Supervision

/// The samples of a query, and the keys by which they are divided.
struct CountingMatch: Equatable, Sendable {
    fileprivate let scope: CountingScope
    fileprivate let definition: FlowDefinition
    /// See `RowRules.defaults`.
    fileprivate let defaults: RowKey
    /// False if the definition leaves out the samples with a default.
    fileprivate let hasAllRows: Bool

    /// - Parameter keys: some of the query's.
    init(_ query: HistoryFlowsQuery, keys: [ChangingKey]) {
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

    /// All samples of the query's agents that meet a condition, whatever its own filter.
    init(_ query: HistoryFlowsQuery, where condition: SampleFilter) {
        var definition = FlowDefinition(where: condition)
        definition.traits = query.definition.traits
        self.definition = definition
        hasAllRows = true
        scope = CountingScope(agents: query.agents, source: query.source)
        defaults = RowKey([])
    }
}

final class MatchingInference: Sendable {
    private struct Request: Equatable {
        let match: CountingMatch
        let window: CountingWindow
        /// Labels, groups, maps and the topology are definitions.
        let definitionsVersion: UInt64
        let usesDatedFacts: Bool
    }

    private let counting: CountingMonitor
    private let results: ResultCache<Request, MatchingRules> = ResultCache(countMax: 64)
    /// One at a time, which bounds the memory.
    private let computations = SharedComputation<Request>()

    private static let presentReuse: Reuse = Reuse(factor: 50, atMost: .seconds(60), costMin: .milliseconds(25))
    private static let pastReuse: Reuse = Reuse(factor: 1_000, atMost: .seconds(60), costMin: .milliseconds(25))

    init(_ counting: CountingMonitor) { self.counting = counting }

    /// - Throws: `HistoryError`.
    func rules(for match: CountingMatch, in interval: Range<Int64>, _ queries: QueryCoordinator) async throws
        -> MatchingRules
    {
        var all = MatchingRules()
        for window in CountingWindow.ofPart(during: interval, at: max(0, queries.now.nanoseconds)) {
            let request = Request(
                match: match, window: window, definitionsVersion: queries.definitions().version,
                usesDatedFacts: queries.context.facts != nil)
            if results[request]?.isFresh != true {
                try await computations.run(request) { [self] in
                    // Gaps here are not those of the query that happened to start the inference.
                    try await results.result(for: request) { try await infer(request, queries.reporting(to: nil)) }
                }
            }
            guard let found = results[request]?.value else { throw HistoryError.busy }
            all.append(found) { window.applicable($0).filter { $0.interval.overlaps(interval) } }
        }
        return all
    }

    private func infer(_ request: Request, _ queries: QueryCoordinator) async throws -> (MatchingRules, Reuse) {
        let match: CountingMatch = request.match
        let collected: CollectedEvidence = try await queries.history.countingEvidence(
            of: match.scope.agents, matching: SampleMatch(match.definition, source: match.scope.source),
            in: request.window.evidence)
        var rules = MatchingRules()
        let times: Range<Int64> = request.window.times.clamped(to: collected.start..<collected.end)
        if collected.count > 0, !times.isEmpty {
            let usual: CountingSchedule = try await counting.schedule(for: match.scope, in: times, queries)
            let network: KnownPorts = await counting.knownPorts(in: .network, during: request.window.evidence)
            rules = try collected.matchingRules(
                of: request.window.times, defaults: match.defaults, hasAllRows: match.hasAllRows, usual: usual,
                network: network)
        }
        let reuse: Reuse = request.window.times.upperBound == .max ? Self.presentReuse : Self.pastReuse
        return (rules, collected.isFinal ? reuse : .never)
    }
}
