// An agent's fabric observations as queries see them.

package import AgentRecords
internal import Bytes
internal import MetricCatalogue

extension AgentView {
    /// - Parameters:
    ///   - allPorts: false for only the ports with faults; an agent without any then has only its address and times.
    ///   - ifIndexes: omits all other ports, the adapters and the facts.
    ///   - withSeries: false omits the packet counts, which are most of a port's state.
    package func deviceState(allPorts: Bool, among ifIndexes: Set<UInt32>? = nil, withSeries: Bool = true)
        -> DeviceState
    {
        var state = DeviceState(
            agent: agent.address, firstArrival: agent.firstArrival, lastArrival: agent.lastArrival,
            pollingInterval: agent.fabric.pollingInterval)
        state.revision = revision
        state.signs = agent.fabric.signs.signs(at: instant.nanoseconds)
        guard allPorts || !agent.fabric.faults.isEmpty else { return state }
        (state.hostName, state.node) = (hostName, nodeName)
        state.isHost = isServer
        let hasLAGs = agent.reports(.aggregate)
        let sources =
            allPorts ? agent.sortedSources : agent.fabric.faults.keys.ordered { agent.sources[$0] < agent.sources[$1] }
        let table = agent.table(MetricName.speed.columns[0].table)
        var names: [String?] = []
        readInterfaceNames(into: &names)
        if allPorts, ifIndexes == nil {
            // These read the ports in the order of memory, and so fetch them for the loop below.
            let frames = agent.fabric.frames
            // Not an access, so the padding does not matter.
            unsafe frames.span.bytes.prefetch()
            state.adapters = agent.fabric.adapters
            state.facts = facts(names: names)
        }
        state.ports.reserveCapacity(min(ifIndexes?.count ?? .max, sources.count))
        let listsSeries = allPorts && withSeries
        if listsSeries { state.series.reserveCapacity(state.ports.capacity) }
        // Through the array, each access would copy a port's state and retain its series, which is not in the cache.
        let allCounters = agent.fabric.counters
        let counters = allCounters.span
        for source in sources {
            guard let ifIndex = ifIndex(ofSource: source), ifIndexes?.contains(ifIndex) != false else { continue }
            var port = PortState(name: names.isEmpty ? nil : names[source], ifIndex: ifIndex)
            var link: String?
            var node: String?
            var faults: PortFaults?
            var series = PacketSeries()
            if state.node != nil {
                let named = self.port(source)
                if named.name != port.name, hasAssignedPortNames { state.reportedPortNames[ifIndex] = port.name }
                port.name = named.name
                link = self.link(source)
                if named.node != state.node { node = named.node }
            }
            let row = table.flatMap { agent.tables[$0].row(ofSource: source) }
            if let table, let row, source < counters.count,
                agent.tables[table].isVisible(row, asOf: instant.nanoseconds, expiry: expiry)
            {
                port.counters = counters[source].last
                if listsSeries { series = counters[source].series }
                if counters[source].hasFaults { faults = agent.fabric.faults[source] }
            }
            let aggregation = hasLAGs ? aggregation(ofSource: source, polled: port.counters.polled) : nil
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
            }
            if listsSeries { state.series.append(series) }
            state.ports.append(port)
        }
        return state
    }

    private var isServer: Bool {
        switch agent.fabric.forwarding {
        case .unknown: agent.reports(.load) && !hasPortsOfSwitch
        case .absent: true
        // A server forwards between its adapters and those of its containers or virtual machines.
        case .inferred: agent.hasGuests
        case .reported: false
        }
    }

    private func aggregation(ofSource source: Int, polled: Int64) -> PortState.Aggregation? {
        func system(_ metric: MetricName) -> MACAddress? {
            guard case .text(let text)? = reading(of: metric, source: source)?.value, let bits = UInt64(text, radix: 16)
            else { return nil }
            return bits == 0 ? nil : MACAddress(bits)
        }
        guard let lag = lagRecord(ofSource: source, polled: polled)?.lag else { return nil }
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
