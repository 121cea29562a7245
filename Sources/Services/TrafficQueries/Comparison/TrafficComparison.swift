// Explains a spike or a dip: what has grown and shrunk most against a baseline.
//
// The margin of a change grows with the number of keys, so that a list of steady flows is empty at least 99 % of the
// time. If a key is not among the largest of one interval, its rate there is an upper bound (`atLeast`). A port has the
// larger of its ingress and egress samples, whatever the aggregation mode.

internal import AgentCoverage
package import Bytes
internal import FlowLanguage
package import History
internal import QueryScope
package import ResponseCodes

package struct TrafficComparison {
    package struct Side {
        package let query: HistoryFlowsQuery
        /// By dimension.
        fileprivate let results: [TrafficResult]

        package var result: HistoryFlows { results[0].result }
    }

    package let before: Side, during: Side
    /// Empty if either interval was not recorded.
    package private(set) var dimensions: [(dimension: TrafficDimension, rates: RateComparison)] = []
    /// The caveats that apply to both sides.
    private var queryCaveats: [Caveat]
    private let traffic: TrafficReader

    /// Number of flows that are read for each dimension and interval.
    private static let depth = 2_000
    /// Gaps of up to one part in so many of an interval are negligible.
    private static let negligibleGapParts = 200

    /// - Parameter modeOfKeys: for the dimension of the query's own keys.
    package init(
        _ query: HistoryFlowsQuery, baseline: Range<Int64>, groupsByHost: Bool, modeOfKeys: HistoryFlowsQuery.Mode,
        _ traffic: TrafficReader
    ) async throws {
        // The lists of a selected host must not be those of its guests, or they would lack its own tunnels.
        let selectsHosts = query.definition.sampleFilter?.selectsHosts ?? false
        let level: EndKey.Level = selectsHosts ? .host : .inner
        let all = TrafficDimension.allCases
            .filter { $0 != .keys || !query.definition.keys.isEmpty }
            .filter { $0 != .tunnels || !selectsHosts }
        func variants(of query: HistoryFlowsQuery) -> [HistoryFlowsQuery] {
            all.map { dimension in
                var variant: HistoryFlowsQuery = dimension.applied(to: query, groupsByHost: groupsByHost, at: level)
                if dimension == .keys { variant.mode = modeOfKeys }
                return variant
            }
        }
        var both = query
        both.interval =
            min(baseline.lowerBound, query.interval.lowerBound)..<max(baseline.upperBound, query.interval.upperBound)
        // Both sides need the same keys.
        let traits = try await traffic.traits(for: variants(of: query).map(\.definition), in: both.interval)
        func read(_ interval: Range<Int64>) async throws -> Side {
            var query = query
            query.definition.traits = traits
            query.interval = interval
            query.usesCurrentPorts = true
            query.count = Self.depth
            let side = Side(query: query, results: try await traffic.flows(query, variants: variants))
            guard side.result.other != nil else {
                throw QueryError("value: only rates can be compared; remove the function")
            }
            return side
        }
        self.traffic = traffic
        queryCaveats = await traffic.caveats(of: both)
        before = try await read(baseline)
        during = try await read(query.interval)
        guard before.result.seconds > 0, during.result.seconds > 0 else { return }
        for (index, dimension) in all.enumerated() {
            let results = [before, during].map { $0.results[index].result }
            if dimension == .tunnels, results.allSatisfy(\.flows.isEmpty) { continue }
            let queries = [before, during].map { variants(of: $0.query)[index] }
            dimensions.append((dimension, try await compare(dimension, queries, results)))
        }
        let changed = dimensions.flatMap(\.rates.significant).map(\.subject.text)
        queryCaveats += await traffic.sharedAddressCaveats(in: changed, of: both)
    }

    package var total: RateComparison.Change? { dimensions.first?.rates.total }

    /// Whether samples match, but in neither interval at the port where their packets count.
    package var matchesOnlyRepeats: Bool {
        let results: [HistoryFlows] = [before.result, during.result]
        return results.contains(where: \.matchesOnlyRepeats) && results.allSatisfy(\.flows.isEmpty)
    }

    /// The comparison is complete if there are none.
    package func warnings(naming name: (IPAddress) -> String) -> [ResponseWarning] {
        var found = warnings(about: "baseline", before, name) + warnings(about: "interval", during, name)
        found += queryCaveats.compactMap { $0.warning(about: "comparison") }
        if dimensions.contains(where: \.rates.isTruncated) {
            let text =
                "Only the largest \(Self.depth) entries of each list were compared, so some changes may be missing"
            found.append(ResponseWarning(.truncated, text))
        }
        return found
    }

    private func warnings(about title: String, _ side: Side, _ name: (IPAddress) -> String) -> [ResponseWarning] {
        guard side.result.seconds > 0 else {
            return [ResponseWarning(.nothingRecorded, "Nothing was recorded in the \(title)")]
        }
        var found: [ResponseWarning] = []
        if side.result.gaps.reduce(0, { $0 + $1.interval.count }) > side.query.interval.count / Self.negligibleGapParts
        {
            found.append(ResponseWarning(.gaps, "The history has gaps in the \(title), which may appear as changes"))
        }
        found += side.results[0].caveats.compactMap { $0.warning(about: title) }
        if let cause = side.result.coverage.gaps.text(naming: name) {
            found.append(ResponseWarning(.silentAgent, "\(cause) in the \(title), which may hide changes"))
        } else if side.result.coverage.isPartial, let agent = traffic.silentSwitches(in: side.query).first {
            let text = "\(name(agent)) stopped sending sFlow in the \(title), which may appear as changes"
            found.append(ResponseWarning(.silentAgent, text))
        }
        return found
    }

    /// Both arrays have the baseline first.
    private func compare(_ dimension: TrafficDimension, _ queries: [HistoryFlowsQuery], _ results: [HistoryFlows])
        async throws -> RateComparison
    {
        let isSubset = during.query.definition.filter != nil || during.query.source != nil
        func side(_ result: HistoryFlows) -> RateComparison.Side {
            RateComparison.Side(
                result, count: Self.depth, isSubset: isSubset, isSum: queries[0].mode == .sum,
                subject: dimension.subject)
        }
        let sides = results.map(side)
        return RateComparison(
            before: sides[0], during: sides[1],
            beforeAtOutliers: try await flows(of: queries[0], at: sides[1].outliers).map(side),
            duringAtOutliers: try await flows(of: queries[1], at: sides[0].outliers).map(side))
    }

    /// All that some agents have sampled of a query's flows; nil without agents.
    private func flows(of query: HistoryFlowsQuery, at agents: Set<IPAddress>) async throws -> HistoryFlows? {
        guard !agents.isEmpty else { return nil }
        var query = query
        query.agents = AgentSelector.listed(addresses: agents, names: []).restricted(to: query.agents.restriction)
        query.mode = .sum
        return try await traffic.history.flows(query)
    }
}
