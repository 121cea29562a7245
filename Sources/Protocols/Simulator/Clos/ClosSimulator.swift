// A simulated three-tier fabric, for trials with many thousands of switches. Its cost follows the datagrams instead of
// the packets: counters are the sums of constant flows, and samples are drawn from all packets at all hops. Switches
// sample on ingress, and hosts are not agents.

internal import Bytes
internal import Capture

package struct ClosSimulator: SimulatedNetwork {
    /// Unit: packets per second.
    private struct Load {
        var input = 0, output = 0
    }

    private struct PortState {
        var healthy = Load(), faulty = Load()
        var flowSequence: UInt32 = 0, counterSequence: UInt32 = 0
    }

    let traffic: ClosTraffic
    private let configuration: FabricConfiguration
    private var nodes: [FabricNode] = []
    /// By node and position.
    private var ports: [[PortState]] = []
    /// By tick of the polling interval: the first ports of the groups that are polled.
    private var polls: [[ClosLayout.Port]]
    private var random: SplitMix64
    private var tick = 0, faultyTicks = 0
    private var isLinkDown = false
    private var drawsDue = 0.0
    package private(set) var output = DatagramOutput()

    private static let portsPerPoll = 8, sampleBytes = 256
    private static let hostSpeed = 25_000_000_000, linkSpeed = 100_000_000_000
    private static let services: [UInt16] = [443, 443, 5432, 9092]
    /// The switches have been running for a day, so that they do not count as restarted.
    private static let initialUptime: Int64 = 86_400_000_000_000
    /// Bound the memory of the fabric and of a tick.
    private static let switchesMax = 40_000, drawsPerSecondMax = 5_000_000

    var layout: ClosLayout { traffic.layout }
    private var uptime: Int64 { ClosSimulator.initialUptime + Int64(tick) * FabricSimulator.tickNanoseconds }

    /// - Parameter configuration: the size of a pod, the sampling, the seed, and faults of the kind `linkDown`.
    package init(pods: Int, _ configuration: FabricConfiguration) throws(FabricConfigurationError) {
        func check(_ setting: FabricConfigurationError.Setting, _ value: Int, _ allowed: ClosedRange<Int>)
            throws(FabricConfigurationError)
        {
            guard allowed.contains(value) else {
                throw FabricConfigurationError(setting: setting, value: value, allowed: allowed)
            }
        }
        try check(.leaves, configuration.leaves, 2...128)
        try check(.spines, configuration.spines, 2...32)
        try check(.hostsPerLeaf, configuration.hostsPerLeaf, 2...126)
        try check(.pods, pods, 2...ClosSimulator.switchesMax / (configuration.leaves + configuration.spines))
        try configuration.validate()
        self.configuration = configuration
        random = SplitMix64(seed: configuration.seed)
        let layout = ClosLayout(
            pods: pods, leaves: configuration.leaves, spines: configuration.spines,
            hostsPerLeaf: configuration.hostsPerLeaf)
        traffic = ClosTraffic(layout, &random)
        let rateMin = traffic.packetsPerSecond * ClosTraffic.hopsMax / ClosSimulator.drawsPerSecondMax + 1
        try check(
            .samplingRate, configuration.samplingRate, rateMin...FabricConfiguration.samplingRateAllowed.upperBound)
        polls = Array(repeating: [], count: configuration.pollingIntervalSeconds * FabricSimulator.ticksPerSecond)
        for node in 0..<layout.nodeCount { addSwitch(node) }
        for host in 0..<layout.hostCount { addLoad(of: host) }
    }

    private mutating func addSwitch(_ node: Int) {
        let all = layout.ports(of: node)
        let machine = SimulatedMachine(&random, isSwitch: true)
        nodes.append(
            FabricNode(
                name: layout.name(of: node), role: layout.tier(of: node) == .leaf ? .leaf : .spine,
                agent: layout.agent(of: node),
                mac: layout.mac(of: all[0]), subAgent: 0, usesExpandedFormats: false, machine: machine))
        ports.append(all.map { _ in PortState() })
        for port in all where port.position.isMultiple(of: ClosSimulator.portsPerPoll) {
            polls[random.next(below: polls.count)].append(port)
        }
    }

    private mutating func addLoad(of host: Int) {
        let rate = traffic.rates[host]
        for flow in ClosTraffic.hopsByFlow.indices {
            for hop in traffic.path(host: host, flow: flow, isLinkDown: false) {
                self[hop.input].healthy.input += rate
                self[hop.output].healthy.output += rate
            }
            guard !configuration.faults.isEmpty else { continue }
            for hop in traffic.path(host: host, flow: flow, isLinkDown: true) {
                self[hop.input].faulty.input += rate
                self[hop.output].faulty.output += rate
            }
        }
    }

    private subscript(port: ClosLayout.Port) -> PortState {
        get { ports[port.node][port.position] }
        set { ports[port.node][port.position] = newValue }
    }

    /// Without faults. Unit: bytes per second.
    func inputRate(of port: ClosLayout.Port) -> Int { self[port].healthy.input * ClosTraffic.frameOctets }

    package mutating func nextTick() {
        output.removeAll()
        isLinkDown = configuration.faults.contains { $0.schedule.age(at: UInt64(tick)) != nil }
        tick += 1
        if isLinkDown { faultyTicks += 1 }
        for first in polls[tick % polls.count] { poll(from: first) }
        drawsDue +=
            Double(traffic.packetsPerSecond * ClosTraffic.hopsMax)
            / Double(configuration.samplingRate * FabricSimulator.ticksPerSecond)
        while drawsDue >= 1 {
            drawSample()
            drawsDue -= 1
        }
        // Each switch sends once a second, so no sample waits longer.
        let now = uptime
        for node in stride(
            from: tick % FabricSimulator.ticksPerSecond, to: nodes.count, by: FabricSimulator.ticksPerSecond)
        {
            output.flush(&nodes[node], at: now)
        }
        output.spreadTimes(tick: UInt64(tick - 1))
    }

    private static func emptySample() -> [UInt8] {
        var sample: [UInt8] = []
        sample.reserveCapacity(sampleBytes)
        return sample
    }

    private mutating func send(_ sample: [UInt8], from node: Int) {
        let now = uptime
        output.add(sample, from: &nodes[node], at: now)
    }

    // MARK: Counters

    private mutating func poll(from first: ClosLayout.Port) {
        for position in (first.position..<layout.portCount(of: first.node)).prefix(ClosSimulator.portsPerPoll) {
            let port = ClosLayout.Port(node: first.node, position: position)
            self[port].counterSequence &+= 1
            send(counters(of: port), from: port.node)
        }
        if first.position == 0 {
            var sample = ClosSimulator.emptySample()
            let start = sample.openCounters(
                nodes[first.node], sequence: self[first].counterSequence, FabricSimulator.physicalClass, 1, records: 1)
            sample.appendDescription(nodes[first.node])
            sample.close(start)
            send(sample, from: first.node)
        }
        let now = uptime
        output.flush(&nodes[first.node], at: now)
    }

    private func packets(healthy: Int, faulty: Int) -> Int {
        (healthy * (tick - faultyTicks) + faulty * faultyTicks) / FabricSimulator.ticksPerSecond
    }

    private func counters(of port: ClosLayout.Port) -> [UInt8] {
        let state = self[port]
        let peer = layout.peer(of: port)
        var counters = FabricPort(
            node: port.node, ifIndex: port.ifIndex, name: port.name,
            speedBitsPerSecond: peer == nil ? ClosSimulator.hostSpeed : ClosSimulator.linkSpeed)
        counters.received.add(
            packets(healthy: state.healthy.input, faulty: state.faulty.input), octetsEach: ClosTraffic.frameOctets)
        counters.sent.add(
            packets(healthy: state.healthy.output, faulty: state.faulty.output), octetsEach: ClosTraffic.frameOctets)
        var sample = ClosSimulator.emptySample()
        let start = sample.openCounters(
            nodes[port.node], sequence: state.counterSequence, FabricSimulator.interfaceClass, port.ifIndex, records: 2)
        sample.appendInterface(counters, isDown: isLinkDown && [port, peer].contains(traffic.faultyPort))
        sample.appendName(counters)
        sample.close(start)
        return sample
    }

    // MARK: Samples

    /// Draws a packet and one of the hops of the longest path, which the packet may not have.
    private mutating func drawSample() {
        let host = traffic.randomHost(&random)
        let number = random.next(below: ClosTraffic.hopsByFlow.count)
        let position = random.next(below: ClosTraffic.hopsMax)
        guard position < ClosTraffic.hopsByFlow[number] else { return }
        let path = traffic.path(host: host, flow: number, isLinkDown: isLinkDown)
        let input = path[position].input
        let tuple = FlowTuple(
            source: layout.address(ofHostAt: path[0].input),
            destination: layout.address(ofHostAt: path[path.count - 1].output),
            transport: Transport.tcp, sourcePort: 0x8000 | UInt16(traffic.hash(host: host, flow: number) >> 50),
            destinationPort: ClosSimulator.services[number % ClosSimulator.services.count])
        let flow = SimulatedFlow(
            tuple, from: host, to: 0, packetOctets: ClosTraffic.frameOctets - 18, milliPacketsPerTick: 0, endTick: .max)
        let hop = Hop(
            node: input.node, input: input.position, output: path[position].output.position,
            sourceMAC: layout.peer(of: input).map(layout.mac(of:)) ?? layout.mac(ofHostAt: input),
            destinationMAC: layout.mac(of: input),
            hopLimit: UInt8(64 - position), sourceVLAN: 0, destinationVLAN: 0, nextHop: nil)
        self[input].flowSequence &+= 1
        let state = self[input]
        var sample = ClosSimulator.emptySample()
        let start = sample.open(FlowTag.flowSample)
        sample.append32(state.flowSequence)
        sample.append32(input.ifIndex)
        sample.append32(UInt32(configuration.samplingRate))
        sample.append32(UInt32(truncatingIfNeeded: packets(healthy: state.healthy.input, faulty: state.faulty.input)))
        sample.append32(0)  // drops
        sample.append32(input.ifIndex)
        sample.append32(path[position].output.ifIndex)
        sample.append32(1)  // records
        sample.appendHeader(of: flow, at: hop, packet: random.next(below: 1 << 30))
        sample.close(start)
        send(sample, from: input.node)
    }
}
