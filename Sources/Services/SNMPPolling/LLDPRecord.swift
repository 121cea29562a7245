// What the polls of one agent have shown about LLDP. A poll that fails, or reads only a part, leaves the rest in place
// for a while.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import SNMP

struct LLDPRecord {
    private struct Entry {
        let remote: RemoteSystem
        /// When the poll that read it began. Unit: nanoseconds since the Unix epoch.
        let seen: Int64
        /// Polls since then.
        var missed = 0
    }

    private var entries: [Entry] = []
    /// Cached, because each poll of the fabric reads them.
    private var evidence: [(ifIndex: UInt32, neighbor: LLDPNeighbor)] = []
    private var systemName: String?, chassisMAC: MACAddress?, ports: [PolledDevice.Port] = []

    /// After this number of polls, a neighbor is no longer evidence: it would outrank newer evidence.
    private static let missedMax = 3

    var neighbors: [RemoteSystem] { entries.map(\.remote) }

    /// - Parameter tables: nil if the poll failed.
    mutating func update(_ tables: LLDPTables?, began: Int64) {
        defer { updateEvidence() }
        for index in entries.indices { entries[index].missed += 1 }
        guard let tables else { return }
        if tables.hasAllPorts || tables.ports.count >= ports.count {
            systemName = tables.systemName
            chassisMAC = tables.chassisMAC
            ports = tables.ports.map {
                PolledDevice.Port(ifIndex: $0.ifIndex, name: $0.name, mac: $0.mac, description: $0.description)
            }
        }
        let read = tables.neighbors.filter { tables.hasAllNeighbors || $0.systemName != nil || $0.chassisMAC != nil }
        let interfaces = Set(read.map(\.ifIndex))
        entries.removeAll {
            tables.hasAllNeighbors || interfaces.contains($0.remote.ifIndex) || $0.missed >= LLDPRecord.missedMax
        }
        entries += read.map { Entry(remote: $0, seen: began) }
    }

    func device(_ agent: IPAddress, names: DeviceNames?) -> PolledDevice {
        var device = PolledDevice(agent: agent)
        device.names = names
        device.systemName = systemName
        device.chassisMAC = chassisMAC
        device.ports = ports
        device.neighbors = evidence
        return device
    }

    private mutating func updateEvidence() {
        evidence = entries.filter { $0.missed < LLDPRecord.missedMax }.map { entry in
            var neighbor = LLDPNeighbor(seen: entry.seen)
            neighbor.systemName = entry.remote.systemName
            neighbor.chassisMAC = entry.remote.chassisMAC
            neighbor.portName = entry.remote.portName
            neighbor.portMAC = entry.remote.portMAC
            neighbor.portDescription = entry.remote.portDescription
            return (entry.remote.ifIndex, neighbor)
        }
    }
}
