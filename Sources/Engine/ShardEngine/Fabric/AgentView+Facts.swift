// Derives the facts about a device from the state of its agent.

internal import AgentRecords
internal import Bytes
internal import MetricCatalogue

extension AgentView {
    /// A GPU server has up to 16 ports for its GPUs and a few others. Switches have 24 or more.
    private static let serverPortsMax = 20
    /// The front panel ports of Cumulus Linux, DENT and SONiC.
    static let switchPortPrefixes = ["swp", "Ethernet"]
    /// Windows also calls its first few NICs `Ethernet`.
    private static let switchPortsMin = 5
    /// IEEE 802.1AX, Actor_State.
    private static let lacpDefaulted: UInt8 = 0x40

    /// - Parameter names: from `readInterfaceNames`.
    func facts(names: [String?]) -> DeviceFacts {
        var facts = DeviceFacts()
        facts.namesSince = agent.namesSince
        let series = agent.flowSeriesSinceRestart
        facts.hasPacketSamples = !series.isEmpty
        facts.unsampledPorts = unsampledPorts(besides: series, names: names)
        facts.samplesOnlyEgress = agent.sampledDirections == (false, true)
        facts.headerDefect = agent.fabric.headers?.defect(at: agent.lastArrival)
        facts.countsCapturedPackets = agent.fabric.interfacesInSample > 1
        let allCounters = agent.fabric.counters
        let counters = allCounters.span
        for source in counters.indices where counters[source].series.start > 0 {
            facts.octets &+= counters[source].totals.sentOctets &+ counters[source].totals.receivedOctets
            facts.countersStart = max(facts.countersStart, counters[source].series.start)
        }
        forEachReading(of: InterfaceMedium.typeMetric) { source, reading in
            guard case .text(let type) = reading.value, let ifIndex = ifIndex(ofSource: source) else { return }
            switch InterfaceMedium(type: type, name: names.isEmpty ? "" : names[source] ?? "") {
            case .virtual: facts.virtualPorts.append(ifIndex)
            case .aggregate: facts.aggregates.append(ifIndex)
            case .cable: break
            }
        }
        forEachReading(of: .actorState) { source, reading in
            guard case .number(let number) = reading.value, let state = UInt8(exactly: number) else { return }
            guard state & AgentView.lacpDefaulted != 0, let ifIndex = ifIndex(ofSource: source) else { return }
            facts.portsWithoutPartner.append(ifIndex)
        }
        forEachReading(of: .datapath) { _, reading in
            guard case .text(let text) = reading.value, let id = UInt64(text, radix: 16), id != 0 else { return }
            if facts.datapathID == 0 || id < facts.datapathID { facts.datapathID = id }
        }
        return facts
    }

    /// Tells a Linux switch from a server while neither has sampled a packet.
    var hasPortsOfSwitch: Bool {
        guard agent.fabric.counters.count >= AgentView.switchPortsMin else { return false }
        var names: [String?] = []
        readInterfaceNames(into: &names)
        let frontPanelCount = names.count { AgentView.switchPortPrefixes.contains(where: ($0 ?? "").hasPrefix) }
        if frontPanelCount >= AgentView.switchPortsMin { return true }
        if agent.hasGuests { return false }
        var cableCount = 0
        forEachReading(of: InterfaceMedium.typeMetric) { source, reading in
            guard case .text(let type) = reading.value else { return }
            if InterfaceMedium(type: type, name: names.isEmpty ? "" : names[source] ?? "") == .cable { cableCount += 1 }
        }
        return cableCount > AgentView.serverPortsMax
    }
}

extension Agent {
    fileprivate var flowSeriesSinceRestart: [Int] {
        instanceTable.series.indices.filter { index in
            let series = instanceTable.series[index]
            guard series.key.kind == .flow else { return false }
            return subAgents.indices.contains {
                subAgents[$0].number == series.key.subAgent && subAgents[$0].run == series.run
            }
        }
    }
}
