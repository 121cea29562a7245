// An LLDP neighbor's port is found by whatever that neighbor advertises for it.

import AgentRecords
import Bytes
import Testing

@testable import FabricHealth
@testable import NetworkModel

@Suite struct LLDPDirectoryTests {
    private let inventory: Inventory

    init() {
        var network = Network()
        network.switches("b")
        inventory = network.report().survey.inventory
    }

    private func port(
        id: String? = nil, mac: UInt64? = nil, description: String? = nil, system: String? = "b",
        polled: PolledDevice? = nil
    ) -> UInt32? {
        var neighbor = LLDPNeighbor(seen: 0)
        var directory = LLDPDirectory(inventory, polled: polled.map { [$0] } ?? [])
        neighbor.systemName = system
        neighbor.chassisMAC = MACAddress(0xC0)
        neighbor.portName = id
        neighbor.portMAC = mac.map { MACAddress($0) }
        neighbor.portDescription = description
        return directory.endpoint(of: neighbor)?.ifIndex
    }

    @Test func withoutSNMP() {
        #expect(port(id: "swp2", description: "swp3") == 2 && port(mac: 9, description: "swp3") == 3)
        #expect(port(id: "2", description: "to a") == 2 && port(id: "513", description: "swp3") == 3)
        #expect(port(id: "2", description: "swp3") == nil && port(id: "513") == nil && port(id: "etp1") == nil)
    }

    @Test func withTheNeighborsOwnTables() {
        var polled = PolledDevice(agent: inventory.devices[0].agent)
        polled.names = DeviceNames(
            systemName: "other", names: [1: "etp1"], aliases: [5: "uplink"], otherNames: [1: ["Port 1"]])
        polled.ports = [
            .init(ifIndex: 2, name: "3", mac: nil, description: "swp3"),
            .init(ifIndex: 3, name: nil, mac: MACAddress(7), description: "x"),
            .init(ifIndex: 4, name: nil, mac: MACAddress(8), description: "y"),
            .init(ifIndex: 6, name: nil, mac: MACAddress(8), description: "z"),
        ]
        #expect(["etp1", "Port 1", "uplink"].map { port(id: $0, polled: polled) } == [1, 1, 5])
        #expect(port(id: "3", description: "swp3", polled: polled) == 2 && port(mac: 7, polled: polled) == 3)
        #expect(port(mac: 8, polled: polled) == nil && port(mac: 8, description: "z", polled: polled) == 6)
        #expect(
            port(id: "swp1", system: "other", polled: polled) == 1
                && port(id: "swp1", system: nil, polled: polled) == nil)
        polled.chassisMAC = MACAddress(0xC0)
        #expect(port(id: "swp1", system: nil, polled: polled) == 1)
    }
}
