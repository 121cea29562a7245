// The route for the ports of all devices, with what each leads to.

internal import AgentRecords
internal import APISupport
internal import FabricHealth
internal import HTTPRouter
internal import Monitors

extension FabricRoutes {
    var ports: Route {
        Route(
            .get, "/fabric/ports/json", needs: .read, group: FabricRoutes.group,
            summary: "List the ports and their kinds",
            details:
                "Weir extension. Each port has a `kind`: `fabric`, `host`, `external`, `virtual`, `lag`, `unused` or "
                + "`unknown`. It is `stated` if it comes from the topology.",
            queryParameters: [
                Route.Parameter(
                    "agent", "Only ports of this agent address; may be repeated.", example: "10.0.1.1",
                    isRepeatable: true, allowsEmpty: false),
                Route.Parameter("kind", "Only ports of this kind.", example: "unknown", allowsEmpty: false),
                Route.Parameter(
                    "cachedCounters", "Only ports whose agent repeats its counters. Their utilization is corrected.",
                    example: "true"),
                Route.Parameter(
                    "maxPorts", "Maximum number of ports (default 1000); `count` includes the others.", example: "10"),
            ]
                + Route.Parameter.paging(
                    searching: "the name of a port, or the name or address of its device", limit: nil) + [.label],
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let agents = try request.agentAddresses()
            let kind: PortKind? = try request.text("kind").map { try choice($0, for: "kind") }
            let limit = try request.count("maxPorts", default: 1_000, max: 100_000)
            let areCached = try request.isSet("cachedCounters")
            let survey = await monitor.current(reportingTo: request.completeness).survey
            return response(
                survey.portsJSON(
                    agents: agents, kind: kind, areCached: areCached, try await labels.page(of: request, size: limit)))
        }
    }
}
