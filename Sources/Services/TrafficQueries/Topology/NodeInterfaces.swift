// Checks the port names of a topology against the interfaces that its agents report.

internal import Bytes
package import NetworkTopology
package import Queries
package import QueryDistribution
internal import QueryScope

package struct NodeInterfaces: Sendable {
    /// An end of a link that is no interface of its node's agent.
    package struct UnmatchedPort {
        package let place: NodePorts.Place
        package let agent: AgentInterfaces
    }

    /// Nodes without an agent, or whose agent has not reported any interface, are missing.
    private var agents: [String: (summary: AgentSummary, interfaces: AgentInterfaces)] = [:]

    package init() {}

    package init(_ topology: Topology, _ queries: QueryCoordinator) async throws {
        guard !topology.nodes.isEmpty else { return }
        let instant = queries.now
        let found = NodeAgents(try await queries.gather(AgentQuery(agents: .all), at: instant), topology)
        let addresses = Set(topology.nodes.compactMap { found.agent($0.name)?.address })
        guard !addresses.isEmpty else { return }
        let all = try await queries.gather(
            InterfaceQuery(agents: .listed(addresses: addresses, names: [])), at: instant)
        let byAddress = Dictionary(all.filter { !$0.reported.isEmpty }.map { ($0.agent, $0) }) { first, _ in first }
        for node in topology.nodes {
            if let agent = found.agent(node.name), let interfaces = byAddress[agent.address] {
                agents[node.name] = (agent, interfaces)
            }
        }
    }

    package func interfaces(of node: String) -> [NamedInterface] { agents[node]?.interfaces.reported ?? [] }

    /// In the order of the nodes.
    package func unmatchedPorts(of topology: Topology) -> [UnmatchedPort] {
        topology.nodes.flatMap { node -> [UnmatchedPort] in
            guard let (summary, agent) = agents[node.name],
                let ports = topology.ports(of: summary.address, hostName: summary.hostName)
            else { return [] }
            var reported = ports
            var listed = ports
            let missing = Set(listed.match(agent.reported + agent.unreported))
            return reported.match(agent.reported).filter {
                $0.node == node.name && $0.link != nil && missing.contains($0)
            }
            .map { UnmatchedPort(place: $0, agent: agent) }
        }
    }
}

extension NodeInterfaces.UnmatchedPort {
    /// A few of the names that the agent does report.
    package var examples: [String] { Array(agent.reported.lazy.compactMap(\.name).prefix(3)) }
}
