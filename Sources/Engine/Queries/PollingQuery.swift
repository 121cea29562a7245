// The query for the counter samples of data sources (`/datasource`).

package import Bytes
package import QueryScope
package import SFlow
package import ShardEngine
package import Wire

/// How the counters of one data source come.
package struct PollingSummary: Sendable {
    package let agent: IPAddress
    package let source: DataSource
    package let interfaceName: String?
    package let samples: UInt64
    /// Time between the last two; nil before there were two. Unit: nanoseconds.
    package let interval: Int64?
}

package struct PollingQuery: GatheredQuery {
    package let agents: AgentSelector

    package init(agents: AgentSelector) { self.agents = agents }

    package static let number: UInt8 = 14

    package func answer(of shards: [Shard], at instant: Instant) -> [PollingSummary] {
        shards.views(of: agents, at: instant).flatMap { view in
            view.agent.instances.filter { $0.key.kind == .counter && agents.selects(view, source: $0.source) }.map {
                instance in
                PollingSummary(
                    agent: view.agent.address, source: instance.key.dataSource,
                    interfaceName: view.displayName(ofSource: instance.source),
                    samples: instance.samples, interval: view.pollingInterval(ofSource: instance.source))
            }
        }
    }

    /// Sorted by agent and data source.
    package func sorted(_ answer: [PollingSummary]) -> [PollingSummary] {
        answer.ordered { ($0.agent, $0.source) < ($1.agent, $1.source) }
    }
}

extension PollingQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(agents) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(agents: try reader.value()) }
}

extension PollingSummary: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(source)
        writer.write(interfaceName)
        writer.write(unsigned: samples)
        writer.write(interval)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), source: try reader.value(), interfaceName: try reader.value(),
            samples: try reader.unsigned(),
            interval: try reader.value())
    }
}
