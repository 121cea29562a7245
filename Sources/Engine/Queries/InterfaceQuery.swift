// The interfaces of agents with all their names, against which the port names of a topology are checked.

internal import AgentRecords
package import Bytes
package import NetworkTopology
package import QueryScope
package import ShardEngine
package import Wire

package struct AgentInterfaces: Sendable {
    package let agent: IPAddress
    /// Those that sFlow reports, and those that only SNMP lists: some agents omit ports that are down.
    package let reported: [NamedInterface], unreported: [NamedInterface]
    /// False while more may appear: until SNMP has listed them, or a polling interval has passed.
    package let isComplete: Bool
}

package struct InterfaceQuery: GatheredQuery {
    private let agents: AgentSelector

    package init(agents: AgentSelector) { self.agents = agents }

    package static let number: UInt8 = 62

    package func answer(of shards: [Shard], at instant: Instant) -> [AgentInterfaces] {
        shards.views(of: agents, at: instant).map { view in
            let reported = view.namedInterfaces
            let known = Set(reported.map(\.ifIndex))
            let polled = view.polledNames
            let others = (polled?.names ?? [:]).keys.filter { !known.contains($0) }.ordered()
            return AgentInterfaces(
                agent: view.agent.address, reported: reported,
                unreported: others.map { NamedInterface($0, name: nil, polled: polled) },
                isComplete: polled?.names.isEmpty == false || view.deviceState(allPorts: false).pollingInterval > 0)
        }
    }

    package func sorted(_ answer: [AgentInterfaces]) -> [AgentInterfaces] { answer.ordered { $0.agent < $1.agent } }
}

extension InterfaceQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(agents) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(agents: try reader.value()) }
}

extension AgentInterfaces: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(reported)
        writer.write(unreported)
        writer.write(isComplete)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), reported: try reader.value(), unreported: try reader.value(),
            isComplete: try reader.value())
    }
}

extension NamedInterface: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(ifIndex)
        writer.write(name)
        writer.write(otherNames)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(ifIndex: try reader.value(), name: try reader.value(), otherNames: try reader.value())
    }
}
