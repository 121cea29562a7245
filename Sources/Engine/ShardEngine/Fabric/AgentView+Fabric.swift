// An agent's fabric observations as queries see them.

package import Bytes

package struct DeviceState: Sendable {
    package let agent: IPAddress
    /// Unit: nanoseconds since the Unix epoch.
    package let firstArrival: Int64
    package var lastArrival: Int64
    /// Of its port counters; 0 if unknown. Unit: nanoseconds.
    package var pollingInterval: Int64
    package var hostName: String?
    /// Its node in the configured topology.
    package var node: String?
    /// Whether it is a server rather than a switch or router.
    package var isHost = false
    package var adapters: [NetworkAdapter] = []
    /// Ordered by ifIndex.
    package var ports: [PortState] = []
    /// Indexed like `ports`, or empty.
    package var series: [PacketSeries] = []
    /// Differs once its ports or their neighbors have changed; nil from workers of release 0.3 and earlier.
    package var revision: DeviceRevision?
    /// Only with all ports, and not from those workers.
    package var facts: DeviceFacts?

    package init(
        agent: IPAddress, firstArrival: Int64, lastArrival: Int64, pollingInterval: Int64, hostName: String? = nil,
        node: String? = nil
    ) {
        self.agent = agent
        self.firstArrival = firstArrival
        self.lastArrival = lastArrival
        self.pollingInterval = pollingInterval
        self.hostName = hostName
        self.node = node
    }

    /// For an agent that exports sent PFC frames as received ones, and the reverse.
    package mutating func reversePauses() {
        for index in ports.indices {
            guard let old = ports[index].details, let faults = old.faults else { continue }
            ports[index].details = PortState.Details(
                link: old.link, node: old.node, aggregation: old.aggregation, faults: faults.withPausesReversed,
                lldp: old.lldp,
                lacp: old.lacp)
        }
    }
}

/// The coordinator retains one for every port of the fabric, so the properties are ordered to need little padding.
package struct PortState: Sendable {
    /// The port's LAG.
    package struct Aggregation: Hashable, Sendable {
        package let ifIndex: UInt32
        /// LACP system IDs.
        package let actor: MACAddress?, partner: MACAddress?
        /// Whether LACP lets the port carry traffic. False for all members of a bond without LACP.
        package let isDistributing: Bool
    }

    /// What most ports do not have.
    final class Details: Sendable {
        let link: String?, node: String?
        let aggregation: Aggregation?
        let faults: PortFaults?
        /// At most one of each. Arrays are smaller than optionals, and nearly always empty.
        let lldp: [LLDPNeighbor], lacp: [LACPNeighbor]

        init(
            link: String?, node: String?, aggregation: Aggregation?, faults: PortFaults?, lldp: [LLDPNeighbor],
            lacp: [LACPNeighbor]
        ) {
            self.link = link
            self.node = node
            self.aggregation = aggregation
            self.faults = faults
            self.lldp = lldp
            self.lacp = lacp
        }
    }

    /// The name in the configured topology, or else the one that the agent reports.
    package var name: String?
    var details: Details?
    package var frames = PortFrames()
    /// The status is unknown if they have expired.
    package var counters = PortPoll()
    /// Whether a sample has named it as its output. Rarely true by mistake.
    package var isOutput = false
    package let ifIndex: UInt32

    /// The configured link that ends at the port or at its LAG.
    package var link: String? { details?.link }
    /// Its node in the configured topology, if the agent has several.
    package var node: String? { details?.node }
    package var aggregation: Aggregation? { details?.aggregation }
    package var faults: PortFaults? { details?.faults }
    package var lldp: LLDPNeighbor? { details?.lldp.first }
    package var lacp: LACPNeighbor? { details?.lacp.first }
}

extension AgentView {
    /// - Parameter allPorts: false for only the ports with faults; an agent without any then has only its address and
    ///   times.
    package func deviceState(allPorts: Bool) -> DeviceState {
        var state = DeviceState(
            agent: agent.address, firstArrival: agent.firstArrival, lastArrival: agent.lastArrival,
            pollingInterval: agent.fabric.pollingInterval)
        state.revision = revision
        guard allPorts || !agent.fabric.faults.isEmpty else { return state }
        (state.hostName, state.node) = (hostName, nodeName)
        state.isHost = isServer
        let hasLAGs = agent.reports(.aggregate)
        let sources =
            allPorts ? agent.sortedSources : agent.fabric.faults.keys.ordered { agent.sources[$0] < agent.sources[$1] }
        let table = agent.table(MetricName.speed.columns[0].table)
        var names: [String?] = []
        readInterfaceNames(into: &names)
        state.ports.reserveCapacity(sources.count)
        if allPorts { state.series.reserveCapacity(sources.count) }
        for source in sources {
            guard let ifIndex = ifIndex(ofSource: source) else { continue }
            var port = PortState(name: names.isEmpty ? nil : names[source], ifIndex: ifIndex)
            var link: String?
            var node: String?
            var faults: PortFaults?
            var series = PacketSeries()
            if state.node != nil {
                let named = self.port(source)
                port.name = named.name
                link = self.link(source)
                if named.node != state.node { node = named.node }
            }
            let row = table.flatMap { agent.tables[$0].row(ofSource: source) }
            if let table, let row, source < agent.fabric.counters.count,
                agent.tables[table].isVisible(row, asOf: instant.nanoseconds, expiry: expiry)
            {
                (port.counters, series) = (agent.fabric.counters[source].last, agent.fabric.counters[source].series)
                if agent.fabric.counters[source].hasFaults { faults = agent.fabric.faults[source] }
            }
            let aggregation = hasLAGs ? aggregation(ofSource: source) : nil
            let lldp = allPorts ? agent.fabric.lldp[source] : nil
            let lacp = allPorts ? agent.fabric.lacp[source] : nil
            if link != nil || node != nil || aggregation != nil || faults != nil || lldp != nil || lacp != nil {
                port.details = PortState.Details(
                    link: link, node: node, aggregation: aggregation, faults: faults, lldp: lldp.map { [$0] } ?? [],
                    lacp: lacp.map { [$0] } ?? [])
            }
            if allPorts {
                port.isOutput = agent.inspectionSchedule.outputs.contains(ifIndex)
                if source < agent.fabric.frames.count { port.frames = agent.fabric.frames[source] }
                state.series.append(series)
            }
            state.ports.append(port)
        }
        if allPorts {
            state.adapters = agent.fabric.adapters
            state.facts = facts(names: names)
        }
        return state
    }

    package var adapterMACs: [MACAddress] { agent.fabric.adapters.map(\.mac) }
    package var isKnownSwitch: Bool { agent.fabric.forwarding != .unknown && !isServer }

    private var isServer: Bool {
        switch agent.fabric.forwarding {
        case .unknown: agent.reports(.load) && !hasPortsOfSwitch
        case .absent: true
        // A server forwards between its adapters and those of its containers or virtual machines.
        case .inferred: agent.hasGuests
        case .reported: false
        }
    }

    private func aggregation(ofSource source: Int) -> PortState.Aggregation? {
        func system(_ metric: MetricName) -> MACAddress? {
            guard case .text(let text)? = reading(of: metric, source: source)?.value, let bits = UInt64(text, radix: 16)
            else { return nil }
            return bits == 0 ? nil : MACAddress(bits)
        }
        // Open vSwitch reports an LACP key instead of an ifIndex.
        guard reading(of: .datapath, source: source) == nil, let lag = aggregate(ofSource: source) else { return nil }
        var state: UInt8 = 0
        if case .number(let number)? = reading(of: .actorState, source: source)?.value {
            state = UInt8(exactly: number) ?? 0
        }
        // Collecting and Distributing (IEEE 802.1AX, Actor_State).
        return PortState.Aggregation(
            ifIndex: lag, actor: system(.actor), partner: system(.partner), isDistributing: state & 0x30 == 0x30)
    }
}

extension Agent {
    /// Whether it reports containers or virtual machines.
    var hasGuests: Bool { reports(.guestName) }
}

extension MetricName {
    fileprivate static let speed = MetricName("ifspeed"), load = MetricName("load_one")
    static let datapath = MetricName("of_dpid")
    fileprivate static let guestName = MetricName("vir_host_name")
    fileprivate static let actor = MetricName("agg_actorsystemid"), partner = MetricName("agg_partneropersystemid")
    static let actorState = MetricName("agg_portactoroper")
}
