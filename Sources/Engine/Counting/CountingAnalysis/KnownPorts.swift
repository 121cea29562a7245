// What the graph knows about the ports among which packets are counted.

package import AgentRecords
package import Bytes
package import PacketCounting
package import Wire

package struct KnownPorts: Sendable {
    /// By agent and ifIndex: the switch at the other end of the port's link.
    package var neighbors: [IPAddress: [UInt32: IPAddress]] = [:]
    /// All ports of the switches whose counters show none that forwards traffic without sampling it.
    package var monitoredPorts = PortsByAgent()
    /// By agent and ifIndex: a number that a LAG without a link shares with its members and its other MLAG half.
    package var unlinkedLAGs: [IPAddress: [UInt32: UInt32]] = [:]
    package var statedKinds: [IPAddress: [UInt32: PortKind]] = [:]
    /// Whether a query has selected them from a larger network.
    package var isSubset = false

    package init() {}
}

extension KnownPorts: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(neighbors.values.reduce(0) { $0 + $1.count }))
        for agent in neighbors.keys.ordered() {
            for (ifIndex, neighbor) in neighbors[agent, default: [:]].ordered(by: { $0.key < $1.key }) {
                writer.write(SwitchPort(agent, ifIndex))
                writer.write(neighbor)
            }
        }
        writer.write(statedKinds.mapValues { $0.mapValues(\.rawValue) })
        writer.write(isSubset)
        writer.write(monitoredPorts)
        writer.write(unlinkedLAGs)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(minimumBytes: 5)) {
            let port: SwitchPort = try reader.value()
            neighbors[port.agent, default: [:]][port.ifIndex] = try IPAddress(from: &reader)
        }
        let kinds: [IPAddress: [UInt32: String]] = try reader.value()
        statedKinds = kinds.mapValues { $0.compactMapValues(PortKind.init(rawValue:)) }
        isSubset = try reader.value()
        monitoredPorts = try reader.value()
        unlinkedLAGs = try reader.value()
    }
}
