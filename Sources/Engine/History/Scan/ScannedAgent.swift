// An agent during a scan: which of its entries and ports are selected, and its names.

internal import Bytes
internal import FlowLanguage
internal import Labels
internal import NetworkModel
internal import NetworkTopology
internal import Queries
internal import SFlow
internal import ShardEngine

final class ScannedAgent {
    let address: IPAddress
    let times: Intervals, pins: Intervals
    private let pinLevels: PinLevels
    let profile: AgentProfile?
    let naming: AgentNaming
    /// Whether any of its datagrams has counted.
    var isSeen = false
    private lazy var linksOfLAGs = naming.links(ofLAGs: profile?.lags ?? []) { profile?.interfaceNames[$0] }
    private var classes: [UInt32: PortClass] = [:]
    private var coarsestLevel: Int?
    private var filteredPorts: Set<UInt32>?
    /// The ports that the query's restriction lists, and those that have its attributes; nil for all.
    private let listedPorts: PortSet?, matchingPorts: Set<UInt32>?
    /// nil if its ifIndexes are the current ones.
    let renumbering: PortRenumbering?
    /// The agent with its earlier ifIndexes, oldest first; nil where they equal the current ones.
    private var former: [(until: Int64, agent: ScannedAgent?)] = []

    fileprivate init(
        _ address: IPAddress, times: Intervals, pins: HistorySnapshot.AgentPins, _ context: ScanContext,
        _ restriction: PortRestriction, as earlier: (profile: AgentProfile, renumbering: PortRenumbering)? = nil
    ) {
        self.address = address
        self.times = times
        (self.pins, pinLevels) = (pins.times, pins.levels)
        renumbering = earlier?.renumbering
        let current = context.profiles[address]
        let profile = earlier?.profile ?? current
        let polled = earlier == nil ? context.deviceNames[address] : nil
        self.profile = profile
        listedPorts = restriction.ports.map { $0[address] ?? PortSet() }
        let attributes = restriction.attributes
        matchingPorts = attributes == .none ? nil : profile?.interfaces(matching: attributes, of: address) ?? []
        naming = AgentNaming(address, hostName: current?.hostName, in: context.topology).matching(
            (profile?.interfaceNames.entries ?? []).map {
                NamedInterface($0.key, name: $0.value, polled: polled)
            })
        guard earlier == nil, let current else { return }
        for numbering in context.numberings[address] ?? [] {
            let agent = PortRenumbering(from: numbering.profile.interfaceNames, to: current.interfaceNames).map {
                ScannedAgent(address, times: times, pins: pins, context, restriction, as: (numbering.profile, $0))
            }
            former.append((numbering.until, agent))
        }
    }

    /// The agent with the names that its ifIndexes had at a time.
    @inline(__always)
    func at(_ time: Int64) -> ScannedAgent { former.isEmpty ? self : former.first { time < $0.until }?.agent ?? self }

    func currentIfIndex(_ ifIndex: UInt32) -> UInt32 { renumbering?[ifIndex] ?? ifIndex }

    var isRestricted: Bool { matchingPorts != nil || listedPorts.map { $0 != .all } ?? false }

    /// Whether a data source passes the restriction of the query's agents.
    func admits(_ source: DataSource) -> Bool {
        let ifIndex = source.isInterface ? source.index : 0
        return listedPorts?.contains(currentIfIndex(ifIndex)) != false && matchingPorts?.contains(ifIndex) != false
    }

    /// - Parameter filter: the same in all calls.
    func isSelected(_ ifIndex: UInt32, by filter: RowFilter) -> Bool {
        guard !filter.conditions.isEmpty else { return true }
        if filteredPorts == nil { filteredPorts = profile?.interfaces(matching: filter, of: address) ?? [] }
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

    func link(_ ifIndex: UInt32) -> String? {
        naming.link(ifIndex, reported: profile?.interfaceNames[ifIndex], linksOfLAGs: linksOfLAGs)
    }

    /// nil if the agent is not in the topology or the data source is not an interface.
    func portClass(_ source: DataSource) -> PortClass? {
        guard naming.node != nil, source.isInterface else { return nil }
        if let known = classes[source.index] { return known }
        let found: PortClass = link(source.index) == nil ? .edge : .core
        if classes.count < 1024 { classes[source.index] = found }
        return found
    }
}

extension AgentSelector {
    /// The class of the ports that it selects; nil for all data sources.
    var portClass: PortClass? { base == .edge ? .edge : base == .core ? .core : nil }
}

/// A cache of the agents that a scan has seen.
struct ScannedAgents {
    private let context: ScanContext
    private let selection: Selection
    private let pins: [IPAddress: HistorySnapshot.AgentPins]
    private var agents: [IPAddress: ScannedAgent?] = [:]
    /// Frames have the entries of an agent in a row.
    private var last: ScannedAgent?

    /// Forged agent addresses must not fill the memory.
    private static let countMax = 32_768

    init(_ context: ScanContext, _ selection: Selection, pins: [IPAddress: HistorySnapshot.AgentPins] = [:]) {
        self.context = context
        self.selection = selection
        self.pins = pins
    }

    /// nil if the agent is not selected. A list of agents is not checked here: scans read only their entries.
    subscript(address: IPAddress) -> ScannedAgent? {
        mutating get {
            if let last, last.address == address { return last }
            if let known = agents[address] {
                last = known
                return known
            }
            if agents.count >= ScannedAgents.countMax { agents.removeAll(keepingCapacity: true) }
            let times = selection.times[Selection.shard(of: address, count: selection.times.count)]
            let agent = ScannedAgent(
                address, times: times, pins: pins[address] ?? HistorySnapshot.AgentPins(), context,
                selection.agents.restriction)
            let isSelected =
                !times.isEmpty
                && (agent.naming.node != nil || ![.topology, .edge, .core].contains(selection.agents.base))
            agents[address] = .some(isSelected ? agent : nil)
            return isSelected ? agent : nil
        }
    }
}

/// The names for the datagram that is being evaluated. Unchecked Sendable, and safe: only the scan's thread uses it.
final class ScannedNames: TopologyNames, HostDirectory, @unchecked Sendable {
    var current: ScannedAgent?
    private let topology: Topology

    let usesCurrentIfIndexes: Bool

    init(_ topology: Topology, usesCurrentIfIndexes: Bool) {
        self.topology = topology
        self.usesCurrentIfIndexes = usesCurrentIfIndexes
    }

    private func recorded(_ ifIndex: UInt32) -> UInt32 {
        usesCurrentIfIndexes ? current?.renumbering?.formerIfIndex(of: ifIndex) ?? ifIndex : ifIndex
    }

    private func agent(_ address: IPAddress) -> ScannedAgent? { current?.address == address ? current : nil }

    func interfaceName(agent address: IPAddress, ifIndex: UInt32) -> String? {
        agent(address)?.interfaceName(recorded(ifIndex))
    }

    func linkName(agent address: IPAddress, ifIndex: UInt32) -> String? { agent(address)?.link(recorded(ifIndex)) }

    func currentIfIndex(agent address: IPAddress, ifIndex: UInt32) -> UInt32 {
        agent(address)?.currentIfIndex(recorded(ifIndex)) ?? ifIndex
    }

    func nodeName(agent address: IPAddress) -> String? {
        agent(address)?.naming.node ?? topology.node(of: address, hostName: nil)?.name
    }

    func attribute(_ name: String, ofHostWith mac: MACAddress) -> String? { current?.profile?.host(with: mac)?[name] }

    func attribute(_ name: String, ofHostWith address: IPAddress) -> String? { agent(address)?.profile?.machine[name] }
}
