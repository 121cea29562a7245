// Joins the topology's names with the agents and interfaces found for them.

internal import AgentRecords
internal import Bytes
package import NetworkTopology
package import Queries
package import QueryScope
internal import ShardEngine

/// The interfaces at the ends of links.
package struct LinkEnds {
    private var ports: [Topology.LinkEnd: PortSummary] = [:]
    /// The interfaces that have a link, their own or their LAG's, by its name.
    private var portsOfLink: [String: [PortSummary]] = [:]

    /// - Parameter ports: sorted. Of a port's interfaces, the first of the node's preferred agent counts.
    init(_ ports: [PortSummary], _ agents: NodeAgents) {
        for port in ports {
            guard let link = port.link, let rank = agents.rank(of: port.agent, at: port.node) else { continue }
            portsOfLink[link, default: []].append(port)
            guard let end = port.port.map({ Topology.LinkEnd(node: port.node, port: $0) }) else { continue }
            if self.ports[end].flatMap({ agents.rank(of: $0.agent, at: $0.node) }) ?? .max > rank {
                self.ports[end] = port
            }
        }
    }

    package func port(at end: Topology.LinkEnd) -> PortSummary? { ports[end] }

    /// The interfaces in the same LAG as an end of a link that are not ends of links themselves.
    package func restOfLAG(at port: PortSummary, _ link: Topology.Link) -> [PortSummary] {
        let ends = [link.end1, link.end2].compactMap(self.port(at:))
        return (portsOfLink[link.name] ?? []).filter {
            $0.agent == port.agent && $0.node == port.node && !ends.contains($0)
        }
    }

    package func status(_ link: Topology.Link) -> String {
        LinkEnds.status(isUp1: port(at: link.end1)?.isUp, isUp2: port(at: link.end2)?.isUp)
    }

    static func status(isUp1: Bool?, isUp2: Bool?) -> String {
        guard let isUp1, let isUp2 else { return "unmonitored" }
        return isUp1 && isUp2 ? "up" : "down"
    }
}

/// The agents of the topology's nodes.
package struct NodeAgents {
    /// The agents of each node that have not been replaced, the preferred one first.
    private var agents: [String: [AgentSummary]] = [:]
    private var ranks: [String: [IPAddress: Int]] = [:]
    /// Agents that belong to no node.
    package private(set) var unknown: [AgentSummary] = []

    /// Of a node's agents, the one with the node's address is preferred, then the one that reported last.
    package init(_ found: [AgentSummary], _ topology: Topology) {
        var candidates: [String: [AgentSummary]] = [:]
        for agent in found {
            let names = topology.nodeNames(of: agent.address, hostName: agent.hostName)
            if names.isEmpty { unknown.append(agent) }
            for name in names { candidates[name, default: []].append(agent) }
        }
        for (name, all) in candidates {
            let address = topology.node(named: name)?.agent
            let live = all.withoutReplaced.ordered {
                $1.address != address && ($0.address == address || AgentSummary.reportedEarlier($1, $0))
            }
            agents[name] = live
            ranks[name] = Dictionary(live.enumerated().map { ($1.address, $0) }, uniquingKeysWith: min)
        }
    }

    package func agent(_ node: String) -> AgentSummary? { agents[node]?.first }

    /// 0 for the node's preferred agent; nil for one that has been replaced.
    func rank(of agent: IPAddress, at node: String) -> Int? { ranks[node]?[agent] }

    package func status(_ node: String) -> String {
        agent(node).map { $0.flow.samples > 0 ? "flows" : "noflows" } ?? "unmonitored"
    }
}

extension Topology {
    /// Selects all agents that may belong to these nodes.
    package func selector(ofNodes names: [String]) -> AgentSelector {
        .listed(addresses: Set(names.compactMap { node(named: $0)?.agent }), names: Set(names))
    }
}
