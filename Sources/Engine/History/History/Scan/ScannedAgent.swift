// An agent during a scan: which of its entries and ports are selected, and its names.

package import AgentCoverage
package import AgentRecords
package import Bytes
internal import FlowLanguage
internal import Labels
internal import NetworkTopology
package import QueryScope
package import SFlow
internal import Vectors

package final class ScannedAgent {
    /// The address in its entries, and the one that the switch has now.
    package let address: IPAddress, currentAddress: IPAddress
    /// Distinguishes it from the other agents of the scan, and from itself with other names.
    fileprivate(set) var number: UInt32 = 0
    /// Whether the scan includes the counters of that switch.
    fileprivate(set) var isInScope = true
    package let times: Intervals, pins: Intervals
    private let pinLevels: PinLevels
    package let profile: AgentProfile?
    package let naming: AgentNaming
    private let assignedNames: AssignedNames?
    /// Whether any of its datagrams has counted.
    var isSeen = false
    private lazy var linksOfLAGs = naming.links(ofLAGs: profile?.lags ?? []) { profile?.interfaceNames[$0] }
    private var classes: [UInt32: PortClass] = [:]
    private var coarsestLevel: Int?
    private var filteredPorts: Set<UInt32>?
    /// The ports that the query's restriction lists, and those that have its attributes; nil for all.
    private let listedPorts: PortSet?, matchingPorts: Set<UInt32>?
    package let isRestricted: Bool
    /// nil if its ifIndexes are the current ones.
    package let renumbering: PortRenumbering?
    /// The agent at earlier times, oldest first; nil where its entries need no translation.
    fileprivate var former: [(until: Int64, agent: ScannedAgent?)] = []
    /// The changes of its address and its ports; nil if there are none.
    package fileprivate(set) var past: DatedAgent?
    /// The times at which its selected ports or its links change. It stands for the first period between them, and
    /// makes an agent for each other one.
    fileprivate var factChanges: [Int64] = []
    fileprivate var makePeriod: ((_ start: Int64) -> ScannedAgent)?
    private var laterPeriods: [Int: ScannedAgent] = [:]
    /// By their recorded ifIndexes: the ports that labels select, or nil for all, and the links that differ from the
    /// current ones.
    private let labeledPorts: PortSet?
    private let pastLinks: [UInt32: String?]

    fileprivate init(
        _ address: IPAddress, times: Intervals, pins: HistorySnapshot.AgentPins, _ context: ScanContext,
        _ selection: Selection, as earlier: DatedAgent.Period?, at time: Int64
    ) {
        let restriction = selection.agents.restriction
        labeledPorts = restriction.dated?.ports(of: address, at: time)
        pastLinks = selection.facts?.links[address]?.mapValues { $0[time] } ?? [:]
        let currentAddress = earlier?.currentAddress ?? address
        self.address = address
        self.currentAddress = currentAddress
        self.times = times
        (self.pins, pinLevels) = (pins.times, pins.levels)
        renumbering = earlier?.renumbering
        let current = context.profiles[address]
        let profile = earlier?.profile ?? current
        let polled = earlier?.renumbering == nil ? context.deviceNames[currentAddress] : nil
        self.profile = profile
        let listed = restriction == .none ? nil : restriction.ports(of: currentAddress) ?? PortSet()
        listedPorts = listed
        let attributes = restriction.attributes
        let assigned = context.assignedNames[currentAddress]
        assignedNames = assigned
        matchingPorts =
            attributes == .none ? nil : profile?.interfaces(matching: attributes, of: currentAddress, assigned) ?? []
        isRestricted = attributes != .none || [listed, labeledPorts].contains { $0 ?? .all != .all }
        naming = AgentNaming(currentAddress, hostName: earlier?.hostName ?? current?.hostName, in: context.topology)
            .matching(
                (profile?.interfaceNames.entries ?? []).map {
                    NamedInterface($0.key, name: $0.value, polled: polled)
                })
    }

    /// The agent with the names, labels and links that its ifIndexes had at a time.
    @inline(__always)
    package func at(_ time: Int64) -> ScannedAgent {
        let named = former.isEmpty ? self : former.first { time < $0.until }?.agent ?? self
        return factChanges.isEmpty ? named : named.period(at: time)
    }

    /// The same switch with the same names, but with the labels and links of a time.
    private func period(at time: Int64) -> ScannedAgent {
        let index = periodIndex(at: time)
        guard index > 0, let makePeriod else { return self }
        if let known = laterPeriods[index] { return known }
        // Scans read the hours in order, and the periods of an hour once for each port.
        let hour = PortHour.interval(at: time)
        let sameHour = periodIndex(at: hour.lowerBound)...periodIndex(at: hour.upperBound)
        laterPeriods = laterPeriods.filter { sameHour.contains($0.key) }
        let agent = makePeriod(factChanges[index - 1])
        agent.number = number &+ UInt32(index)
        laterPeriods[index] = agent
        return agent
    }

    /// Divides an interval where its selected ports or its links change.
    @inline(__always)
    package func forEachFactPeriod(in interval: Range<Int64>, _ body: (Range<Int64>) -> Void) {
        var start = interval.lowerBound
        for change in factChanges[periodIndex(at: start)...].prefix(
            while: interval.contains)
        {
            body(start..<change)
            start = change
        }
        if start < interval.upperBound { body(start..<interval.upperBound) }
    }

    private func periodIndex(at time: Int64) -> Int { factChanges.partitionPoint { $0 <= time } }

    private var isUnchanging: Bool { former.isEmpty && factChanges.isEmpty }

    /// Selected times in which neither its names nor its pins change; may be empty.
    func uniformTimes(around time: Int64) -> Range<Int64> {
        isUnchanging && pins.isEmpty ? times.range(containing: time) ?? 0..<0 : 0..<0
    }

    /// Whether all of its ports are selected, under their recorded address and ifIndex.
    package var hasOnlySelectedPorts: Bool { isUnchanging && isInScope && !isRestricted }

    package func currentIfIndex(_ ifIndex: UInt32) -> UInt32 { renumbering?[ifIndex] ?? ifIndex }

    /// Whether a data source passes the restriction of the query's agents.
    package func admits(_ source: DataSource) -> Bool {
        let ifIndex = source.isInterface ? source.index : 0
        guard labeledPorts?.contains(ifIndex) != false else { return false }
        return listedPorts?.contains(currentIfIndex(ifIndex)) != false && matchingPorts?.contains(ifIndex) != false
    }

    /// - Parameter filter: the same in all calls.
    func isSelected(_ ifIndex: UInt32, by filter: RowFilter) -> Bool {
        guard !filter.conditions.isEmpty else { return true }
        if filteredPorts == nil {
            filteredPorts = profile?.interfaces(matching: filter, of: currentAddress, assignedNames) ?? []
        }
        return filteredPorts?.contains(ifIndex) == true
    }

    /// The coarsest level at which any of the agent's times is read, from the layers or from its pins.
    func coarsestLevel(among parts: [HistorySnapshot.Part]) -> Int {
        if let coarsestLevel { return coarsestLevel }
        let unpinned = times.subtracting(pins)
        let level = parts.reduce(pinLevels.coarsest(at: times)) {
            unpinned.overlaps($1.interval) ? max($0, $1.level) : $0
        }
        coarsestLevel = level
        return level
    }

    func interfaceName(_ ifIndex: UInt32) -> String? {
        naming.portName(ifIndex, reported: profile?.interfaceNames[ifIndex])
    }

    func assignedName(_ ifIndex: UInt32, ownName: String?) -> String? {
        assignedNames?.name(ofPort: ifIndex, ownNames: [profile?.interfaceNames[ifIndex], ownName])
    }

    var node: String? { pastLinks[0] ?? naming.node }

    package func link(_ ifIndex: UInt32) -> String? {
        if ifIndex > 0, let past = pastLinks[ifIndex] { return past }
        return naming.link(ifIndex, reported: profile?.interfaceNames[ifIndex], linksOfLAGs: linksOfLAGs)
    }

    /// nil if the agent is not in the topology or the data source is not an interface.
    package func portClass(_ source: DataSource) -> PortClass? {
        guard node != nil, source.isInterface else { return nil }
        if let known = classes[source.index] { return known }
        let found: PortClass = link(source.index) == nil ? .edge : .core
        if classes.count < 1024 { classes[source.index] = found }
        return found
    }
}

extension AgentSelector {
    /// The class of the ports that it selects; nil for all data sources.
    package var portClass: PortClass? { base == .edge ? .edge : base == .core ? .core : nil }
}

/// A cache of the agents that a scan has seen.
package struct ScannedAgents {
    private let context: ScanContext
    private let selection: Selection
    private let pins: [IPAddress: HistorySnapshot.AgentPins]
    private let ports: DatedPorts
    private let partition: AgentPartition
    private var agents: [IPAddress: ScannedAgent?] = [:]
    /// Frames have the entries of an agent in a row.
    private var last: ScannedAgent?
    private var lastNumber: UInt32 = 0
    /// By shard, or one for all; empty unless the selection treats all agents alike, apart from the exceptions.
    private var representatives: [ScannedAgent?] = []
    private var exceptions: Set<IPAddress> = []

    /// Forged agent addresses must not fill the memory.
    private static let countMax = 32_768

    package init(
        _ context: ScanContext, _ selection: Selection, pins: [IPAddress: HistorySnapshot.AgentPins] = [:],
        partition: AgentPartition = .all
    ) {
        ports = DatedPorts(context, identities: selection.identities)
        self.partition = partition
        self.context = context
        self.selection = selection
        self.pins = pins
        guard selection.agents == .all else { return }
        let areShardsAlike = selection.times.allSatisfy { $0 == selection.times[0] }
        representatives = areShardsAlike ? [nil] : selection.times.map { _ in nil }
        exceptions = ports.changedAddresses.union(pins.filter { !$0.value.times.isEmpty }.keys)
        if let links = selection.facts?.links { exceptions.formUnion(links.keys) }
    }

    var hasOneRepresentative: Bool { representatives.count == 1 && exceptions.isEmpty }

    /// An agent that is selected at the same times, which saves looking at each of thousands. Neither has pins, former
    /// addresses or former ifIndexes. nil if there is none.
    @inline(__always)
    mutating func representative(of address: IPAddress) -> Uncounted<ScannedAgent>? {
        guard !representatives.isEmpty, exceptions.isEmpty || !exceptions.contains(address) else { return nil }
        let shard = representatives.count == 1 ? 0 : Selection.shard(of: address, count: representatives.count)
        if representatives[shard] == nil { representatives[shard] = makeAgent(address) }
        return representatives[shard].map(Uncounted.init)
    }

    /// nil if the agent is not selected. A list of agents is not checked here: scans read only their entries.
    package subscript(address: IPAddress) -> ScannedAgent? {
        mutating get {
            if let last, last.address == address { return last }
            if let known = agents[address] {
                last = known
                return known
            }
            if agents.count >= ScannedAgents.countMax { agents.removeAll(keepingCapacity: true) }
            let agent = makeAgent(address)
            for one in [agent] + (agent?.former.map(\.agent) ?? []) {
                one?.number = lastNumber &+ 1
                lastNumber &+= UInt32(1 + (one?.factChanges.count ?? 0))
            }
            agents[address] = .some(agent)
            return agent
        }
    }

    private func makeAgent(_ address: IPAddress) -> ScannedAgent? {
        let timesOfShard: Intervals = selection.times[selection.shard(of: address)]
        let times: Intervals = ports.times(timesOfShard, inWhich: address, belongsTo: selection.agents)
        guard !times.isEmpty else { return nil }
        let links = selection.facts?.links[address] ?? [:]
        let labelChanges = selection.agents.restriction.dated?.changes[address]?.changeTimes ?? []
        let factChanges = Set(labelChanges + links.values.flatMap(\.changes).map(\.time)).ordered()
        func make(as owner: DatedAgent.Period?) -> ScannedAgent {
            let isInScope = isInScope(owner?.currentAddress ?? address)
            let pins = pins[address] ?? HistorySnapshot.AgentPins()
            let agent = ScannedAgent(address, times: times, pins: pins, context, selection, as: owner, at: 0)
            agent.isInScope = isInScope
            guard !factChanges.isEmpty else { return agent }
            // Only now, because the closure copies the context.
            agent.factChanges = factChanges
            agent.makePeriod = { [context, selection] (start: Int64) -> ScannedAgent in
                let later = ScannedAgent(address, times: times, pins: pins, context, selection, as: owner, at: start)
                later.isInScope = isInScope
                return later
            }
            return agent
        }

        let agent = make(as: nil)
        agent.past = ports[address]
        agent.former = (agent.past?.periods ?? []).map { period in
            let isUnchanged = period.currentAddress == address && period.renumbering == nil
            return (period.until, isUnchanged ? nil : make(as: period))
        }
        let needsNode = selection.agents.dependsOnLinks
        let hasNode = agent.naming.node != nil || agent.former.contains { $0.agent?.naming.node != nil }
        let hadNode = links[0]?.values.contains { $0 != nil } ?? hasNode
        return hadNode || !needsNode ? agent : nil
    }

    private func isInScope(_ agent: IPAddress) -> Bool {
        guard !selection.identities.uses.isEmpty else { return true }
        let isInShards = selection.portShards?.contains(selection.shard(of: agent)) ?? true
        return isInShards && partition.contains(agent) && selection.agents.mayInclude(agent)
    }
}
