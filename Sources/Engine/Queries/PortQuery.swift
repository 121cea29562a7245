// The query that matches the agents' interfaces with the ports of the topology. The coordinator combines the two ends
// of a link: they belong to different agents, which may be on different shards.

package import AgentRecords
package import Bytes
internal import MetricCatalogue
internal import NetworkTopology
package import QueryScope
internal import SFlow
package import ShardEngine

/// An interface of an agent in the topology.
package struct PortSummary: Hashable, Sendable {
    package let agent: IPAddress
    package let ifIndex: UInt32
    package let interfaceName: String?
    package let node: String
    /// The port's name in the topology, or else the one that the agent reports; nil without either.
    package let port: String?
    /// The link that ends at the port or at its LAG.
    package let link: String?
    package let portClass: PortClass
    /// Whether the interface is up, administratively and operationally; nil when the agent does not report it.
    package let isUp: Bool?
}

/// Interfaces with counters or samples, of agents in the topology.
package struct PortQuery: GatheredQuery {
    package let agents: AgentSelector

    package init(agents: AgentSelector) { self.agents = agents }

    package static let number: UInt8 = 9

    package func answer(of shards: [Shard], at instant: Instant) -> [PortSummary] {
        shards.views(of: agents, at: instant).flatMap { view -> [PortSummary] in
            guard let node = view.nodeName else { return [] }
            let sampled = Set(view.agent.instances.filter { $0.key.kind == .flow }.map(\.source))
            let ports: [(summary: PortSummary, source: Int)] = view.agent.sortedSources.compactMap { source in
                guard let ifIndex = view.ifIndex(ofSource: source), let portClass = view.portClass(source),
                    agents.selects(view, source: source),
                    sampled.contains(source) || view.reading(of: .ifIndex, source: source) != nil
                        || view.hasFlows(source: source)
                else { return nil }
                let port = view.port(source)
                let summary = PortSummary(
                    agent: view.agent.address, ifIndex: ifIndex, interfaceName: view.interfaceName(ofSource: source),
                    node: port.node ?? node, port: port.name, link: view.link(source), portClass: portClass,
                    isUp: view.isUp(source))
                return (summary, source)
            }
            return view.withoutRenumbered(ports)
        }
    }

    /// Sorted by agent and ifIndex.
    package func sorted(_ answer: [PortSummary]) -> [PortSummary] {
        answer.ordered { ($0.agent, $0.ifIndex) < ($1.agent, $1.ifIndex) }
    }
}

extension AgentView {
    /// Allowance for the jitter of polls. Unit: nanoseconds.
    private static let pollJitter: Int64 = 1_000_000_000

    /// Leaves out ends of links that have missed a poll while another interface reports as the same port: their ifIndex
    /// has changed.
    fileprivate func withoutRenumbered(_ ports: [(summary: PortSummary, source: Int)]) -> [PortSummary] {
        let ends = ports.map { port, _ in
            port.link == nil ? nil : port.port.map { Topology.LinkEnd(node: port.node, port: $0) }
        }
        let arrivals = ports.map { reading(of: .ifIndex, source: $0.source)?.arrival ?? 0 }
        let latest = Dictionary(zip(ends, arrivals), uniquingKeysWith: max)
        return ports.indices.filter { index in
            guard ends[index] != nil, let last = latest[ends[index]], last > arrivals[index] else { return true }
            return last - arrivals[index] - AgentView.pollJitter <= pollingInterval(ofSource: ports[index].source) ?? 0
        }.map { ports[$0].summary }
    }

    fileprivate func isUp(_ source: Int) -> Bool? {
        guard case .text(let ordered)? = reading(of: .adminStatus, source: source)?.value,
            case .text(let actual)? = reading(of: .operStatus, source: source)?.value
        else { return nil }
        return ordered == "up" && actual == "up"
    }
}

extension MetricName {
    fileprivate static let ifIndex = MetricName("ifindex")
    fileprivate static let adminStatus = MetricName("ifadminstatus")
    fileprivate static let operStatus = MetricName("ifoperstatus")
}
