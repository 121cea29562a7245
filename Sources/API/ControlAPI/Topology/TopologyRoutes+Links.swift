// Routes for links: their interfaces and status, and metrics at both ends.

internal import ActiveDefinitions
internal import AgentRecords
internal import APISupport
internal import Definitions
internal import HTTPRouter
internal import JSON
internal import NetworkModel
internal import NetworkTopology
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import TrafficQueries

extension TopologyRoutes {
    var links: Route {
        Route(
            .get, "/topology/links/json", needs: .read, group: Self.group, summary: "List all links",
            details: Self.own + "An object keyed by name. " + linkDetails,
            queryParameters: Route.Parameter.paging(searching: "the names of a link and its nodes"),
            answer: .json(schema: #"{"type":"object","additionalProperties":\#(APISchemas.topologyLink)}"#)
        ) { request in
            let page = try request.page()
            let topology = await definitions.current.topology
            let links = topology.links.filter { page.matches([$0.name, $0.end1.node, $0.end2.node]) }
            let listed = page.part(of: links)
            let areFew = listed.count < min(topology.links.count, QueryLimits.agentsMax / 2)
            let agents = areFew ? topology.selector(ofNodes: listed.flatMap { [$0.end1.node, $0.end2.node] }) : .topology
            let ends = try await traffic.reader(for: request).linkEnds(of: agents, topology, at: traffic.now)
            return .json(indent: indent) { json in
                json.object { json in
                    for link in listed { json.member(link.name) { write(link, ends, &$0) } }
                }
            }.counting(links.count)
        }
    }

    var link: Route {
        Route(
            .get, "/topology/link/{link}/json", needs: .read, group: Self.group, summary: "Get a link",
            details: Self.own + linkDetails, pathParameters: [Self.linkName],
            answer: .json(schema: APISchemas.topologyLink), problems: [404: "link not found"]
        ) { request in
            let (link, ends) = try await find(request, at: traffic.now)
            return .json(indent: indent) { write(link, ends, &$0) }
        }
    }

    private static let linkName = Route.Parameter("link", "Name in the topology.", example: "leaf1-spine1")

    private var linkDetails: String {
        "`agent1` and `ifindex1`, `agent2` and `ifindex2` identify the interfaces at the two ends, if known. `status` is `up` if "
            + "both ends are up, `down` if one is not, and `unmonitored` if one reports no status."
    }

    private func find(_ request: RouteRequest, at instant: Instant) async throws -> (Topology.Link, LinkEnds) {
        let topology = await definitions.current.topology
        guard let link = topology.link(named: request.parameter("link")) else {
            throw HTTPProblem.notFound("link not found; see /topology/links/json")
        }
        let selector = topology.selector(ofNodes: [link.end1.node, link.end2.node])
        return (link, try await traffic.reader(for: request).linkEnds(of: selector, topology, at: instant))
    }

    var linkMetrics: Route {
        Route(
            .get, "/topology/link/{link}/{metrics}/json", needs: .read, group: Self.group, summary: "Get metrics at both ends of a link",
            details: Self.own + """
                One object per metric for the first end, then one per metric for the second, in the format of `/metric`. The objects of \
                an unmonitored end have no `agent` and no `metricValue`. If an end is a LAG, flows are summed over its members.
                """,
            pathParameters: [Self.linkName, .metrics],
            queryParameters: [Route.Parameter("node", "List the end at this node first.", example: "leaf1")],
            answer: .json(schema: APISchemas.metricArray),
            problems: [400: "invalid metrics, or the link is not connected to the node", 404: "link not found"]
        ) { request in
            let terms = try understanding { try MetricTerm.list(request.parameter("metrics"), in: traffic.catalogue) }
            let instant = traffic.now
            let (link, ports) = try await find(request, at: instant)
            var ends = [link.end1, link.end2]
            if let node = request.values("node").last {
                guard ends.contains(where: { $0.node == node }) else {
                    throw HTTPProblem.invalidParameter("node", "the link is not connected to node '\(node)'")
                }
                if ends[0].node != node { ends.reverse() }
            }
            var answers: [MetricAnswer] = []
            for end in ends {
                let port = ports.port(at: end)
                answers += try await traffic.reader(for: request).metrics(
                    terms, at: port, restOfLAG: port.map { ports.restOfLAG(at: $0, link) } ?? [], instant)
            }
            return .json(indent: indent) { json in
                json.array { json in
                    for answer in answers { json.element { $0.metric(answer, at: instant) } }
                }
            }
        }
    }

}
