// The flow and counter samples of the GPU fabric, as they go on the wire.

internal import Bytes
internal import Capture

extension GPUSimulator {
    mutating func composeSample(_ packet: SampledRDMAPacket) {
        let input = packet.input
        let ifIndex = fabric.ports[input].ifIndex
        fabric.ports[input].flowSequence &+= 1
        fabric.ports[input].samplePool &+= UInt32(truncatingIfNeeded: packet.skip)
        let start = sample.open(FlowTag.flowSample)
        sample.append32(fabric.ports[input].flowSequence)
        sample.append32(ifIndex)
        sample.append32(UInt32(configuration.samplingRate))
        sample.append32(fabric.ports[input].samplePool)
        sample.append32(0)  // dropped samples
        sample.append32(ifIndex)
        sample.append32(fabric.ports[packet.output].ifIndex)
        sample.append32(configuration.hasTimestamps ? 2 : 1)
        let previous = packet.hop == 0 ? packet.source.mac : fabric.nodes[fabric.ports[fabric.peers[input]].node].mac
        packet.appendHeader(from: previous, to: fabric.nodes[fabric.ports[input].node].mac, into: &sample)
        if configuration.hasTimestamps {
            let record = sample.open(FlowTag.extendedTimestamp)
            sample.append64(UInt64(clamping: epochNanoseconds + tickStartNanoseconds + packet.offsetNanoseconds))
            sample.close(record)
        }
        sample.close(start)
    }

    /// Composes a counter sample, and returns its node.
    mutating func poll(_ target: PollTarget) -> Int {
        switch target {
        case .port(let port):
            pollPort(port)
            return fabric.ports[port].node
        case .machine(let node, let nics, let partition):
            pollMachine(node, nics: nics, gpu: partition.map { usage[$0] })
            return node
        }
    }

    private mutating func pollPort(_ number: Int) {
        fabric.ports[number].counterSequence &+= 1
        let port = fabric.ports[number]
        let start = sample.openCounters(
            fabric.nodes[port.node], sequence: port.counterSequence, FabricSimulator.interfaceClass, port.ifIndex,
            records: 4)
        sample.appendInterface(port, isDown: downPorts.contains(number))
        sample.appendEthernet(port)
        let record = sample.open(CounterTag.pfcCounters)
        let words: [UInt32] =
            configuration.reversesPFC
            ? [port.pausesReceived, port.pausesSent, .max, .max, .max]
            : [port.pausesSent, port.pausesReceived, port.pausedMicroseconds, 0, 0]
        for word in words { sample.append32(word) }
        sample.close(record)
        sample.appendName(port)
        sample.close(start)
    }

    private mutating func pollMachine(_ number: Int, nics: [RailFabric.NIC], gpu: GPUUsage?) {
        let uptime = tickStartNanoseconds / 1_000_000
        fabric.nodes[number].machineSequence &+= 1
        fabric.nodes[number].machine.advance(to: uptime, &random)
        let node = fabric.nodes[number]
        let records = 3 + UInt32([!nics.isEmpty, gpu != nil].count { $0 })
        let start = sample.openCounters(
            node, sequence: node.machineSequence, FabricSimulator.physicalClass, 1, records: records)
        sample.appendDescription(node)
        if !nics.isEmpty { sample.appendAdapters(nics.map { (fabric.ports[$0.port].ifIndex, $0.mac) }) }
        sample.appendProcessor(node.machine, uptimeMilliseconds: uptime)
        sample.appendMemory(node.machine)
        if let gpu { appendGPUs(gpu, count: nics.count) }
        sample.close(start)
    }

    /// The record nvidia_gpu has sums over a host's GPUs. Units: milliseconds, bytes, millijoules, degrees Celsius,
    /// percent.
    private mutating func appendGPUs(_ gpu: GPUUsage, count: Int) {
        func thousandths(_ each: Double) -> UInt32 { UInt32(truncatingIfNeeded: Int(each * Double(1000 * count))) }
        let record = sample.open(CounterTag.nvidiaGPU)
        let memory = UInt64(80 * count) << 30
        sample.append32(UInt32(count))
        sample.append32(gpu.isAllocated ? UInt32(count) : 0)  // processes
        sample.append32(thousandths(gpu.busySeconds))
        sample.append32(thousandths(gpu.joules / 1000))  // Memory activity follows the power.
        sample.append64(memory)
        sample.append64(gpu.isAllocated ? memory / 10 : memory)
        sample.append32(0)  // ECC errors
        sample.append32(thousandths(gpu.joules + GPUSimulator.idleWatts * Double(tick) * GPUSimulator.tickSeconds))
        sample.append32(UInt32(random.next(in: gpu.isAllocated ? 66...72 : 33...36)))
        sample.append32(gpu.isAllocated ? 70 : 30)
        sample.close(record)
    }
}
