// Which agents there are, and which of their interfaces lack a name: what decides when an agent is polled by SNMP.

package import AgentRecords
package import Bytes
package import QueryScope
package import ShardEngine
package import Wire

package struct NamingSummary: Sendable {
    package let agent: IPAddress
    /// Either changes when the agent restarts.
    package let restarts: UInt64, firstArrival: Int64
    /// Interfaces that have sent samples; those of them that SNMP has not named; those that sFlow has not named either.
    package let interfaceCount: Int, unpolledCount: Int, unnamedCount: Int
    /// The lowest few of the unnamed ones.
    package let unnamed: [UInt32]
    /// Only if the query includes them.
    package let names: DeviceNames?
}

package struct NamingQuery: GatheredQuery {
    private let agents: AgentSelector
    private let includesNames: Bool

    package init(agents: AgentSelector, includesNames: Bool = false) {
        (self.agents, self.includesNames) = (agents, includesNames)
    }

    package static let number: UInt8 = 61

    package func answer(of shards: [Shard], at instant: Instant) -> [NamingSummary] {
        shards.views(of: agents, at: instant).map { view in
            let polled = view.polledNames
            var interfaceCount = 0
            var unpolledCount = 0
            var unnamed: [UInt32] = []
            for source in view.agent.sortedSources {
                guard let ifIndex = view.ifIndex(ofSource: source) else { continue }
                interfaceCount += 1
                guard polled?.names[ifIndex] == nil else { continue }
                unpolledCount += 1
                if view.interfaceName(ofSource: source) == nil { unnamed.append(ifIndex) }
            }
            return NamingSummary(
                agent: view.agent.address, restarts: view.agent.statistics.restarts,
                firstArrival: view.agent.firstArrival,
                interfaceCount: interfaceCount, unpolledCount: unpolledCount, unnamedCount: unnamed.count,
                unnamed: Array(unnamed.prefix(5)),
                names: includesNames ? polled : nil)
        }
    }

    package func sorted(_ answer: [NamingSummary]) -> [NamingSummary] { answer.ordered { $0.agent < $1.agent } }
}

extension NamingQuery: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(includesNames)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agents: try reader.value(), includesNames: try reader.value())
    }
}

extension NamingSummary: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(restarts)
        writer.write(firstArrival)
        for count in [interfaceCount, unpolledCount, unnamedCount] { writer.write(count) }
        writer.write(unnamed)
        writer.write(names)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), restarts: try reader.value(), firstArrival: try reader.value(),
            interfaceCount: try reader.value(),
            unpolledCount: try reader.value(), unnamedCount: try reader.value(), unnamed: try reader.value(),
            names: try reader.value())
    }
}
