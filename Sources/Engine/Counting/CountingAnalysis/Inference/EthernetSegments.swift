// What MAC addresses show about the agents. A bridge receives frames from and for an address, and passes them on as
// they are. A router receives frames for its own address, and never from it.

internal import PacketCounting

struct EthernetSegments {
    private struct AtAgent<Value: Hashable>: Hashable {
        let value: Value
        let agent: Int
    }

    /// nil for an address that several agents seem to have.
    private var routers: [UInt32: Int?] = [:]
    /// By pair of addresses.
    private var observers: [UInt64: (packets: Double, busiest: Int, count: Int)] = [:]

    init(_ traffic: SampledTraffic) {
        var sources: Set<AtAgent<UInt32>> = []
        var destinations: Set<AtAgent<UInt32>> = []
        var packets: [AtAgent<UInt64>: Double] = [:]
        for observation in traffic.observations {
            let port = traffic.ports[observation.port]
            var run = 0.0
            for index in observation.rows {
                let row = traffic.rows[index]
                run += row.volume.packets
                // Most rows have the addresses of the next one.
                let isLast = index + 1 == observation.rows.upperBound
                guard isLast || traffic.rows[index + 1].packet.macPair != row.packet.macPair else { continue }
                packets[AtAgent(value: row.packet.macPair, agent: port.agent), default: 0] += run
                run = 0
                // An egress sample may have the addresses of either link.
                guard port.ingressPort.sampling == .ingress, row.packet.destinationMAC != 0 else { continue }
                sources.insert(AtAgent(value: row.packet.sourceMAC, agent: port.agent))
                destinations.insert(AtAgent(value: row.packet.destinationMAC, agent: port.agent))
            }
        }
        for own in destinations where !sources.contains(own) {
            if routers.updateValue(own.agent, forKey: own.value) != nil { routers[own.value] = .some(nil) }
        }
        for (key, packets) in packets {
            let known = observers[key.value] ?? (0, 0, 0)
            let isBusier = (packets, key.agent) > (known.packets, known.busiest)
            observers[key.value] = (max(packets, known.packets), isBusier ? key.agent : known.busiest, known.count + 1)
        }
    }

    func router(with mac: UInt32) -> Int? { routers[mac] ?? nil }

    /// The agent that has the most frames with this packet's MAC addresses.
    func busiestObserver(of packet: PacketIdentity) -> Int? { observers[packet.macPair]?.busiest }

    /// Whether no other agent has the frame after this one.
    func isLastObserver(_ agent: Int, of packet: PacketIdentity) -> Bool {
        observers[packet.macPair]?.count == 1 || router(with: packet.destinationMAC) == agent
    }
}
