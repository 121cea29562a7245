// With `dedup`, a packet counts once in each row whose value it has at some port, and in the row of a default only if
// it has a value nowhere. A query whose keys or filter can change along a path is therefore counted again, if its own
// samples show that the usual rules miss packets.

internal import CountingAnalysis
internal import FlowLanguage
package import History
internal import Monitors
internal import PacketCounting

extension TrafficReader {
    typealias FlowRunner = (HistoryFlowsQuery) async throws -> [TrafficResult]

    /// - Parameters:
    ///   - query: with the counting rules that gave the results.
    ///   - separatesRows: false counts each packet once, in the row of the first port that matches.
    func followingChangedValues(
        _ query: HistoryFlowsQuery, giving usual: [TrafficResult], separatesRows: Bool, _ run: FlowRunner
    ) async throws -> [TrafficResult] {
        guard usual[0].result.hasRepeats else { return usual }
        let keys: [ChangingKey] = separatesRows ? query.changingKeys : []
        guard let rules = try await matchingRules(for: query, keys: keys) else { return usual }
        let results: [TrafficResult] = try await recount(query, by: rules, of: keys, giving: usual, run)
        return rules.isRough ? results.map { $0.adding(.roughRows) } : results
    }

    private func recount(
        _ query: HistoryFlowsQuery, by rules: MatchingRules, of keys: [ChangingKey], giving usual: [TrafficResult],
        _ run: FlowRunner
    ) async throws -> [TrafficResult] {
        var recounted: HistoryFlowsQuery = query.applying(rules.total)
        let once: [TrafficResult] = rules.total.isEmpty ? usual : try await run(recounted)
        recounted.schedule.rows = RowRules(rules, keys: keys)
        guard recounted.schedule.rows?.isEmpty == false else { return once }
        var found: TrafficResult = try await run(recounted)[0]
        if !rules.anyValue.isEmpty { found = found.settlingDefaults(of: keys) }
        if !rules.byRow.isEmpty || found.result.addsUpToMore(than: once[0].result) { found.whole = once[0].result }
        return [found]
    }

    /// For a filter that requires a default; nil if that needs no more than the usual rules.
    /// - Parameter query: with its counting rules.
    func withoutLaterValues(_ query: HistoryFlowsQuery, _ run: FlowRunner) async throws -> TrafficResult? {
        guard query.mode == .dedup, let (definition, key) = query.definition.groupedByRequiredDefault else {
            return nil
        }
        var grouped: HistoryFlowsQuery = query
        grouped.definition = definition
        guard let rules = try await matchingRules(for: grouped, keys: [key]) else { return nil }
        grouped = grouped.applying(rules.total)
        grouped.schedule.rows = RowRules(rules, keys: [key])
        grouped.schedule.rows?.countsOnlyDefaults = true
        var found: TrafficResult = try await run(grouped)[0].settlingDefaults(of: [key])
        if rules.isRough { found = found.adding(.roughRows) }
        guard definition.keys != query.definition.keys else { return found }
        for index in found.result.flows.indices {
            found.result.flows[index].removeComponent(key.packedDefault ?? [], separator: definition.fs)
        }
        return found
    }

    /// The packets that get a value later can be subtracted only if the filter matches their later samples as well.
    func caveatsOfAcceptedDefault(in query: HistoryFlowsQuery) async throws -> [Caveat] {
        guard query.mode == .dedup, let key = query.definition.keyWithAcceptedDefault else { return [] }
        if let grouped = query.definition.groupedByRequiredDefault, !grouped.definition.hasChangingFilter { return [] }
        var unfiltered: HistoryFlowsQuery = query
        unfiltered.definition.filter = nil
        let hasLaterValues: Bool = try await matchingRules(for: unfiltered, keys: [key])?.anyValue.isEmpty == false
        return hasLaterValues ? [.defaultTooHigh] : []
    }

    /// nil if the query's counting rules suffice.
    /// - Parameter keys: those of the query whose rows may get rules of their own.
    func matchingRules(for query: HistoryFlowsQuery, keys: [ChangingKey]) async throws -> MatchingRules? {
        guard query.mode == .dedup, !query.definition.dropped else { return nil }
        guard !keys.isEmpty || query.definition.hasChangingFilter else { return nil }
        let rules: MatchingRules = try await service.matchingInference.rules(
            for: CountingMatch(query, keys: keys), in: query.interval, queries)
        return rules.isEmpty ? nil : rules
    }
}

extension RowRules {
    fileprivate init(_ rules: MatchingRules, keys: [ChangingKey]) {
        self.init(positions: keys.map(\.position), defaults: RowKey(keys.map { $0.packedDefault ?? [] }))
        anyValue = rules.anyValue
        byRow = rules.byRow
    }
}

extension HistoryFlowsQuery {
    /// By its counting rules. Usually all packets have their outer addresses from the same side of the tunnels.
    fileprivate var changingKeys: [ChangingKey] {
        let hasPartialTunnels: Bool = (schedule.periods + schedule.windows).contains(where: \.rules.hasPartialTunnels)
        let keys: [ChangingKey] = definition.changingKeys(includingOuterAddresses: hasPartialTunnels)
        // The rules for a default assume that the usual ones find all packets that match the filter.
        return keys.contains { $0.packedDefault != nil } ? definition.changingKeys : keys
    }

    func applying(_ periods: [CountingPeriod]) -> HistoryFlowsQuery {
        var query: HistoryFlowsQuery = self
        query.schedule = schedule.overridden(by: periods)
        // An open chart with the same definition has the counts of the usual rules.
        query.refreshableWithDefinitions = nil
        return query
    }
}

extension HistoryFlows {
    /// All rows together; nil for a value with a function.
    package var sum: HistoryFlow? {
        guard var sum = other else { return nil }
        for flow in flows { sum.add(flow) }
        sum.error = sum.error.map(roundedError)
        sum.range = range
        return sum
    }

    func addsUpToMore(than whole: HistoryFlows) -> Bool {
        guard let sum, let once = whole.sum else { return false }
        return sum.total > (1 + CountingRules.resolution) * once.total
    }
}
