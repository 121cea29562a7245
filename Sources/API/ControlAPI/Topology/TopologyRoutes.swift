// Routes for the current state of the topology: whether nodes and links are monitored, what ports are connected to, and where
// hosts are. The routes of definitions define the topology itself.

package import ActiveDefinitions
package import APISupport
internal import Bytes
internal import Definitions
package import HTTPRouter
internal import JSON
internal import NetworkModel
internal import NetworkTopology
internal import Queries
internal import QueryDistribution
internal import QueryScope
package import TrafficQueries

package struct TopologyRoutes: Sendable {
    let resolver: AgentResolver
    let traffic: TrafficService
    /// Provides the topology.
    let definitions: DefinitionService
    let indent: Int

    package init(resolver: AgentResolver, traffic: TrafficService, definitions: DefinitionService, indent: Int) {
        self.resolver = resolver
        self.traffic = traffic
        self.definitions = definitions
        self.indent = indent
    }

    package var routes: [Route] {
        [nodes, node, links, link, linkMetrics, ports, port, status, unknown, unmatched, locate, located, paths, diameter, spanningTree]
    }

    static let group = Route.topologyGroup
    static let own = "Weir extension. "

    // MARK: Nodes

    var nodes: Route {
        Route(
            .get, "/topology/nodes/json", needs: .read, group: Self.group, summary: "List all nodes",
            details: Self.own + "An object keyed by name. " + nodeDetails,
            queryParameters: Route.Parameter.paging(searching: "the name or the configured address of a node"),
            answer: .json(schema: #"{"type":"object","additionalProperties":\#(APISchemas.topologyNode)}"#)
        ) { request in
            let page = try request.page()
            let topology = await definitions.current.topology
            let nodes = topology.nodes.filter { page.matches([$0.name, $0.agent?.description]) }
            let found = try await traffic.queries(for: request).gather(AgentQuery(agents: .topology), at: traffic.now)
            let agents = NodeAgents(found, topology)
            return .json(indent: indent) { json in
                json.object { json in
                    for node in page.part(of: nodes) { json.member(node.name) { write(node, agents, topology, &$0) } }
                }
            }.counting(nodes.count)
        }
    }

    var node: Route {
        Route(
            .get, "/topology/node/{node}/json", needs: .read, group: Self.group, summary: "Get a node",
            details: Self.own + nodeDetails,
            pathParameters: [Route.Parameter("node", "Name in the topology.", example: "leaf1")],
            answer: .json(schema: APISchemas.topologyNode), problems: [404: "node not found"]
        ) { request in
            let topology = await definitions.current.topology
            guard let node = topology.node(named: request.parameter("node")) else {
                throw HTTPProblem.notFound("node not found; see /topology/nodes/json")
            }
            let found = try await traffic.queries(for: request).gather(
                AgentQuery(agents: topology.selector(ofNodes: [node.name])), at: traffic.now)
            return .json(indent: indent) { write(node, NodeAgents(found, topology), topology, &$0) }
        }
    }

    private var nodeDetails: String {
        "`agent` is the node's agent, matched by its address in the topology or by host name. `status` is `flows` if it has sent "
            + "flow samples, `noflows` if it has sent only other samples, and `unmonitored` if no agent matches."
    }

    // MARK: Ports

    var ports: Route {
        Route(
            .get, "/topology/ports/{agents}/json", needs: .read, group: Self.group,
            summary: "List the interfaces of agents in the topology",
            details: Self.own + "EDGE lists the edge ports and CORE the link ports. " + portDetails,
            pathParameters: [.agents],
            queryParameters: Route.Parameter.paging(searching: "a port's name, node, agent or link"),
            answer: .json(schema: #"{"type":"array","items":\#(APISchemas.topologyPort)}"#),
            problems: [400: "invalid agents"]
        ) { request in
            let page = try request.page()
            let selector = try await resolver.agents(of: request)
            let topology = await definitions.current.topology
            let (listed, count) = try await traffic.queries(for: request).items(of: PortQuery.self, at: selector, page)
            return .json(indent: indent) { json in
                json.array { json in for port in listed { json.element { write(port, topology, &$0) } } }
            }.counting(count)
        }
    }

    var port: Route {
        Route(
            .get, "/topology/port/{agent}/{ifindex}/json", needs: .read, group: Self.group, summary: "Get an interface and its link",
            details: Self.own + portDetails,
            pathParameters: [
                Route.Parameter("agent", "Agent address, host name or node name.", example: "10.0.0.1"),
                Route.Parameter("ifindex", "The interface's ifIndex.", example: "1"),
            ],
            answer: .json(schema: APISchemas.topologyPort), problems: [404: "interface not found in the topology"]
        ) { request in
            let topology = await definitions.current.topology
            let selector = try await resolver.resolve(AgentSelector(listing: [request.parameter("agent")]), for: request)
            let ports = try await traffic.queries(for: request).gather(PortQuery(agents: selector), at: traffic.now)
            guard let port = ports.first(where: { String($0.ifIndex) == request.parameter("ifindex") }) else {
                throw HTTPProblem.notFound("interface not found in the topology; see /topology/ports/ALL/json")
            }
            return .json(indent: indent) { write(port, topology, &$0) }
        }
    }

    private var portDetails: String {
        "`class` is `core` for link ports and the other interfaces of their LAGs, otherwise `edge`. `port` is the name in the topology, or else the "
            + "name that the agent reports. `link` is the attached link, and `remotenode` and `remoteport` are its other end."
    }

    // MARK: Statistics

    var status: Route {
        Route(
            .get, "/topology/status/json", needs: .read, group: Self.group, summary: "Get the monitoring coverage of the topology",
            details: Self.own + "Counts of links and nodes by `status`, and of agents that match no node.",
            answer: .json(schema: #"{"type":"object","additionalProperties":true}"#)
        ) { request in
            let topology = await definitions.current.topology
            let instant = traffic.now
            let found = try await traffic.queries(for: request).gather(AgentQuery(agents: .all), at: instant)
            let agents = NodeAgents(found, topology)
            let links = try await traffic.reader(for: request).linkCountsByStatus(topology, agents, at: instant)
            let nodes = Dictionary(grouping: topology.nodes) { agents.status($0.name) }.mapValues(\.count)
            return .json(indent: indent) { json in
                json.object { json in
                    json.member("version", topology.version)
                    json.member("links") { $0.counts(links) }
                    json.member("nodes") { $0.counts(nodes) }
                    json.member("unknownAgents", agents.unknown.count)
                }
            }
        }
    }

    var unknown: Route {
        Route(
            .get, "/topology/unknown/json", needs: .read, group: Self.group, summary: "List agents that are not in the topology",
            details: Self.own, queryParameters: Route.Parameter.paging(searching: "the address or name of an agent"),
            answer: .json(schema: #"{"type":"array","items":{"type":"object"}}"#)
        ) { request in
            let page = try request.page()
            let topology = await definitions.current.topology
            let found = try await traffic.queries(for: request).gather(AgentQuery(agents: .all), at: traffic.now)
            let unknown = NodeAgents(found, topology).unknown.filter { page.matches([$0.address.description, $0.hostName]) }
            return .json(indent: indent) { json in
                json.array { json in
                    for agent in page.part(of: unknown) {
                        json.element { json in
                            json.object { json in
                                json.member("agent", agent.address.description)
                                if let name = agent.hostName { json.member("hostName", name) }
                            }
                        }
                    }
                }
            }.counting(unknown.count)
        }
    }
}
