// A copy of all flows that some agents show, one record per flow and data source. This is for queries that need every
// data source (`LargestFlows` is for those that need only the largest). A million ports have five million records, so
// an executor only copies them, in the order of its tables, and `GroupedFlows` combines them on another thread.

internal import AgentRecords
internal import Bytes
internal import QueryScope
package import ShardEngine

/// A flow's rate at one data source.
package struct FlowRate: Sendable, BitwiseCopyable {
    /// Rate per second, in the unit of the definition's value.
    package let value: Double
    /// Share of it that comes from ingress samples, 0 to 1. In mode `dedup`, from samples whose role is `edge` and not
    /// unknown.
    package let ingressShare: Double
}

extension FlowCopy {
    var rate: FlowRate { FlowRate(value: value, ingressShare: ingressShare) }
}

/// Sendable: one executor fills it, and then it is only read.
package final class GatheredFlows: @unchecked Sendable {
    private(set) var records = Slab<FlowCopy>()
    /// The hash of each record's key.
    private(set) var hashes = Slab<UInt32>()
    private var keys = FlowKeyStore()
    private var agents: [(address: IPAddress, sources: [SourceName])] = []
    /// The definition's further values, equally many per record.
    private var values: [Double] = []

    /// The number of them that `GroupedFlows` can refer to.
    package static let partsMax = Int(UInt16.max)

    /// - Parameter capacity: an upper bound of the number of records. Unused capacity takes no memory.
    fileprivate init(capacity: Int) {
        records.reserve(capacity, inLargePages: true)
        hashes.reserve(capacity, inLargePages: true)
    }

    package var count: Int { records.count }

    /// Adds an agent's flows, as far as responses show them.
    /// - Parameters:
    ///   - roles: nil unless the mode is `dedup`.
    ///   - selects: whether to include a data source.
    fileprivate func add(_ view: AgentView, flow: Int, roles: PortRoles?, where selects: (_ source: Int) -> Bool) {
        guard let reader = FlowTableReader(view, flow: flow) else { return }
        let bySource = roles.map { roles in
            let ports = roles.byAgent[view.agent.address]
            return view.agent.sources.map { ports?[$0] ?? PortRoles.Directions(roles.unlisted) }
        }
        reader.copyShown(
            agent: Int32(agents.count), to: &records, keys: &keys, furtherValues: &values,
            adjust: bySource.map { roles in { roles[$0].counted($1, ingressShare: $2) } }, where: selects)
        agents.append((view.agent.address, view.agent.sources))
        // The new records are still in the cache.
        let hasher = FlowKeyHasher.shared
        for record in hashes.count..<records.count { hashes.append(hasher.hash(records[record].key, of: keys)) }
    }

    // MARK: Reading

    func place(of record: Int) -> Place {
        let agent = Int(records[record].agent)
        return Place(agent: agents[agent].address, source: agents[agent].sources[Int(records[record].source)])
    }

    func furtherValues(of record: Int) -> [Double] {
        let valueCount = values.count / count
        return Array(values[record * valueCount..<(record + 1) * valueCount])
    }

    func key(of record: Int) -> [UInt8] { keys.bytes(of: records[record].key) }

    func hash(of record: Int, with hasher: FlowKeyHasher) -> UInt32 { hasher.hash(records[record].key, of: keys) }

    /// Negative if a record's key sorts before that of another record, 0 if they are equal.
    func order(_ record: Int, _ otherRecord: Int, in other: GatheredFlows) -> Int {
        keys.order(records[record].key, other.records[otherRecord].key, of: other.keys)
    }
}

extension [Shard] {
    /// All flows of these shards.
    package func gather(_ query: ActiveFlowsQuery, at instant: Instant) -> GatheredFlows {
        guard let flow = first?.flow(named: query.flow) else { return GatheredFlows(capacity: 0) }
        var capacity = 0
        forEachView(of: query.agents, at: instant) { capacity += FlowTableReader($0, flow: flow)?.countMax ?? 0 }
        let gathered = GatheredFlows(capacity: capacity)
        forEachView(of: query.agents, at: instant, reading: AgentParts(flow: flow)) { view in
            gathered.add(view, flow: flow, roles: query.mode == .dedup ? query.roles : nil) {
                query.selects(view, source: $0)
            }
        }
        return gathered
    }
}
