// Forwards packets from host to host: they are counted at every port, sampled where they enter a switch, and dropped where they
// are denied or a port is full.

extension FabricSimulator {
    /// Why a switch drops a packet. Source: sFlow version 5, reason codes of dropped packets.
    enum DropReason: UInt32 {
        case accessList = 258
        case noBufferSpace = 259
        case blackholeRoute = 269
    }

    /// Packets of a flow that cross a switch in one tick; the last of them may be dropped there.
    struct Crossing {
        let flow: SimulatedFlow
        let hop: Hop
        /// Number within the flow of the first packet.
        let firstPacket: Int
        let count: Int
        let forwarded: Int
        let dropReason: DropReason
    }

    mutating func send(_ due: Int, ofFlow index: Int) {
        let flow = flows[index]
        let octets = flow.frameOctets
        let origin = layout.hostPort(flow.sourceHost)
        // A host sends no more than its port can carry; the excess is lost, not delayed.
        var count = ports[origin].reserve(due, octetsEach: octets, tick: tick)
        ports[origin].sent.add(count, octetsEach: octets)
        flows[index].packetsSent += count
        for (position, hop) in flow.hops.enumerated() {
            let sentOctets = octets + (flow.hops.dropFirst(position + 1).first?.overheadOctets ?? 0)
            count = ports[hop.input].receive(count, octetsEach: octets + hop.overheadOctets)
            guard count > 0 else { return }
            let hasNoRoute = flow.isBlackholed && nodes[hop.node].role == .spine || isDown(hop.output)
            let reason: DropReason = flow.isDenied ? .accessList : hasNoRoute ? .blackholeRoute : .noBufferSpace
            let forwarded = reason != .noBufferSpace ? 0 : ports[hop.output].reserve(count, octetsEach: sentOctets, tick: tick)
            let crossing = Crossing(
                flow: flow, hop: hop, firstPacket: flow.packetsSent, count: count, forwarded: forwarded, dropReason: reason)
            takeSamples(crossing)
            if forwarded < count { drop(crossing) }
            ports[hop.output].sent.add(forwarded, octetsEach: sentOctets)
            count = forwarded
        }
        ports[layout.hostPort(flow.destinationHost)].received.add(count, octetsEach: octets)
    }

    func isDown(_ port: Int) -> Bool { !traffic.downPorts.isEmpty && traffic.downPorts.contains(port) }

    /// Number of packets until the next sample, itself included: uniform from 1 to 2N − 1, with mean N. Integers only, since
    /// logarithms could differ between platforms and change the bytes.
    mutating func nextSkip() -> Int { 1 + samplingRandom.next(below: 2 * configuration.samplingRate - 1) }

    private mutating func takeSamples(_ crossing: Crossing) {
        let (input, node) = (crossing.hop.input, crossing.hop.node)
        if nodes[node].samplesTick != tick {
            nodes[node].samplesTick = tick
            nodes[node].samplesInTick = 0
        }
        let pool = ports[input].samplePool
        var position = ports[input].packetsToSample
        while position <= crossing.count {
            guard nodes[node].samplesInTick < FabricSimulator.samplesPerTickMax else {
                let missed = 1 + (crossing.count - position) / configuration.samplingRate
                ports[input].sampleDrops &+= UInt32(truncatingIfNeeded: missed)
                position = crossing.count + nextSkip()
                break
            }
            nodes[node].samplesInTick += 1
            addFlowSample(crossing, position: position, pool: pool &+ UInt32(truncatingIfNeeded: position))
            position += nextSkip()
        }
        ports[input].packetsToSample = position - crossing.count
        ports[input].samplePool = pool &+ UInt32(truncatingIfNeeded: crossing.count)
    }

    /// Counts the dropped packets and reports the first of them, unless the input port has just reported another.
    private mutating func drop(_ crossing: Crossing) {
        let (input, dropped) = (crossing.hop.input, crossing.count - crossing.forwarded)
        switch crossing.dropReason {
        case .accessList, .blackholeRoute: ports[input].discardedIn.add(dropped, octetsEach: crossing.flow.frameOctets)
        case .noBufferSpace:
            ports[crossing.hop.output].discardedOut.add(dropped, octetsEach: crossing.flow.frameOctets)
        }
        // At most 10 a second and port: the specification's default.
        guard tick >= ports[input].nextEventTick else {
            ports[input].eventDrops &+= UInt32(truncatingIfNeeded: dropped)
            return
        }
        ports[input].nextEventTick = tick + 1
        addDiscardEvent(crossing)
        ports[input].eventDrops &+= UInt32(truncatingIfNeeded: dropped - 1)
    }
}
