// The flows of a past interval: counted by the rules of the model, and with all that makes them incomplete.

internal import AgentCoverage
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
package import History
internal import Monitors
internal import NetworkModel
internal import PacketCounting
internal import QueryDistribution
package import QueryScope
internal import ShardEngine

package struct TrafficResult: Sendable {
    package var result: HistoryFlows
    /// Apart from the result's `gaps`, `oneIn` and `isTruncated`, it is complete if there are none.
    package fileprivate(set) var caveats: [Caveat]
    /// Set if a packet can count in several rows: the result in which it counts in only one.
    package var whole: HistoryFlows?
    /// The query with the counting rules and the ports that gave the result.
    fileprivate let counted: HistoryFlowsQuery

    package var mode: HistoryFlowsQuery.Mode { counted.mode }

    func adding(_ caveat: Caveat) -> TrafficResult {
        var extended: TrafficResult = self
        extended.caveats.append(caveat)
        return extended
    }
}

extension TrafficReader {
    package func flows(_ query: HistoryFlowsQuery) async throws -> TrafficResult {
        try await flows(query, variants: { [$0] })[0]
    }

    /// With a row for each host that shares its address. The live tables do not have the keys of those rows.
    /// - Parameter separatesRows: false counts each packet only in the row of the first port that matches.
    package func flowsSeparatingHosts(_ query: HistoryFlowsQuery, separatesRows: Bool) async throws -> TrafficResult {
        let separates = await separatesSharedAddresses(during: query.interval)
        var found = try await flows(query, separatesRows: separatesRows) {
            [separates ? $0.separatingSharedAddresses : $0]
        }[0]
        if query.mode == .direction, query.definition.groupsByLocation {
            found.whole = try await whole(of: query, ifBelow: found.result)
        }
        found.caveats += try await caveatsOfAcceptedDefault(in: query)
        found.caveats += await sharedAddressCaveats(in: found.result.flows.map(\.key), of: query)
        return found
    }

    /// The samples behind a query, and their total, which states in advance what they lack.
    /// - Parameter mayIncludeRepeats: whether all matching samples are exported if `dedup` counts none of them.
    package func samples(
        of query: HistoryFlowsQuery, as format: TableFormat, columns: [String], mayIncludeRepeats: Bool
    ) async throws -> (export: SampleExport, total: TrafficResult) {
        let baseline = try await history.downsamplingBaseline(for: query)
        var total: TrafficResult = try await totalOfSamples(of: query)
        if mayIncludeRepeats, total.result.matchesOnlyRepeats {
            var everyHop: HistoryFlowsQuery = query
            everyHop.mode = .sum
            total = try await totalOfSamples(of: everyHop).adding(.repeatedPackets)
        }
        var counted = total.counted
        if counted.definition.keys.isEmpty { counted.definition = query.definition }
        counted.definition.traits = try await traits(for: [query.definition], in: query.interval)
        let export = try await history.samples(
            of: counted, total: total.result, since: baseline, as: format, columns: columns)
        return (export, total)
    }

    private func totalOfSamples(of query: HistoryFlowsQuery) async throws -> TrafficResult {
        try await downloading.flows(history.endingNow(query)) { counted in
            var total: HistoryFlowsQuery = counted.totalOfSamples
            guard total.definition.keys.isEmpty, counted.mode == .dedup else { return [total] }
            // The keys decide where a packet counts if it gets one of them on the way, or a NAT changes it.
            total.definition = counted.groupsByReceivingHost ? counted.definition : counted.definition.selection
            return [total]
        }[0]
    }

    /// Runs several queries in one scan.
    /// - Parameters:
    ///   - separatesRows: whether `dedup` counts a packet in each row whose value it has. Only for a single query.
    ///   - variants: derives them, with other keys. The first must have the same mode.
    func flows(
        _ query: HistoryFlowsQuery, separatesRows: Bool = false, variants: (HistoryFlowsQuery) -> [HistoryFlowsQuery]
    ) async throws -> [TrafficResult] {
        func runVariants(_ counted: HistoryFlowsQuery) async throws -> [TrafficResult] {
            try await run(variants(counted))
        }
        var query = query
        if query.definition.traits == nil {
            let definitions = [query.definition] + variants(query).map(\.definition)
            query.definition.traits = try await traits(for: definitions, in: query.interval)
        }
        let counted = try await withCountingRules(query)
        let results: [TrafficResult] = try await atFirstMatches(counted, separatesRows: separatesRows, runVariants)
        guard variants(query)[0].groupsByReceivingHost, let inside = try await insideTranslation(counted) else {
            return results
        }
        var ofHosts: [TrafficResult] = try await atFirstMatches(inside, separatesRows: separatesRows, runVariants)
        // Packets that are not seen inside, such as a flood that ends at the firewall, have no other receiver.
        guard ofHosts[0].result.accountsFor(results[0].result) else { return results }
        // The few that are missing belong to the total nevertheless.
        if let own = ofHosts[0].result.range, let usual = results[0].result.range {
            ofHosts[0].result.range = own.lowerBound...max(own.upperBound, usual.lowerBound)
        }
        // The ports outside have traffic too, and `ipdestination` has the public address.
        return zip(results, ofHosts).map { $1.counted.groupsByReceivingHost ? $1 : $0 }
    }

    /// Counts each packet at the first port where it matches.
    /// - Parameter counted: with its counting rules.
    private func atFirstMatches(_ counted: HistoryFlowsQuery, separatesRows: Bool, _ runVariants: FlowRunner)
        async throws -> [TrafficResult]
    {
        if separatesRows, let found = try await withoutLaterValues(counted, runVariants) { return [found] }
        var (chosen, results) = (counted, try await runVariants(counted))
        if let matching = try await atMatchingPorts(counted, giving: results[0].result) {
            let restricted = try await withCountingRules(matching)
            let recounted = try await runVariants(restricted)
            let findsMore: Bool = recounted[0].result.exceeds(results[0].result)
            if findsMore, try await !countsRepeats(restricted, ofPacketsIn: counted) {
                (chosen, results) = (restricted, recounted)
            }
        }
        return try await followingChangedValues(chosen, giving: results, separatesRows: separatesRows, runVariants)
    }

    private func run(_ queries: [HistoryFlowsQuery]) async throws -> [TrafficResult] {
        var results: [TrafficResult] = []
        for query in queries.count > 1 ? history.sharingScan(queries) : queries {
            var result = try await history.flows(query)
            if result.coverage.isPartial { result.markUnknown(silence(of: query.agents), query) }
            let readsOutputs = !query.definition.dropped && query.definition.filterInputs.contains(.outputPort)
            var withoutOutputs: [Caveat] = readsOutputs ? await missingOutputs(at: query.agents) : []
            if let exit = query.unobservedExit { withoutOutputs.append(.unobservedExit(exit)) }
            if result.lacksShards || result.isUnrecorded || !withoutOutputs.isEmpty { result.removeUpperBounds() }
            var caveats = samplingCaveats(at: query.agents, before: query.interval.upperBound)
            caveats += result.caveats(for: query) + withoutOutputs
            results.append(TrafficResult(result: result, caveats: caveats, counted: query))
        }
        return results
    }

    /// They also apply to live flows.
    package func samplingCaveats(at agents: AgentSelector, before end: Int64 = .max) -> [Caveat] {
        fabric.hasSamplingMismatch(at: agents, before: end) ? [.samplingMismatch] : []
    }

    func missingOutputs(at selected: AgentSelector) async -> [Caveat] {
        let agents = await fabric.report.survey.switchesWithoutOutputs.filter(selected.mayInclude)
        return agents.isEmpty ? [] : [.missingOutputs(agents)]
    }
}
