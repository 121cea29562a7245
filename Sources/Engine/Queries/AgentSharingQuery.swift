// The query for agent addresses that several devices share (`/agents`).

package import Bytes
package import QueryScope
package import ShardEngine
package import Wire

/// An agent address that several devices use.
package struct AgentSharing: Sendable {
    package let agent: IPAddress
    /// Source addresses of the devices' datagrams.
    package let devices: [IPAddress]
    /// Counter samples that were ignored, because another device has a port with the same number.
    package let countersLeftOut: UInt64
}

package struct AgentSharingQuery: GatheredQuery {
    package let agents: AgentSelector

    package init(agents: AgentSelector) { self.agents = agents }

    package static let number: UInt8 = 11

    package func answer(of shards: [Shard], at instant: Instant) -> [AgentSharing] {
        shards.views(of: agents, at: instant).compactMap { view in
            let devices = view.agent.sharedBy
            guard !devices.isEmpty else { return nil }
            return AgentSharing(
                agent: view.agent.address, devices: devices, countersLeftOut: view.agent.countersOfOthers)
        }
    }

    /// Sorted by address.
    package func sorted(_ answer: [AgentSharing]) -> [AgentSharing] { answer.ordered { $0.agent < $1.agent } }
}

extension AgentSharingQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(agents) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(agents: try reader.value()) }
}

extension AgentSharing: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(devices)
        writer.write(unsigned: countersLeftOut)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agent: try reader.value(), devices: try reader.value(), countersLeftOut: try reader.unsigned())
    }
}
