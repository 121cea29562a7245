// All state of one agent. Agents share nothing, neither tables nor quotas, so an agent's state depends only on its own
// datagrams and their order, and any distribution of agents over shards gives the same answers.

package import AgentRecords
package import Bytes
internal import FloodSampling
internal import MetricCatalogue

package final class Agent {
    package let address: IPAddress
    // Properties that every datagram touches come first, to lie in few cache lines.
    /// Arrival of the first and of the last datagram. Unit: nanoseconds since the Unix epoch.
    package internal(set) var firstArrival: Int64
    package internal(set) var lastArrival: Int64
    /// Uptime that the last datagram gave.
    package internal(set) var uptimeMilliseconds: UInt32 = 0
    /// The number of the last `FlowBatch` with samples of the agent.
    var batchNumber: UInt64 = 0
    /// Sequence numbers and sampling rates of each series of samples.
    var instanceTable = InstanceTable()
    var subAgents: [SubAgent] = []
    /// State of each flow definition, by its index in the shard's `flows`; nil where the agent has had no such flow.
    private(set) var flows: [FlowState?] = [] {
        didSet {
            flowReferences = Slab(repeating: nil, count: flows.count)
            for place in flows.indices { flowReferences[place] = flows[place].map(Uncounted.init) }
        }
    }
    /// `flows` as uncounted references, so that samples change no reference counts.
    private(set) var flowReferences = Slab<Uncounted<FlowState>?>()
    /// The first chunk of each data source in each table of flows.
    let flowDirectory = FlowDirectory()
    /// Counter tables, sorted by key.
    var tables: [StructureTable] = []
    var custom: [Int: CustomMetrics] = [:]
    // Queries read the properties up to here of every agent.
    package internal(set) var statistics = AgentStatistics()
    /// nil until DDoS detection looks at one of the agent's samples. Not part of snapshots.
    var floodMeter: AgentMeter?
    /// nil unless a sample has lately repeated a sequence number.
    var recentSamples: RecentSamples?
    var rateChecks = RateChecks()
    var keySampling = KeySampling()
    var inspectionSchedule = InspectionSchedule()
    /// Not part of snapshots.
    var activity = AgentActivity(), nameChanges = NameChanges()
    /// Counter samples refused because another device with the same address has the same data source.
    package internal(set) var countersOfOthers: UInt64 = 0

    private var sourceTable = SourceTable()
    package var sources: [SourceName] { sourceTable.names }
    /// Indices into `sources`, sorted by data source; recomputed on demand after a new source.
    private var sortedPlaces: [Int] = []
    var thresholdStates = ThresholdStates()
    /// The agent's place in the topology as samples found it; nil until a sample needs it.
    var sampledPlace: SampledPlace?
    /// A cache; not part of snapshots.
    var portMatch: PortMatch?
    /// Hosts seen at the agent's edge ports.
    var hosts = HostSightings()
    /// Network adaptors of the machine and its guests.
    var adapters = HostAdapters()
    var fabric = FabricObservations()
    /// Not part of snapshots.
    var cachedProfile: CachedProfile?
    /// Not part of snapshots.
    var lagMemberships = LAGMemberships()

    init(address: IPAddress, arrival: Int64) {
        self.address = address
        firstArrival = arrival
        lastArrival = arrival
    }

    /// The index of a data source in `sources`; nil for a new one beyond the limit.
    func openSource(_ name: SourceName) -> Int? {
        if let place = sourceTable.place(of: name) { return place }
        guard sources.count < Limits.sourcesPerAgent else {
            statistics.sourcesRefused &+= 1
            return nil
        }
        return sourceTable.add(name)
    }

    /// Indices into `sources`, sorted by data source.
    package var sortedSources: [Int] {
        if sortedPlaces.count != sources.count {
            sortedPlaces = sources.indices.ordered { sources[$0] < sources[$1] }
        }
        return sortedPlaces
    }

    func prefetchName(of source: Int) { sourceTable.prefetchName(source) }

    package func source(named name: SourceName) -> Int? { sourceTable.place(of: name) }

    /// The index of a named data source that has, or is about to have, custom metrics; nil beyond the limit. At the limit
    /// expired ones are removed first, so that the result does not depend on when the last clean-up was.
    func openCustomSource(_ name: SourceName, asOf: Int64, expiry: Expiry) -> Int? {
        if let place = sourceTable.place(of: name), custom[place] != nil { return place }
        if custom.count >= Limits.customSourcesPerAgent { removeExpiredCustom(asOf: asOf, expiry: expiry) }
        return custom.count < Limits.customSourcesPerAgent ? openSource(name) : nil
    }

    func table(_ key: StructureTable.Key) -> Int? {
        let place = placeOfTable(key)
        return place < tables.count && tables[place].key == key ? place : nil
    }

    /// The index of a table, added if necessary; nil for a new one beyond the limit.
    func openTable(_ key: StructureTable.Key, structure: CompiledStructure) -> Int? {
        let place = placeOfTable(key)
        if place < tables.count, tables[place].key == key { return place }
        guard tables.count < Limits.tablesPerAgent else {
            statistics.tablesRefused &+= 1
            return nil
        }
        tables.insert(StructureTable(key: key, structure: structure), at: place)
        return place
    }

    /// Changes a table in place.
    func withTable(_ place: Int, _ body: (inout StructureTable) -> Void) { body(&tables[place]) }

    /// Interrupts the counters of a data source: the next record only sets new start values.
    func dropBaselines(source: Int) {
        for place in tables.indices { tables[place].dropBaseline(source: source) }
    }

    /// All series of samples, in order of appearance.
    package var instances: [SampleInstance] { instanceTable.all }

    /// The agent's flows of a definition, given by its index in the shard's `flows`; added if necessary.
    @inline(__always)
    func openFlow(_ place: Int, of shard: Shard) -> Uncounted<FlowState> {
        if place < flowReferences.count, let state = flowReferences[place] { return state }
        return Uncounted(addFlow(place, shard.flows[place]))
    }

    @inline(never)
    private func addFlow(_ place: Int, _ definition: ActiveFlow) -> FlowState {
        let state = FlowState(definition, in: flowDirectory)
        var flows = flows
        if place >= flows.count { flows += repeatElement(nil, count: place + 1 - flows.count) }
        flows[place] = state
        self.flows = flows
        return state
    }

    func flow(_ place: Int) -> FlowState? { place < flows.count ? flows[place] : nil }

    /// `flow(_:)` as an uncounted reference; valid until the definitions change.
    func flowReference(_ place: Int) -> Uncounted<FlowState>? { place < flowReferences.count ? flowReferences[place] : nil }

    /// Drops the flows of a definition.
    func dropFlows(_ place: Int) {
        var left = flows
        left[place] = nil
        flows = left
    }

    /// Moves the flow states to the indices of new definitions, and drops those of removed and changed ones.
    func arrangeFlows(_ definitions: [ActiveFlow], _ change: InstallationChange) {
        if flows.count > change.firstMoved {
            var arranged = [FlowState?](repeating: nil, count: definitions.count)
            for place in flows.indices { if let next = change.newPlaces[place] { arranged[next] = flows[place] } }
            flows = arranged
        }
        for place in change.rebound { flow(place)?.rebind(to: definitions[place]) }
    }

    /// Whether the agent has any visible metric, or sent a datagram lately.
    package func isVisible(asOf: Int64, expiry: Expiry) -> Bool {
        if asOf - lastArrival <= expiry.minimum { return true }
        return tables.contains { table in
            table.rows.indices.contains { table.isVisible($0, asOf: asOf, expiry: expiry) }
        } || custom.values.contains { $0.isVisible(asOf: asOf, expiry: expiry) }
            || flows.contains { $0?.isVisible(asOf: asOf) == true }
    }

    func removeExpired(asOf: Int64, expiry: Expiry) {
        for place in tables.indices { tables[place].removeExpired(asOf: asOf, expiry: expiry) }
        tables.removeAll { $0.rows.isEmpty }
        for flow in flows { flow?.removeExpired(asOf: asOf) }
        hosts.removeExpired(asOf: asOf)
        adapters.owners.removeExpired(asOf: asOf, lifetime: expiry.maximum)
        removeExpiredCustom(asOf: asOf, expiry: expiry)
    }

    private func removeExpiredCustom(asOf: Int64, expiry: Expiry) {
        for source in custom.keys.ordered() {
            custom[source]?.removeExpired(asOf: asOf, expiry: expiry)
            if custom[source]?.isEmpty == true { custom[source] = nil }
        }
    }

    /// Binary search: the index of a table, or the one at which to insert it.
    private func placeOfTable(_ key: StructureTable.Key) -> Int {
        var low = 0, high = tables.count
        while low < high {
            let middle = (low + high) / 2
            if tables[middle].key < key { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
