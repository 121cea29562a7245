// A simulated campus network: leaves that bridge two VLANs, and two spines that route between them. Unlike the
// leaf-spine fabric it floods, and has a spanning tree or MLAG, which loops, storms and black holes require.
//
// Each second, the events determine the state of the switches and the streams (CampusConditions), and forwarding
// determines their rates at each port (CampusForwarding). Each tick, the agents count and sample at those rates.

internal import Bytes

package struct CampusSimulator: SimulatedNetwork {
    /// How the switches report flooded and dropped frames. The seed chooses it.
    package enum AgentKind: String, CaseIterable, Sendable {
        /// As recorded from Open vSwitch: one data source per switch, no counters of broadcasts or input discards, and
        /// samples that show a drop without its reason.
        case openVSwitch = "open-vswitch"
        /// All counters, samples with the reason of a drop, and drop notifications.
        case dropMonitor = "drop-monitor"
        /// All counters, but samples that do not show drops. Only VLAN and spanning tree filters count as discards.
        case basic
    }

    /// The counters and the sampling state of a port.
    struct PortState: Sendable {
        var received = DirectionCounters(), sent = DirectionCounters()
        var counterSequence: UInt32 = 0, discardSequence: UInt32 = 0
        /// The samples that are still to pass until the next one is taken, on average one.
        var samplesToSkip = 1.0
        /// Dropped packets without a notification.
        var unreportedDrops = 0.0
    }

    /// A data source of packet samples.
    struct Sampler: Sendable {
        var sequence: UInt32 = 0
        var pool = 0.0, drops = 0.0
    }

    /// The time of forwarding grows with the square of the hosts, because each floods to all.
    private static let leavesAllowed = 2...16, hostsPerLeafAllowed = 2...24
    /// The samples that a switch's processor sends; further ones are counted as dropped.
    private static let samplesPerSecondMax = 200.0
    private static let tickSeconds = 1 / Double(FabricSimulator.ticksPerSecond)

    package let agentKind: AgentKind
    package private(set) var output = DatagramOutput()

    let configuration: FabricConfiguration
    let layout: CampusLayout
    var nodes: [FabricNode] = []
    var ports: [PortState]
    var samplers: [Sampler]
    private(set) var conditions: CampusConditions
    /// The sample being composed.
    var sample: [UInt8] = []

    private let events: [PlacedCampusEvent]
    private var traffic: [PortTraffic] = []
    private var random: SplitMix64
    /// The tick of each port's poll within the polling interval.
    private var phases: [Int] = []
    private var tick = 0

    /// Uses the configuration's size, speeds, sampling, polling and seed.
    package init(_ configuration: FabricConfiguration, events: [CampusEvent]) throws {
        try CampusSimulator.validate(configuration, events)
        var random = SplitMix64(seed: configuration.seed)
        let layout = CampusLayout(configuration)
        self.configuration = configuration
        self.layout = layout
        self.events = PlacedCampusEvent.place(events, in: layout, &random)
        agentKind = AgentKind.allCases[Int(configuration.seed % UInt64(AgentKind.allCases.count))]
        ports = layout.ports.map { _ in PortState() }
        samplers = layout.ports.map { _ in Sampler() }
        conditions = CampusConditions(layout, events: self.events, second: 0, seed: configuration.seed)
        for node in 0..<layout.switchCount {
            nodes.append(
                FabricNode(
                    name: layout.nodes.name(ofNode: node), role: layout.nodes.role(ofNode: node).role,
                    agent: layout.nodes.ipv4(ofNode: node), mac: layout.nodes.mac(ofNode: node), subAgent: 0,
                    usesExpandedFormats: false, machine: SimulatedMachine(&random, isSwitch: true)))
        }
        let pollTicks = configuration.pollingIntervalSeconds * FabricSimulator.ticksPerSecond
        phases = layout.ports.map { _ in random.next(below: pollTicks) }
        self.random = random
    }

    private static func validate(_ configuration: FabricConfiguration, _ events: [CampusEvent]) throws {
        try configuration.validate()
        let checks: [(FabricConfigurationError.Setting, Int, ClosedRange<Int>)] = [
            (.spines, configuration.spines, CampusLayout.spines...CampusLayout.spines),
            (.leaves, configuration.leaves, leavesAllowed),
            (.hostsPerLeaf, configuration.hostsPerLeaf, hostsPerLeafAllowed),
        ]
        for (setting, value, allowed) in checks where !allowed.contains(value) {
            throw FabricConfigurationError(setting: setting, value: value, allowed: allowed)
        }
        let kinds = events.map(\.kind)
        if kinds.contains(.mlag), let other = kinds.first(where: \.needsSpanningTree) {
            throw SimulatedFaultError("mlag and \(other.rawValue) are mutually exclusive")
        }
    }

    package mutating func nextTick() {
        output.removeAll()
        let (second, turn) = tick.quotientAndRemainder(dividingBy: FabricSimulator.ticksPerSecond)
        if turn == 0 { begin(second) }
        let phase = tick % (configuration.pollingIntervalSeconds * FabricSimulator.ticksPerSecond)
        for node in nodes.indices {
            let own = layout.ports(ofNode: node)
            let dueSamples = own.reduce(0) { $0 + traffic[$1].received.packets } / Double(configuration.samplingRate)
            for port in own {
                ports[port].received.add(traffic[port].received, seconds: CampusSimulator.tickSeconds)
                ports[port].sent.add(traffic[port].sent, seconds: CampusSimulator.tickSeconds)
                takeSamples(at: port, sentShare: min(1, CampusSimulator.samplesPerSecondMax / dueSamples))
                if phases[port] == phase { poll(port) }
            }
            if phases[own.lowerBound] == phase { describe(node) }
            // Each switch sends once a second, so no sample waits longer.
            if node % FabricSimulator.ticksPerSecond == turn { output.flush(&nodes[node], at: uptimeNanoseconds) }
        }
        output.spreadTimes(tick: UInt64(tick))
        tick += 1
    }

    private var uptimeNanoseconds: Int64 { Int64(tick + 1) * FabricSimulator.tickNanoseconds }

    private mutating func begin(_ second: Int) {
        conditions = CampusConditions(layout, events: events, second: second, seed: configuration.seed)
        traffic = CampusForwarding.traffic(under: conditions)
        for port in traffic.indices {
            let drops = traffic[port].arrivals.filter { countsAsDiscard($0.outcome) }
            let rate = drops.reduce(0) { $0 + $1.stream.packetsPerSecond }
            traffic[port].received.discards = rate
            guard agentKind == .dropMonitor, rate > 0 else { continue }
            // The agent's rate limit is one notification per second and port.
            ports[port].unreportedDrops += max(0, rate - 1)
            let dropped = drops[pick(from: drops, packets: rate)]
            if case .dropped(let reason) = dropped.outcome { notify(of: dropped.stream, reason) }
        }
    }

    private func countsAsDiscard(_ outcome: CampusOutcome) -> Bool {
        guard case .dropped(let reason) = outcome else { return false }
        return switch agentKind {
        case .openVSwitch: false
        case .dropMonitor: reason != .loopbackFilter
        case .basic: reason == .vlanFilter || reason == .spanningTreeFilter
        }
    }

    /// - Parameter sentShare: of the samples, which the switch's processor can send.
    private mutating func takeSamples(at port: Int, sentShare: Double) {
        let rate = traffic[port].received.packets
        let packets = rate * CampusSimulator.tickSeconds
        let due = packets / Double(configuration.samplingRate)
        samplers[sampler(of: port)].pool += packets
        samplers[sampler(of: port)].drops += due * (1 - sentShare)
        ports[port].samplesToSkip -= due * sentShare
        while ports[port].samplesToSkip < 0 {
            ports[port].samplesToSkip += 2 * random.nextFraction()
            let arrivals = traffic[port].arrivals
            let sampled = arrivals[pick(from: arrivals, packets: rate)]
            addFlowSample(of: sampled.stream, sampled.outcome)
        }
    }

    /// The index of the stream of a random packet.
    private mutating func pick(from arrivals: [(stream: CampusStream, outcome: CampusOutcome)], packets: Double) -> Int
    {
        var rest = packets * random.nextFraction()
        for index in arrivals.indices {
            rest -= arrivals[index].stream.packetsPerSecond
            if rest < 0 { return index }
        }
        return arrivals.count - 1
    }

    func sampler(of port: Int) -> Int { agentKind == .openVSwitch ? layout.ports[port].node : port }

    /// Closes the composed sample and adds it to its switch's datagram.
    mutating func enqueueSample(_ start: Int, from node: Int) {
        sample.close(start)
        let now = uptimeNanoseconds
        output.add(sample, from: &nodes[node], at: now)
        sample.removeAll(keepingCapacity: true)
    }

    // MARK: Ground truth

    package func topology() -> FabricTopology {
        let switches = nodes.enumerated().map { number, node in
            let own = layout.ports[layout.ports(ofNode: number)]
            return FabricTopology.Node(
                name: node.name, agent: node.agent, ports: own.map { .init(name: $0.name, ifIndex: $0.ifIndex) })
        }
        let links = layout.trunks.enumerated().map { number, trunk in
            let (first, second) = (truth(of: trunk.0), truth(of: trunk.1))
            return FabricTopology.Link(
                name: "L\(number + 1)", node1: first.node, port1: first.name, node2: second.node, port2: second.name)
        }
        return FabricTopology(nodes: switches, links: links)
    }

    /// The occurrences of events that have begun until now.
    package func eventTruth() -> [CampusTruth] {
        events.flatMap { placed in
            let kind = placed.event.kind
            let isFlood = kind == .bridgingLoop || kind == .broadcastStorm
            return placed.event.schedule.occurrences(before: tick / FabricSimulator.ticksPerSecond).map { seconds in
                CampusTruth(
                    kind: kind, seconds: seconds, ports: placed.ports(in: layout).map(truth),
                    vlan: isFlood ? layout.host(placed.host).vlan : nil,
                    destination: kind == .routingLoop ? layout.logServer.address : nil)
            }
        }
    }

    private func truth(of number: Int) -> CampusTruth.Port {
        let port = layout.ports[number]
        return .init(node: nodes[port.node].name, agent: nodes[port.node].agent, name: port.name, ifIndex: port.ifIndex)
    }
}
