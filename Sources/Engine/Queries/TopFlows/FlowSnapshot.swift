// The host's side of the search for the largest flows: its flows as of the beginning of the query, ranked by its own values,
// from which it answers all requests.

package import ShardEngine
internal import Synchronization

package struct FlowSnapshot: Sendable {
    /// Returns the flows at some ranks, largest first and equal ones by key, down to a value; and a number of remaining flows that is 0
    /// only if there are none.
    private let ranked: @Sendable (_ ranks: Range<Int>, _ atLeast: Double) -> (flows: [RankedFlow], remaining: Int)
    /// Returns the flow with a key; nil if the host does not have it.
    private let tally: @Sendable (_ key: [UInt8]) -> FlowTally?

    /// - Parameter isAll: whether the host has no other flows.
    ///
    /// Complexity: O(n log n).
    package init(_ flows: FlowPartial, mode: ActiveFlowsQuery.Mode, isAll: Bool = true) {
        let ranking = flows.map { (flow: RankedFlow(key: $0.key, tally: $0.value), value: $0.value.value(mode)) }
            .sorted { ActiveFlowsQuery.ranks($0.flow.key, $0.value, before: $1.flow.key, $1.value) }
        ranked = { ranks, atLeast in
            let listed = ranking[ranks.clamped(to: ranking.indices)].prefix { $0.value >= atLeast }
            return (listed.map(\.flow), max(isAll ? 0 : 1, ranking.count - listed.endIndex))
        }
        tally = { flows[$0] }
    }

    /// Combines all flows of the host. They are ranked only as far as requests need it.
    /// - Parameter definition: the flows' definition.
    package init(_ parts: [GatheredFlows], for query: ActiveFlowsQuery, of definition: ActiveFlow) {
        let flows = RankedGroups(GroupedFlows(parts, prefersSmallest: query.mode == .min), query.mode, query.pattern(definition))
        ranked = { flows.ranked($0, atLeast: $1) }
        tally = { flows.pattern?.matches($0) == false ? nil : flows.tally($0) }
    }

    /// Throws `limitExceeded` for a request that no correct coordinator makes.
    package func answer(_ request: TopFlowRequest) throws(TopFlowError) -> TopFlowPartial {
        switch request {
        case .ranked(let from, let count, let atLeast):
            guard from >= 0, (1...TopFlowLimits.entriesMax).contains(count) else { throw TopFlowError(.limitExceeded) }
            let first = min(from, .max - count), (flows, remaining) = ranked(first..<first + count, atLeast)
            return .ranked(flows, remaining: remaining)
        case .tallies(let keys):
            guard keys.count <= TopFlowLimits.entriesMax else { throw TopFlowError(.limitExceeded) }
            return .tallies(keys.map(tally))
        case .counts(let keys):
            guard keys.count <= TopFlowLimits.entriesMax else { throw TopFlowError(.limitExceeded) }
            return .counts(keys.map { tally($0)?.count ?? 0 })
        }
    }
}

private final class RankedGroups: Sendable {
    let pattern: KeyPattern?
    private let groups: GroupedFlows
    private let mode: ActiveFlowsQuery.Mode
    /// The beginning of the ranking.
    private let known = Mutex<(flows: [(flow: GroupedFlows.Reference, value: Double)], isAll: Bool)>(([], false))

    /// Each extension of the ranking reads all flows, so it is this many times as long as requested.
    private static let margin = 16

    init(_ groups: GroupedFlows, _ mode: ActiveFlowsQuery.Mode, _ pattern: KeyPattern?) {
        self.groups = groups
        self.mode = mode
        self.pattern = pattern
    }

    func ranked(_ ranks: Range<Int>, atLeast: Double) -> (flows: [RankedFlow], remaining: Int) {
        let ranking = known.withLock { known in
            let reachesValue = known.flows.last.map { $0.value < atLeast } ?? false
            if !known.isAll, known.flows.count < ranks.upperBound, !reachesValue {
                let count = min(ranks.upperBound, TopFlowLimits.candidatesMax) * RankedGroups.margin
                known = groups.largest(count, by: value, isWanted: pattern?.matches)
            }
            return known
        }
        let listed = ranking.flows[ranks.clamped(to: ranking.flows.indices)].prefix { $0.value >= atLeast }
        let flows = listed.compactMap { flow, _ in
            let key = groups.key(of: flow)
            return tally(key).map { RankedFlow(key: key, tally: $0) }
        }
        return (flows, max(ranking.isAll ? 0 : 1, ranking.flows.count - listed.endIndex))
    }

    private func value(_ rates: [FlowRate]) -> Double {
        let best = mode.keepsRates ? 0 : mode == .min ? rates.lazy.map(\.value).min() : rates.lazy.map(\.value).max()
        return mode.value(of: rates[...], best: best ?? 0)
    }

    func tally(_ key: [UInt8]) -> FlowTally? {
        groups.flow(key).map { flow in
            FlowTally(
                count: flow.rates.count, best: (flow.place, flow.value, flow.arrival, flow.values),
                rates: mode.keepsRates ? flow.rates : [], prefersSmallest: mode == .min)
        }
    }
}

extension ActiveFlowsQuery {
    /// The order of answers: largest first, equal ones by key.
    static func ranks(_ key: [UInt8], _ value: Double, before otherKey: [UInt8], _ other: Double) -> Bool {
        value != other ? value > other : key.lexicographicallyPrecedes(otherKey)
    }
}
