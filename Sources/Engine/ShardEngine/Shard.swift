// One shard: a set of agents with all their state. Datagrams and times go in, answers come out; no clock, no I/O, no locks.
// Only the shard's executor uses it.

package import AgentRecords
package import Bytes
package import FloodSampling
internal import FlowLanguage
package import MetricCatalogue
package import NetworkTopology
package import QueryScope
internal import SFlow

package final class Shard {
    package let expiry: Expiry
    /// Whether there is a topology, and whether processing a datagram may have to look up names. Stored as flags because every
    /// flow sample reads them.
    private(set) var hasTopology = false, asksNames = false
    /// Whether there is a `slice`. Every query reads this, and here it takes no further cache line.
    private(set) var isSliced = false
    package let catalogue: Catalogue
    package internal(set) var agents: [IPAddress: Agent] = [:] {
        didSet {
            recentAgents.forget()
            sortedAgents = nil
            if agents.count != countedAgents {
                room.add(agents.count - countedAgents)
                countedAgents = agents.count
            }
        }
    }
    /// Last values of counters whose rows have expired.
    var resting = RestingCounters()
    /// The time of the last removal of expired values. Unit: nanoseconds since the Unix epoch.
    var swept: Int64 = 0
    /// Agents sorted by address; nil until needed.
    private var sortedAgents: [Uncounted<Agent>]?
    // Queries read the properties up to here of every shard.
    /// A cache of `agents`.
    var recentAgents = RecentAgents()
    /// Working memory for datagrams, shared with the other shards of the executor.
    package let memory: IngestMemory
    package internal(set) var counters = ShardCounters()
    /// Estimated number of samples that were dropped on purpose and are represented by others.
    package internal(set) var samplesLeftOut: UInt64 = 0
    private(set) var installed = InstalledDefinitions.nothing
    /// Active flow definitions. Each agent keeps its flows of a definition at the same index.
    package private(set) var flows: [ActiveFlow] = []
    package private(set) var topology = Topology.empty
    /// Answers the name functions of the definitions.
    private(set) lazy var names = SampleNames(self)
    /// Indices of the definitions whose flows are logged or exported.
    private(set) var loggedFlows: [Int] = []
    package private(set) var thresholds: [ActiveThreshold] = []
    private(set) var watch = ThresholdWatch()
    /// Collects samples for DDoS detection while a coordinator polls for them.
    var floodTap: SampleTap? {
        didSet { memory.tappedShards += (floodTap == nil ? 0 : 1) - (oldValue == nil ? 0 : 1) }
    }
    /// Reports that have not been collected yet.
    var outbox = Outbox()
    /// Reused buffer: records on their way to the outbox.
    var endedFlows: [FlowLog.Ended] = []
    /// Last arrival of each flow key, by its index in the table of keys. Unit: nanoseconds since the Unix epoch.
    var keyArrivals: [Int64] = Array(repeating: 0, count: FlowKeys.all.count)
    /// Last arrival of each field of custom flows, whose names the senders choose.
    var customKeyArrivals: [String: Int64] = [:]

    /// Agents and flows that were dropped to save memory.
    package internal(set) var dropped = Dropped()
    /// The limit for agents, shared by all shards of the process.
    let room: AgentQuota
    /// Number of this shard's agents that `room` has counted.
    private var countedAgents = 0
    /// Set while a query sees only some of the agents; see ``ShardSlices``.
    var slice: AgentSlice? { didSet { isSliced = slice != nil } }
    /// Whether DDoS detection distrusts the sampling rates of a new agent until they are checked.
    package var awaitsRateChecks: Bool = true

    /// Datagrams may have arrivals up to this much earlier than previous ones: from another node's clock, or in merged
    /// captures. Unit: nanoseconds.
    package static let latenessMax: Int64 = 600_000_000_000

    /// - Parameters:
    ///   - memory: shared by the shards that one thread processes.
    ///   - room: shared by all shards of the process.
    package init(
        expiry: Expiry = .standard, catalogue: Catalogue = .standard, memory: IngestMemory = IngestMemory(), room: AgentQuota = AgentQuota()
    ) {
        self.room = room
        self.expiry = expiry
        self.catalogue = catalogue
        self.memory = memory
    }

    deinit { room.add(-countedAgents) }

    /// Activates other flow definitions and thresholds.
    func put(_ change: InstallationChange) {
        memory.flows.forgetDefinitions()
        let before = flows, list = change.after.flows
        flows = list.all
        for place in list.asking {
            let old = change.oldPlaces[place].flatMap { change.before.flows.all[$0] === list.all[place] ? before[$0] : nil }
            flows[place] = old ?? list.all[place].asking(names)
        }
        installed = change.after
        loggedFlows = list.logged
        asksNames = hasTopology || !list.asking.isEmpty
        (thresholds, watch) = (change.after.thresholds, change.after.watch)
        for agent in agents.values {
            agent.arrangeFlows(flows, change)
            if let places = change.thresholds { agent.thresholdStates.rearrange(places, thresholds, watch) }
        }
    }

    /// The agents by address. Sorted after changes only, not for each query: there are many shards, most with few agents.
    var agentsInOrder: [Uncounted<Agent>] {
        if let sortedAgents { return sortedAgents }
        let sorted = agents.map { (address: $0, agent: Uncounted($1)) }.sorted { $0.address < $1.address }.map(\.agent)
        sortedAgents = sorted
        return sorted
    }

    /// Prefetches the sorted list of agents.
    func prefetchAgentsInOrder() { sortedAgents?.prefetchFirst() }

    /// Removes and returns the samples for DDoS detection since the previous poll, and keeps collecting for the next one.
    package func takeFloodSamples(_ poll: SamplePoll, at instant: Instant) -> SampleBatch {
        let tap = floodTap ?? SampleTap(poll)
        floodTap = tap
        return tap.take(poll, at: instant.nanoseconds)
    }

    package var hasReports: Bool { !outbox.isEmpty }

    /// Removes and returns the reports since the last call.
    package func takeOutbox() -> Outbox {
        defer { outbox = Outbox() }
        return outbox
    }

    /// Last arrival of each flow key by name, without keys that never occurred. Unit: nanoseconds since the Unix epoch.
    package var arrivalsOfKeys: [String: Int64] { standardKeyArrivals.merging(customKeyArrivals, uniquingKeysWith: max) }

    var standardKeyArrivals: [String: Int64] {
        Dictionary(uniqueKeysWithValues: zip(FlowKeys.all.map(\.name), keyArrivals).filter { $0.1 > 0 })
    }

    func noteKeys(of flow: NamedFlow, at arrival: Int64) {
        for field in flow.fields where customKeyArrivals.count < Limits.customKeys || customKeyArrivals[field.name] != nil {
            customKeyArrivals[field.name] = max(customKeyArrivals[field.name] ?? 0, arrival)
        }
    }

    /// Sets the topology in which links and names are looked up.
    package func setTopology(_ topology: Topology) {
        self.topology = topology
        hasTopology = !topology.isEmpty
        asksNames = hasTopology || !installed.flows.asking.isEmpty
        names.forgetPlaces()
    }

    /// The index of a definition in `flows`.
    package func flow(named name: String) -> Int? { installed.flows.places[name] }

    /// Removes expired values and agents. This frees memory and changes no answer.
    package func removeExpired(asOf: Int64) {
        let asOf = max(0, asOf)
        swept = asOf
        if floodTap?.isAbandoned(at: asOf) == true { floodTap = nil }
        for agent in agents.values {
            rest(agent, asOf: asOf)
            agent.removeExpired(asOf: asOf, expiry: expiry)
        }
        resting.removeExpired(asOf: asOf)
        for agent in agents.values {
            agent.thresholdStates.removeArmed(asOf: asOf, thresholds)
            if !agent.isVisible(asOf: asOf, expiry: expiry) { closeLogs(of: agent) }
        }
        agents = agents.filter { $0.value.isVisible(asOf: asOf, expiry: expiry) }
    }
}
