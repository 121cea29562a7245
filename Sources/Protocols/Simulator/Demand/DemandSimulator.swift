// Simulates a network by its demands, in steps of any length, so that weeks take seconds. As in `FabricSimulator`,
// every packet is counted at each port that it crosses, and sampled on ingress. Unlike there, nothing is ever dropped.

internal import Capture

package struct DemandSimulator: SimulatedNetwork {
    /// Time since the start. Unit: nanoseconds.
    package private(set) var elapsed: Int64 = 0
    package private(set) var output = DatagramOutput()

    private var nodes: [FabricNode]
    private var ports: [FabricPort]
    private let portsByNode: [[Int]]
    private let links: [FabricTopology.Link]
    private let demands: [Demand]
    /// The time of the start. Unit: nanoseconds since the Unix epoch.
    private let epoch: Int64

    private var samplingRate = 1
    /// Unit: nanoseconds.
    private var pollingInterval: Int64 = 1
    /// By demand: its current rate, and the fraction of a packet that is carried over to the next step.
    private var packetsPerSecond: [Double] = [], remainders: [Double]
    private var steps = 0
    private var random = SplitMix64(seed: 1)
    /// The sample being composed.
    private var sample: [UInt8] = []

    private static let second: Int64 = 1_000_000_000
    /// Computing the rates costs more than a step.
    private static let stepsPerRate = 10

    init(nodes: [FabricNode], ports: [FabricPort], links: [FabricTopology.Link], demands: [Demand], epoch: Int64) {
        (self.nodes, self.ports, self.links, self.demands, self.epoch) = (nodes, ports, links, demands, epoch)
        portsByNode = nodes.indices.map { node in ports.indices.filter { ports[$0].node == node } }
        remainders = demands.map { _ in 0 }
        configureAgents(samplingRate: 4000, pollingIntervalSeconds: 20)
    }

    /// - Precondition: both are positive.
    package mutating func configureAgents(samplingRate: Int, pollingIntervalSeconds: Int) {
        self.samplingRate = samplingRate
        pollingInterval = Int64(pollingIntervalSeconds) * Self.second
        for port in ports.indices { ports[port].packetsToSample = 1 + random.next(below: samplingRate) }
    }

    package func topology() -> FabricTopology {
        let switches = nodes.indices.filter { nodes[$0].role != .host }.map { node in
            FabricTopology.Node(
                name: nodes[node].name, agent: nodes[node].agent,
                ports: portsByNode[node].map { FabricTopology.Port(name: ports[$0].name, ifIndex: ports[$0].ifIndex) })
        }
        return FabricTopology(nodes: switches, links: links)
    }

    package mutating func nextTick() { advance(to: elapsed + FabricSimulator.tickNanoseconds) }

    /// Simulates one step. Its `datagrams` all have the time of its end.
    package mutating func advance(to end: Int64) {
        let start = elapsed
        elapsed = end
        output.removeAll()
        if steps.isMultiple(of: Self.stepsPerRate) {
            packetsPerSecond = demands.map { [time = epoch + start] in $0.packetsPerSecond(at: time) }
        }
        steps += 1
        for index in demands.indices where packetsPerSecond[index] > 0 {
            let due = remainders[index] + packetsPerSecond[index] * Double(end - start) / Double(Self.second)
            remainders[index] = due - due.rounded(.down)
            if due >= 1 { send(Int(due), of: demands[index]) }
        }
        for node in nodes.indices {
            let phase = pollingInterval * Int64(node) / Int64(nodes.count)
            if (start + phase) / pollingInterval != (end + phase) / pollingInterval { poll(node) }
            if start / Self.second != end / Self.second { output.flush(&nodes[node], at: end) }
        }
    }

    private mutating func send(_ count: Int, of demand: Demand) {
        let octets = demand.flow.frameOctets
        if let (sending, receiving) = demand.hostPorts {
            ports[sending].sent.add(count, octetsEach: octets)
            ports[receiving].received.add(count, octetsEach: octets)
        }
        for hop in demand.flow.hops {
            ports[hop.input].received.add(count, octetsEach: octets)
            ports[hop.output].sent.add(count, octetsEach: octets)
            var position = ports[hop.input].packetsToSample
            while position <= count {
                addSample(of: demand.flow, at: hop, position: position)
                position += 1 + random.next(below: 2 * samplingRate - 1)
            }
            ports[hop.input].packetsToSample = position - count
            ports[hop.input].samplePool &+= UInt32(truncatingIfNeeded: count)
        }
    }

    /// - Parameter position: that of the packet among those of this step, from 1.
    private mutating func addSample(of flow: SimulatedFlow, at hop: Hop, position: Int) {
        ports[hop.input].flowSequence &+= 1
        let (sequence, input) = (ports[hop.input].flowSequence, ports[hop.input].ifIndex)
        let start = sample.open(FlowTag.flowSample)
        sample.append32(sequence)
        sample.append32(input)
        sample.append32(UInt32(samplingRate))
        sample.append32(ports[hop.input].samplePool &+ UInt32(truncatingIfNeeded: position))
        sample.append32(0)  // drops
        sample.append32(input)
        sample.append32(ports[hop.output].ifIndex)
        sample.append32(2)  // records
        sample.appendHeader(of: flow, at: hop, packet: Int(sequence))
        let vlans = sample.open(FlowTag.extendedSwitch)
        for vlan in [hop.sourceVLAN, hop.destinationVLAN] {
            sample.append32(vlan)
            sample.append32(flow.vlan == nil ? 0 : UInt32(SimulatedFlow.tagPriority))
        }
        sample.close(vlans)
        enqueueSample(from: start, of: hop.node)
    }

    /// Polls the machine and all its ports, which then share a datagram.
    private mutating func poll(_ number: Int) {
        let uptime = elapsed / 1_000_000
        nodes[number].machineSequence &+= 1
        nodes[number].machine.advance(to: uptime, &random)
        let start = sample.openCounters(
            nodes[number], sequence: nodes[number].machineSequence, FabricSimulator.physicalClass, 1, records: 3)
        sample.appendDescription(nodes[number])
        sample.appendProcessor(nodes[number].machine, uptimeMilliseconds: uptime)
        sample.appendMemory(nodes[number].machine)
        enqueueSample(from: start, of: number)
        for port in portsByNode[number] {
            ports[port].counterSequence &+= 1
            let start = sample.openCounters(
                nodes[number], sequence: ports[port].counterSequence, FabricSimulator.interfaceClass,
                ports[port].ifIndex, records: 2)
            sample.appendInterface(ports[port], isDown: false)
            sample.appendName(ports[port])
            enqueueSample(from: start, of: number)
        }
    }

    private mutating func enqueueSample(from start: Int, of node: Int) {
        sample.close(start)
        output.add(sample, from: &nodes[node], at: elapsed)
        sample.removeAll(keepingCapacity: true)
    }
}
