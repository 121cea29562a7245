// The route for port names that match no interface.

internal import ActiveDefinitions
internal import APISupport
internal import Bytes
internal import Definitions
internal import HTTPRouter
internal import JSON
internal import NetworkModel
internal import NetworkTopology
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import TrafficQueries

extension TopologyRoutes {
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
            let ports = try await NodeInterfaces(topology, traffic.queries(for: request)).unmatchedPorts(of: topology)
                .filter { page.matches([$0.place.node, $0.place.port]) }
            return .json(indent: indent) { json in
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
