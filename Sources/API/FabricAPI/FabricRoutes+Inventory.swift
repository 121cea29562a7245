// Routes for the stored inventory: the switches and links that Weir expects to be up, until they are retired.

internal import APISupport
internal import Bytes
internal import FabricHealth
internal import HTTPRouter
internal import JSON
internal import Monitors
internal import Transport

extension FabricRoutes {
    var inventory: [Route] {
        [
            Route(
                .get, "/inventory/json", needs: .read, group: FabricRoutes.group,
                summary: "List the known switches and links",
                details: "Weir extension. They remain until they are retired, or have not been seen for 30 days. "
                    + "A page has some switches, the links that begin at them, and the `count` of switches on all pages.",
                queryParameters: Route.Parameter.paging(searching: "the name or address of a switch") + [.label],
                answer: .object, problems: [400: "invalid parameter"]
            ) { request in
                response(
                    await monitor.current(reportingTo: request.completeness).inventoryJSON(
                        try await labels.page(of: request)))
            },
            silentAgents,
            retire(
                "switch", Route.Parameter("agent", "Address of the switch's agent.", example: "10.0.0.9"),
                details:
                    "Forgets it and its links, and resolves their incidents. It is added again when it sends sFlow."
            ) { text in
                guard let agent = IPAddress(text) else { return false }
                return try await monitor.retire(switch: agent.unmapped)
            },
            retire(
                "link", Route.Parameter("name", "Name of the link.", example: "spine1:swp9-leaf9:swp49"),
                details: "Forgets it and resolves its incidents. Its ports are checked again when they come up."
            ) { try await monitor.retire(link: $0) },
        ]
    }

    private var silentAgents: Route {
        Route(
            .get, "/inventory/silent/json", needs: .read, group: FabricRoutes.group,
            summary: "List the agents that have stopped reporting",
            details: "Weir extension. `agents` has the addresses of the switches and servers that have missed two "
                + "counter polls, also if the cause may be an outage of the collector.",
            answer: .object
        ) { request in
            let report = await monitor.current(reportingTo: request.completeness)
            let agents = report.liveness.unheardAgents(at: report.time)
            return response(.members(["agents": .array(agents.map { .string($0.description) })]))
        }
    }

    private func retire(
        _ what: String, _ parameter: Route.Parameter, details: String,
        _ change: @escaping @Sendable (String) async throws -> Bool
    )
        -> Route
    {
        Route(
            .delete, "/inventory/\(what)/{\(parameter.name)}/json", needs: .write, group: FabricRoutes.group,
            summary: "Retire a \(what)",
            details: "Weir extension. \(details)", pathParameters: [parameter], answer: .nothing,
            problems: [404: "\(what) not found", 503: "the store is not available"]
        ) { request in
            let isKnown: Bool
            do {
                isKnown = try await change(request.parameter(parameter.name))
            } catch {
                throw HTTPProblem(503, "failed to store the change: \(error)")
            }
            guard isKnown else { throw HTTPProblem.notFound("\(what) not found; see /inventory/json") }
            return HTTPResponse(status: 204)
        }
    }
}
