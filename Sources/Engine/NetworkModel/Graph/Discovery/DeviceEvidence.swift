// What link discovery reads of one device, condensed: whether it has changed, and which other devices it can affect.

internal import Bytes
internal import NetworkTopology
internal import ShardEngine

struct DeviceEvidence: Sendable {
    let digest: Int
    /// Hashes of the addresses and names of the device, and of its neighbors. A collision only causes more work.
    let own: [UInt32], neighbors: [UInt32]

    /// For this long after a change of status, the order of old and new evidence decides whether a cable was moved.
    private static let recablingTime = 600 * Nanoseconds.second

    init(_ device: DeviceState, polled: PolledDevice?, digest: Int) {
        func key(_ value: (some Hashable)?) -> UInt32? { value.map { UInt32(truncatingIfNeeded: $0.hashValue) } }
        func key(name: String?) -> UInt32? { key(name.map { HostName($0).label }) }
        func keys(_ neighbor: LLDPNeighbor) -> [UInt32?] {
            [key(neighbor.managementAddress), key(neighbor.chassisMAC), key(name: neighbor.systemName)]
        }
        var own = [key(device.agent), key(polled?.chassisMAC)]
        own += device.adapters.map { key($0.mac) }
        own += [device.hostName, device.node, polled?.systemName, polled?.names?.systemName].map { key(name: $0) }
        var neighbors = (polled?.neighbors ?? []).flatMap { keys($0.neighbor) }
        for port in device.ports where !device.isHost {
            for pair in [port.frames.pair, port.frames.previous] where pair.local.bits != 0 {
                own.append(key(pair.local))
                neighbors.append(key(pair.remote))
            }
            if let lacp = port.lacp {
                own.append(key(lacp.local))
                neighbors.append(key(lacp.remote))
            }
            if let lag = port.aggregation {
                own.append(key(lag.actor))
                neighbors.append(key(lag.partner))
            }
            if let lldp = port.lldp { neighbors += keys(lldp) }
        }
        self.digest = digest
        self.own = Array(Set(own.compactMap(\.self)))
        self.neighbors = Array(Set(neighbors.compactMap(\.self)))
    }

    /// It includes the conditions that depend on the time, so evidence that expires is a change too.
    static func digest(of device: DeviceState, polled: PolledDevice?, in discovery: LinkDiscovery) -> Int {
        var hasher = Hasher()
        hasher.combine(device.outline)
        hasher.combine(device.adapters)
        guard !device.isHost else { return hasher.finalize() }
        hasher.combine(device.isSilent(at: discovery.now))
        hasher.combine(device.hasPolledAllPorts)
        hasher.combine(discovery.stored.switches[device.agent]?.lagOfMember)
        var mayBeRecabled = false
        for port in device.ports {
            let isRecent = port.counters.hasChanged && discovery.now - port.counters.statusSince < recablingTime
            func combine(seen: Int64) {
                hasher.combine(discovery.isCurrent(seen, at: port))
                if isRecent { hasher.combine(seen) }
            }
            if isRecent { mayBeRecabled = true }
            hasher.combine(port.counters.statusSince)
            hasher.combine(port.isOutput)
            hasher.combine(port.frames.revision)
            combine(seen: port.frames.seen)
            if let lldp = port.lldp {
                hasher.combine(lldp.withoutTime)
                combine(seen: lldp.seen)
            }
            if let lacp = port.lacp {
                hasher.combine([lacp.local, lacp.remote])
                combine(seen: lacp.seen)
            }
        }
        polled?.hash(into: &hasher, withTimes: mayBeRecabled)
        return hasher.finalize()
    }
}

extension PolledDevice {
    fileprivate func hash(into hasher: inout Hasher, withTimes: Bool) {
        hasher.combine([systemName, names?.systemName])
        hasher.combine([names?.names, names?.aliases])
        hasher.combine(names?.otherNames)
        hasher.combine(chassisMAC)
        hasher.combine(ports)
        for (ifIndex, neighbor) in neighbors {
            hasher.combine(ifIndex)
            hasher.combine(withTimes ? neighbor : neighbor.withoutTime)
        }
    }
}

extension LLDPNeighbor {
    fileprivate var withoutTime: LLDPNeighbor {
        var neighbor = self
        neighbor.seen = 0
        return neighbor
    }
}

extension DeviceState {
    /// A hash of what the indexes of the graph are built from: names, ports, LAGs and configured links.
    var outline: Int {
        var hasher = Hasher()
        hasher.combine([hostName, node])
        hasher.combine([isHost, pollingInterval > 0])
        for port in ports {
            hasher.combine(port.ifIndex)
            hasher.combine(port.name)
            hasher.combine(port.link)
            hasher.combine(port.aggregation)
        }
        return hasher.finalize()
    }
}
