// The route for port roles.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import CountingAnalysis
internal import CountingScans
internal import FabricHealth
internal import History
internal import HTTPRouter
internal import JSON
internal import Monitors
internal import NetworkModel
internal import QueryScope
internal import SFlow
internal import TrafficQueries

extension DiscoveryRoutes {
    /// nil if the history is not available: topologies do not depend on it.
    func currentRoles(for request: RouteRequest) async -> RoleSurvey? {
        try? await traffic.reader(for: request).roles()
    }

    var roles: Route {
        Route(
            .get, "/fabric/roles/json", needs: .read, group: FabricRoutes.group, summary: "List the port roles",
            details:
                "Weir extension. The `role` of each port and direction with samples in the last minutes, as "
                + "`aggMode=dedup` uses it: `edge`, `transit` or `unknown`, and its `reason`. "
                + "`coverage` shows how many ports with "
                + "transit traffic have a link in the configured and in the discovered topology.",
            queryParameters: [
                Route.Parameter("role", "Only ports with this role.", example: "unknown", allowsEmpty: false)
            ]
                + Route.Parameter.paging(searching: "the name or address of a device"),
            answer: .object, problems: Route.historyProblems
        ) { request in
            let wanted: PortRole? = try request.text("role").map { try choice($0, for: "role") }
            let survey = await monitor.current(reportingTo: request.completeness).survey
            let roles = try await readingHistory { try await traffic.reader(for: request).roles() }
            if let gap = roles.gap {
                request.completeness.note(answered: gap.neededCount - gap.shardCount, of: gap.neededCount, warming: 0)
            }
            let page = try request.page()
            let matching = roles.points.filter { point in
                guard point.role == wanted ?? point.role else { return false }
                return page.matches([
                    "\(point.id.agent)", survey.inventory.location(agent: point.id.agent, ifIndex: nil).node,
                ])
            }
            let ports = page.part(of: matching.ordered { $0.id < $1.id }).map { point -> JSONValue in
                let source = point.id.source
                let location = survey.inventory.location(
                    agent: point.id.agent, ifIndex: source.isInterface ? source.index : nil)
                return .members([
                    "agent": .string(point.id.agent.description), "dataSource": .string(source.description),
                    "node": .string(location.node),
                    "port": location.port.map(JSONValue.string),
                    "direction": .string(point.id.isIngress ? "ingress" : "egress"),
                    "role": .string(point.role.rawValue), "packets": .number(point.packets),
                    "reason": .string(point.reason(in: survey.graph)),
                ])
            }
            let coverage = JSONValue.members([
                "configured": TopologyCoverage(configured: roles, survey).json,
                "discovered": TopologyCoverage(discovered: roles, survey).json,
            ])
            return response(.members(["coverage": coverage, "ports": .array(ports)])).counting(matching.count)
        }
    }
}
