// Recognizes the servers that their shards take for switches. An agent that samples nothing and has no CPU record, or
// many ports, could be either. The samples of the switch that it is cabled to decide.

internal import AgentRecords
internal import Bytes

extension FabricSurvey {
    /// The supposed switches that originate the traffic of another switch's port.
    func findAttachedServers() -> Set<IPAddress> {
        let devices = inventory.devices
        var owners: [MACAddress: Int] = [:]
        for index in devices.indices where !devices[index].isHost && devices[index].hasNICs {
            for adapter in devices[index].adapters { owners[adapter.mac] = index }
        }
        guard !owners.isEmpty else { return [] }
        var servers: Set<Int> = []
        var routers: Set<Int> = []
        for device in devices where !device.isHost {
            for port in device.ports {
                guard let owner = owners[port.frames.pair.remote] else { continue }
                if port.frames.receivesRoutedPackets { routers.insert(owner) }
                // An idle switch or a standby router originates packets too, but never RDMA.
                let isEndSystem = devices[owner].hasPortsOfServer && links.all(at: owner).isEmpty
                guard port.frames.traits.contains(.rdma) || isEndSystem else { continue }
                if port.frames.comeFromOneHost { servers.insert(owner) }
            }
        }
        return Set(servers.subtracting(routers).map { devices[$0].agent })
    }
}

extension DeviceState {
    /// Switches have 24 ports or more, or the port names of Cumulus Linux, DENT and SONiC.
    private static let serverPortsMax = 20, switchPortPrefixes = ["swp", "Ethernet"]

    fileprivate var hasPortsOfServer: Bool {
        guard ports.count <= Self.serverPortsMax else { return false }
        return !ports.compactMap(\.name).contains { Self.switchPortPrefixes.contains(where: $0.hasPrefix) }
    }
}
