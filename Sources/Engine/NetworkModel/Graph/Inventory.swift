// All devices and their ports at one instant, with the look-ups that the checks share.

package import Bytes
package import ShardEngine

/// The unit of all times in the graph.
enum Nanoseconds {
    static let second: Int64 = 1_000_000_000
    static let hour = 3_600 * second
}

/// A port or a LAG.
package struct Endpoint: Hashable, Comparable, Sendable {
    /// Index in the inventory's `devices`.
    package let device: Int
    package let ifIndex: UInt32

    package init(device: Int, ifIndex: UInt32) {
        self.device = device
        self.ifIndex = ifIndex
    }

    package static func < (a: Endpoint, b: Endpoint) -> Bool { (a.device, a.ifIndex) < (b.device, b.ifIndex) }
}

package struct Inventory: Sendable {
    /// Ordered by agent address.
    package internal(set) var devices: [DeviceState]
    /// A unique name for each device: its node in the configured topology, its host name, or its address.
    package let names: [String]
    package let indexOfAgent: [IPAddress: Int]
    /// The members of each LAG, ordered by ifIndex.
    package let lags: [Endpoint: [Endpoint]]

    /// The stored names of the ends of links, for ports that are not reported now.
    private var formerPortNames: [Endpoint: String] = [:]

    package init(_ devices: [DeviceState], stored: StoredInventory = StoredInventory()) {
        self.devices = devices
        let indexOfAgent = Dictionary(devices.enumerated().map { ($1.agent, $0) }) { first, _ in first }
        self.indexOfAgent = indexOfAgent
        let wanted = devices.map { $0.node ?? $0.hostName ?? $0.agent.description }
        let counts = Dictionary(wanted.map { ($0, 1) }, uniquingKeysWith: +)
        names = zip(devices, wanted).map { counts[$1] == 1 ? $1 : $0.agent.description }
        var lags: [Endpoint: [Endpoint]] = [:]
        for (index, device) in devices.enumerated() {
            let record = stored.switches[device.agent]
            for (ifIndex, link) in record?.links ?? [:] {
                formerPortNames[Endpoint(device: index, ifIndex: ifIndex)] = link.portName
                if let peer = indexOfAgent[link.peer] {
                    formerPortNames[Endpoint(device: peer, ifIndex: link.peerIfIndex)] = link.peerPortName
                }
            }
            for port in device.ports.indices {
                let former =
                    device.ports[port].counters.status == .up ? nil : record?.lagOfMember[device.ports[port].ifIndex]
                guard let lag = device.ports[port].aggregation?.ifIndex ?? former, lag != device.ports[port].ifIndex
                else { continue }
                lags[Endpoint(device: index, ifIndex: lag), default: []].append(
                    Endpoint(device: index, ifIndex: device.ports[port].ifIndex))
            }
        }
        self.lags = lags
    }

    package func endpoint(_ agent: IPAddress, _ ifIndex: UInt32) -> Endpoint? {
        indexOfAgent[agent].map { Endpoint(device: $0, ifIndex: ifIndex) }
    }

    /// The index of a port in its device's `ports`.
    package func index(of endpoint: Endpoint) -> Int? { devices[endpoint.device].index(ofPort: endpoint.ifIndex) }

    package subscript(endpoint: Endpoint) -> PortState? {
        index(of: endpoint).map { devices[endpoint.device].ports[$0] }
    }

    /// nil for a LAG without counters of its own.
    package func counters(_ endpoint: Endpoint) -> PortPoll? {
        index(of: endpoint).map { devices[endpoint.device].ports[$0].counters }
    }

    /// The members of a LAG, or else the port itself.
    package func physicalPorts(_ endpoint: Endpoint) -> [Endpoint] { lags[endpoint] ?? [endpoint] }

    /// The port's LAG if that has several members, or else the port itself.
    package func logicalPort(_ port: PortState, of device: Int) -> Endpoint {
        let lag = port.aggregation.map { Endpoint(device: device, ifIndex: $0.ifIndex) }
        return lag.flatMap { lags[$0, default: []].count > 1 ? $0 : nil }
            ?? Endpoint(device: device, ifIndex: port.ifIndex)
    }

    package func location(_ endpoint: Endpoint) -> NetworkLocation {
        let ports = devices[endpoint.device].ports
        let index = index(of: endpoint)
        var location = NetworkLocation(
            agent: devices[endpoint.device].agent, node: index.flatMap { ports[$0].node } ?? names[endpoint.device],
            ifIndex: endpoint.ifIndex,
            port: index.flatMap { ports[$0].name } ?? formerPortNames[endpoint] ?? String(endpoint.ifIndex))
        if let members = lags[endpoint], location.port == String(endpoint.ifIndex) {
            let listed = members.prefix(4).map { self[$0]?.name ?? String($0.ifIndex) }
            location.label = "LAG " + listed.joined(separator: "+") + (members.count > listed.count ? "+…" : "")
        }
        return location
    }

    /// Names an agent or one of its ports, as far as they are known.
    package func location(agent: IPAddress, ifIndex: UInt32?) -> NetworkLocation {
        guard let device = indexOfAgent[agent] else {
            return NetworkLocation(
                agent: agent, node: agent.description, ifIndex: ifIndex, port: ifIndex?.description)
        }
        return ifIndex.map { location(Endpoint(device: device, ifIndex: $0)) }
            ?? NetworkLocation(agent: agent, node: names[device])
    }
}

extension DeviceState {
    /// Binary search.
    package func index(ofPort ifIndex: UInt32) -> Int? {
        var low = 0
        var high = ports.count
        while low < high {
            let middle = (low + high) / 2
            if ports[middle].ifIndex < ifIndex { low = middle + 1 } else { high = middle }
        }
        return low < ports.count && ports[low].ifIndex == ifIndex ? low : nil
    }

    /// Even if a datagram was lost.
    package var hasPolledAllPorts: Bool { pollingInterval > 0 && lastArrival - firstArrival > 2 * pollingInterval }

    /// Whether it has missed two polls. Without counters, silence means nothing: an idle switch has no packets to
    /// sample.
    package func isSilent(at now: Int64) -> Bool {
        pollingInterval > 0 && now - lastArrival > silenceLimit(pollingInterval)
    }
}
