// The largest flows in the slices of one thread. What the earlier slices have found lets the later ones skip most of
// their agents.

internal import Queries
internal import ShardEngine

struct LargestFlowSearch: Sendable {
    private(set) var flows: FlowPartial = [:]
    /// Whether there are no other flows.
    private(set) var isAll = true
    /// nil until a slice has had the flow definition.
    private(set) var keySeparator: String?
    /// Its `minValue` rises to the value that a flow needs to be among the largest.
    private var query: ActiveFlowsQuery
    private let instant: Instant
    /// Pruning costs a sort, so it waits until the number of flows has doubled.
    private var countToPrune: Int

    init(_ query: ActiveFlowsQuery, at instant: Instant) {
        self.query = query
        self.instant = instant
        countToPrune = max(1, query.maxFlows)
    }

    mutating func add(_ slice: [Shard]) {
        guard let shard = slice.first, let flow = shard.flow(named: query.flow) else { return }
        keySeparator = shard.flows[flow].keySeparator
        if flows.count >= countToPrune { prune() }
        let found = slice.largestFlows(query, at: instant)
        isAll = isAll && found.isAll
        flows.merge(found.flows) { known, tally in
            var merged = known
            merged.merge(tally)
            return merged
        }
    }

    /// Flows of equal value remain, because their keys decide between them at the end.
    private mutating func prune() {
        let mode = query.mode
        guard let floor = flows.values.map({ $0.value(mode) }).sorted(by: >).prefix(query.maxFlows).last else { return }
        let remaining = flows.filter { $0.value.value(mode) >= floor }
        isAll = isAll && remaining.count == flows.count
        flows = remaining
        countToPrune = 2 * remaining.count
        let roles = query.roles
        query = ActiveFlowsQuery(
            agents: query.agents, flow: query.flow, maxFlows: query.maxFlows, minValue: max(query.minValue, floor),
            mode: mode, keyFilter: query.keyFilter)
        query.roles = roles
    }
}
