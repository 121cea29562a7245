// Finds the largest flows of a host if a single data source determines a flow's size (modes `max` and `core`), without
// examining the many flows that are small everywhere:
//
// 1. Each thread lists its own `maxFlows` largest flows. A flow that is among the largest of the host is also among the
//    largest of the thread with its largest rate, so it is in one of the lists.
// 2. Once the largest flows of all hosts are known, all threads count the data sources with these flows (`flowN`).

package import ShardEngine

extension ActiveFlowsQuery {
    /// Whether a flow's size is its rate at the one data source where it is largest.
    package var isDecidedByLargest: Bool { mode.bound == .largest }
}

extension [Shard] {
    /// The flows of these shards that may be among the largest, each only at the data source where it is largest; and whether
    /// there are no other flows.
    package func largestFlows(_ query: ActiveFlowsQuery, at instant: Instant) -> (flows: FlowPartial, isAll: Bool) {
        guard let shard = first, let flow = shard.flow(named: query.flow) else { return ([:], true) }
        var largest = LargestFlows(flow: flow, limit: query.maxFlows, least: query.minValue, pattern: query.pattern(shard.flows[flow]))
        // Agents with the largest flows first: then most others need no second look.
        var agents: [(view: AgentView, bound: Double)] = []
        forEachView(of: query.agents, at: instant, reading: AgentParts(flow: flow)) { view in
            if let bound = FlowTableReader(view, flow: flow)?.valueMax { agents.append((view, bound)) }
        }
        for index in agents.indices.sorted(by: { agents[$0].bound > agents[$1].bound }) {
            let (view, bound) = agents[index]
            guard largest.admits(bound) else { break }
            largest.add(view) { query.selects(view, source: $0) }
        }
        let found = largest.take(at: instant)
        var flows = FlowPartial(minimumCapacity: found.count)
        for flow in found {
            var tally = FlowTally(query.mode)
            tally.add(flow.reading, at: flow.place, keepsRates: false)
            flows[flow.reading.key] = tally
        }
        return (flows, largest.isAll)
    }
}
