// Checks the port names of a topology against the interfaces that its agents report.

internal import ActiveDefinitions
internal import Bytes
internal import Definitions
internal import HTTPRouter
internal import JSON
internal import NetworkModel
internal import NetworkTopology
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import RestAPI

struct NodeInterfaces: Sendable {
    /// An end of a link that is no interface of its node's agent.
    struct UnmatchedPort {
        let place: NodePorts.Place
        let agent: AgentInterfaces
    }

    /// Nodes without an agent, or whose agent has not reported any interface, are missing.
    private var agents: [String: (summary: AgentSummary, interfaces: AgentInterfaces)] = [:]

    init() {}

    init(_ topology: Topology, _ queries: QueryCoordinator) async throws {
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

    func interfaces(of node: String) -> [NamedInterface] { agents[node]?.interfaces.reported ?? [] }

    /// In the order of the nodes.
    func unmatchedPorts(of topology: Topology) -> [UnmatchedPort] {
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
    var examples: [String] { Array(agent.reported.lazy.compactMap(\.name).prefix(3)) }
}

extension TopologyQuestions {
    var unmatched: Route {
        Route(
            .get, "/topology/unmatched/json", needs: .read, group: Self.group,
            summary: "List port names that match no interface",
            details: Self.own + """
                The ends of links whose `port` is not a name of any interface of their node's `agent`. `examples` are \
                names that the \
                agent reports. `pending` is true while it may not have reported all interfaces yet.
                """,
            queryParameters: Route.Parameter.paging(searching: "the names of a port and its node"),
            answer: .json(schema: #"{"type":"array","items":{"type":"object"}}"#)
        ) { request in
            let page = try request.page()
            let topology = await definitions.current.topology
            let ports = try await NodeInterfaces(topology, context.queries).unmatchedPorts(of: topology)
                .filter { page.matches([$0.place.node, $0.place.port]) }
            return .json(indent: context.indent) { json in
                json.array { json in
                    for port in page.part(of: ports) {
                        json.element { json in
                            json.object { json in
                                json.member("node", port.place.node)
                                json.member("port", port.place.port)
                                json.member("link", port.place.link ?? "")
                                json.member("agent", port.agent.agent.description)
                                json.member("examples") { $0.value(.array(port.examples.map { .string($0) })) }
                                json.member("pending", !port.agent.isComplete)
                            }
                        }
                    }
                }
            }.counting(ports.count)
        }
    }
}
