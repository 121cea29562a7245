// Finds the device and the port that an LLDP neighbor is, by whatever it advertises.

package import AgentRecords
package import Bytes
internal import NetworkTopology

/// What an agent reports by SNMP rather than in samples.
package struct PolledDevice: Sendable {
    /// What the device advertises on one of its ports.
    package struct Port: Hashable, Sendable {
        let ifIndex: UInt32
        let name: String?, mac: MACAddress?, description: String?

        package init(ifIndex: UInt32, name: String?, mac: MACAddress?, description: String?) {
            self.ifIndex = ifIndex
            self.name = name
            self.mac = mac
            self.description = description
        }
    }

    package let agent: IPAddress
    package var names: DeviceNames?
    /// What it advertises about itself.
    package var systemName: String?, chassisMAC: MACAddress?, ports: [Port] = []
    /// The LLDP neighbors, each with the agent's own port.
    package var neighbors: [(ifIndex: UInt32, neighbor: LLDPNeighbor)] = []

    package init(agent: IPAddress) { self.agent = agent }
}

struct LLDPDirectory {
    private let inventory: Inventory
    private var polled: [Int: PolledDevice] = [:]
    private var owners = UniqueIndex<MACAddress, Int>()
    private let byName: HostNameIndex<Int>
    private var directories: [Int: PortDirectory] = [:]

    /// Each takes about 10 kB.
    private static let cachedDirectoriesMax = 2_000

    init(_ inventory: Inventory, polled devices: [PolledDevice]) {
        self.inventory = inventory
        for device in devices { if let index = inventory.indexOfAgent[device.agent] { polled[index] = device } }
        var names: [(name: String, element: Int)] = []
        for (index, device) in inventory.devices.enumerated() {
            for adapter in device.adapters { owners.add(adapter.mac, index) }
            if let mac = polled[index]?.chassisMAC { owners.add(mac, index) }
            let all = [device.hostName, device.node, polled[index]?.names?.systemName, polled[index]?.systemName]
            for name in Set(all.compactMap { $0.map { HostName($0).text } }) { names.append((name, index)) }
        }
        byName = HostNameIndex(names)
    }

    mutating func endpoint(of neighbor: LLDPNeighbor) -> Endpoint? {
        let named = Set(neighbor.systemName.map { byName.closest(to: HostName($0)) } ?? [])
        let found =
            neighbor.managementAddress.flatMap { inventory.indexOfAgent[$0] } ?? neighbor.chassisMAC.flatMap {
                owners[$0]
            }
            ?? (named.count == 1 ? named.first : nil)
        guard let device = found else { return nil }
        if directories.count > Self.cachedDirectoriesMax { directories = [:] }
        if directories[device] == nil { directories[device] = PortDirectory(inventory.devices[device], polled[device]) }
        return directories[device]?.port(advertisedAs: neighbor).map { Endpoint(device: device, ifIndex: $0) }
    }
}

/// The ports of a device by what LLDP may advertise about them.
private final class PortDirectory {
    private let device: DeviceState, names: DeviceNames?
    /// By the device's own account of what it advertises.
    private var byID = UniqueIndex<String, UInt32>(), byDescription = UniqueIndex<String, UInt32>()
    private var byName = UniqueIndex<String, UInt32>(), byMAC = UniqueIndex<MACAddress, UInt32>()
    /// Most neighbors are found without these.
    private lazy var interfaces = InterfaceIndex(
        device.ports.map { NamedInterface($0.ifIndex, name: $0.name, polled: names) })
    private lazy var byAlias = (names?.aliases ?? [:]).reduce(into: UniqueIndex<String, UInt32>()) {
        $0.add($1.value, $1.key)
    }

    init(_ device: DeviceState, _ polled: PolledDevice?) {
        self.device = device
        names = polled?.names
        for port in device.ports { if let name = port.name { byName.add(name, port.ifIndex) } }
        for adapter in device.adapters where device.index(ofPort: adapter.ifIndex) != nil {
            byMAC.add(adapter.mac, adapter.ifIndex)
        }
        for port in polled?.ports ?? [] {
            if let name = port.name { byID.add(name, port.ifIndex) }
            if let mac = port.mac { byMAC.add(mac, port.ifIndex) }
            if let description = port.description { byDescription.add(description, port.ifIndex) }
        }
    }

    func port(advertisedAs neighbor: LLDPNeighbor) -> UInt32? {
        if let id = neighbor.portName, let found = existing(byID[id]) ?? named(id) ?? existing(byAlias[id]) {
            return found
        }
        if let found = existing(neighbor.portMAC.flatMap { byMAC[$0] }) { return found }
        if let found = existing(neighbor.portDescription.flatMap { byDescription[$0] }) { return found }
        // A number need not be an ifIndex, and a description may name the port at the other end: they must not
        // disagree.
        let numbered = existing(neighbor.portName.flatMap { UInt32($0) })
        let described = neighbor.portDescription.flatMap(named)
        return numbered == nil || described == nil || numbered == described ? numbered ?? described : nil
    }

    private func named(_ name: String) -> UInt32? {
        if let found = byName[name] { return found }
        let found = interfaces.interfaces(named: name)
        return found.count == 1 ? found[0].ifIndex : nil
    }

    private func existing(_ ifIndex: UInt32?) -> UInt32? {
        ifIndex.flatMap { device.index(ofPort: $0) == nil ? nil : $0 }
    }
}
