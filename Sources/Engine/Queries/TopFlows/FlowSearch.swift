// Searches the tables of many agents for given flows, to count their data sources (`flowN`).

internal import Bytes
package import ShardEngine

extension [Shard] {
    /// The number of data sources that show each flow, in the order of the packed keys.
    package func countSources(of wanted: [[UInt8]], for query: ActiveFlowsQuery, at instant: Instant) -> [Int] {
        var counts = [Int](repeating: 0, count: wanted.count)
        guard let shard = first, let flow = shard.flow(named: query.flow), !wanted.isEmpty else { return counts }
        let filter = FlowKeyFilter(wanted, of: shard.flows[flow])
        var index = FlowKeyIndex()
        var keys = FlowKeyStore()
        var found = Slab<FilteredFlow>()
        for bytes in wanted {
            let key = keys.add(bytes)
            _ = index.insert(key, of: keys)
        }
        forEachView(of: query.agents, at: instant, reading: AgentParts(flow: flow)) { view in
            found.removeAll()
            keys.removeAll()
            FlowTableReader(view, flow: flow)?.copyShown(passing: filter, to: &found, keys: &keys)
            for next in found.indices {
                guard let number = index.number(of: found[next].key, in: keys) else { continue }
                if query.selects(view, source: Int(found[next].source)) { counts[number] += 1 }
            }
        }
        return counts
    }
}
