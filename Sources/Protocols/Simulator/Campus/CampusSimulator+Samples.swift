// The samples of the campus network as they go on the wire. Layouts: sFlow version 5, "sFlow LAG Counters Structure"
// and "sFlow Dropped Packet Notification Structures".

internal import Bytes
internal import Capture

extension CampusSimulator {
    /// The value of a counter that the agent does not have.
    private static let unavailable = UInt32.max
    /// The data source of all packet samples of an Open vSwitch bridge.
    private static let bridgeSource: UInt32 = FabricSimulator.physicalClass << 24 | 1_000
    /// The formats of an output interface, and the reason of a drop that has no other.
    private static let discarded: UInt32 = 1 << 30, multiple: UInt32 = 2 << 30, internalPort: UInt32 = 0x3FFF_FFFF
    private static let unknownReason: UInt32 = 256
    /// The LACP system ID that the spines share.
    private static let mlagSystem = MACAddress(0x0202_0000_FF01)

    private static func wrapped(_ total: Double) -> UInt32 { UInt32(truncatingIfNeeded: UInt64(total)) }

    // MARK: Packets

    mutating func addFlowSample(of stream: CampusStream, _ outcome: CampusOutcome) {
        let port = layout.ports[stream.port]
        let index = sampler(of: stream.port)
        samplers[index].sequence &+= 1
        let state = samplers[index]
        let output = outputInterface(outcome)
        let start = sample.open(FlowTag.flowSample)
        sample.append32(state.sequence)
        sample.append32(agentKind == .openVSwitch ? Self.bridgeSource : port.ifIndex)
        sample.append32(UInt32(configuration.samplingRate))
        sample.append32(Self.wrapped(state.pool))
        sample.append32(Self.wrapped(state.drops))
        sample.append32(port.ifIndex)
        sample.append32(output)
        sample.append32(2)
        appendHeader(of: stream, packet: state.sequence)
        // Open vSwitch reports the tags, and an access port has none.
        let vlan = UInt32(stream.vlan)
        let inputVLAN = agentKind == .openVSwitch && port.peer == nil ? 0 : vlan
        let record = sample.open(FlowTag.extendedSwitch)
        for word in [inputVLAN, 0, vlan, 0] { sample.append32(word) }
        sample.close(record)
        enqueueSample(start, from: port.node)
    }

    private func outputInterface(_ outcome: CampusOutcome) -> UInt32 {
        switch (outcome, agentKind) {
        case (.forwarded(let port), _): layout.ports[port].ifIndex
        case (.local, _): Self.internalPort
        case (.flooded, .basic): Self.multiple
        case (.flooded(let count), _): Self.multiple | UInt32(count)
        case (.dropped, .basic): 0
        case (.dropped, .openVSwitch): Self.discarded | Self.unknownReason
        case (.dropped(let reason), .dropMonitor): Self.discarded | reason.rawValue
        }
    }

    mutating func notify(of stream: CampusStream, _ reason: CampusOutcome.DropReason) {
        let port = layout.ports[stream.port]
        ports[stream.port].discardSequence &+= 1
        let state = ports[stream.port]
        let start = sample.open(FlowTag.discardedPacket)
        for word in [state.discardSequence, 0, port.ifIndex, Self.wrapped(state.unreportedDrops)] {
            sample.append32(word)
        }
        for word in [port.ifIndex, 0, reason.rawValue, 1] { sample.append32(word) }
        appendHeader(of: stream, packet: state.discardSequence)
        enqueueSample(start, from: port.node)
    }

    private mutating func appendHeader(of stream: CampusStream, packet: UInt32) {
        let isTagged = layout.ports[stream.port].peer != nil
        let record = sample.open(FlowTag.sampledHeader)
        sample.append32(1)  // Ethernet
        sample.append32(UInt32(stream.frameOctets(isTagged: isTagged)))
        sample.append32(4)  // The FCS is stripped.
        sample.append32(0)
        let header = sample.count
        stream.appendFrame(isTagged: isTagged, packet: packet, to: &sample)
        sample.close(header)
        sample.pad(sample.count - header)
        sample.close(record)
    }

    // MARK: Counters

    mutating func poll(_ number: Int) {
        ports[number].counterSequence &+= 1
        let (port, state) = (layout.ports[number], ports[number])
        let isPeerLink = port.peer.map { layout.ports[$0].node + port.node == 1 } ?? false
        let lagPeer = conditions.isMLAG && !isPeerLink ? port.peer : nil
        let start = sample.openCounters(
            nodes[port.node], sequence: state.counterSequence, FabricSimulator.interfaceClass, port.ifIndex,
            records: lagPeer == nil ? 2 : 3)
        let generic = sample.open(CounterTag.ifCounters)
        sample.append32(port.ifIndex)
        sample.append32(6)  // ethernetCsmacd
        sample.append64(UInt64(port.speedBitsPerSecond))
        sample.append32(1)  // full duplex
        sample.append32(conditions.status[number].rawValue)
        append(state.received, unknownMulticast: 0)
        sample.append32(0)  // unknown protocols
        append(state.sent, unknownMulticast: Self.unavailable)
        sample.append32(2)  // not promiscuous
        sample.close(generic)
        if let lagPeer { appendLAG(of: number, peer: lagPeer) }
        let name = sample.open(CounterTag.portName)
        sample.appendOpaque(port.name)
        sample.close(name)
        enqueueSample(start, from: port.node)
    }

    /// - Parameter unknownMulticast: what Open vSwitch reports, which counts all packets as unicast.
    private mutating func append(_ counters: DirectionCounters, unknownMulticast: UInt32) {
        let packets =
            agentKind == .openVSwitch
            ? [Self.wrapped(counters.packets), unknownMulticast, Self.unavailable]
            : [counters.unicast, counters.multicast, counters.broadcast].map(Self.wrapped)
        sample.append64(UInt64(counters.octets))
        for word in packets + [Self.wrapped(counters.discards), 0] { sample.append32(word) }
    }

    private mutating func appendLAG(of number: Int, peer: Int) {
        let ends = [layout.ports[number].node, layout.ports[peer].node]
        let systems = ends.map { layout.leaf(ofNode: $0) == nil ? Self.mlagSystem : nodes[$0].mac }
        let record = sample.open(CounterTag.lagPortStats)
        for system in systems {
            sample.append(system)
            sample.append16(0)
        }
        sample.append32(100_001 + UInt32(layout.leaf(ofNode: ends[1]) ?? 0))
        // Active and aggregatable; while it is up, also synchronized, collecting and distributing.
        sample.append32(conditions.status[number] == .up ? 0x053D_053D : 0x0505_0505)
        for _ in 0..<8 { sample.append32(0) }
        sample.close(record)
    }

    /// Reports the name of a switch.
    mutating func describe(_ node: Int) {
        nodes[node].machineSequence &+= 1
        let start = sample.openCounters(
            nodes[node], sequence: nodes[node].machineSequence, FabricSimulator.physicalClass, 1, records: 1)
        sample.appendDescription(nodes[node])
        enqueueSample(start, from: node)
    }
}
