// The route for port roles, and the coverage of topologies: the ports that receive transit traffic should have a link.

internal import Bytes
internal import FabricHealth
internal import HTTPRouter
internal import History
internal import JSON
internal import Monitors
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import SFlow

struct TopologyCoverage {
    private let transit: [RoleSurvey.Point], linked: [RoleSurvey.Point]
    private let unknownCount: Int

    private init(_ roles: RoleSurvey, _ survey: FabricSurvey, hasLink: (RoleSurvey.Point) -> Bool) {
        // The cables of servers are not links.
        let ports = roles.points.filter { $0.id.isIngress && $0.id.source.isInterface && !survey.isServer($0.id.agent) }
        let isLinked = ports.map(hasLink)
        transit = ports.indices.filter { ports[$0].hasTransit || isLinked[$0] }.map { ports[$0] }
        linked = ports.indices.filter { isLinked[$0] }.map { ports[$0] }
        unknownCount = ports.indices.count { ports[$0].role == .unknown && !ports[$0].hasTransit && !isLinked[$0] }
    }

    init(configured roles: RoleSurvey, _ survey: FabricSurvey) { self.init(roles, survey, hasLink: \.hasLink) }

    init(discovered roles: RoleSurvey, _ survey: FabricSurvey) {
        self.init(roles, survey) { survey.hasDiscoveredLink($0.id.agent, $0.id.source.index) }
    }

    var json: JSONValue {
        let packets = transit.reduce(0) { $0 + $1.packets }
        return .members([
            "transitPorts": .count(transit.count), "linkedPorts": .count(linked.count),
            "unknownPorts": .count(unknownCount),
            "linkedShare": packets > 0
                ? .number((1000 * linked.reduce(0) { $0 + $1.packets } / packets).rounded(.down) / 1000) : .null,
        ])
    }

    var warning: String? {
        guard linked.count < transit.count else { return nil }
        return
            "the topology is partial: \(transit.count - linked.count) of \(transit.count) ports with transit traffic "
            + "have no link, so EDGE and aggMode=edge count packets twice; use aggMode=dedup"
    }
}

extension FabricRoutes {
    /// nil if the history is not available: topologies do not depend on it.
    var currentRoles: RoleSurvey? {
        get async { try? await context.counting?.roles() }
    }

    var roles: Route {
        Route(
            .get, "/fabric/roles/json", needs: .read, group: FabricRoutes.group, summary: "List the port roles",
            details:
                "Weir extension. The `role` of each port and direction with samples in the last minutes, as "
                + "`aggMode=dedup` uses it: `edge`, `transit` or `unknown`. `coverage` shows how many ports with "
                + "transit traffic have a link in the configured and in the discovered topology.",
            queryParameters: [Route.Parameter("role", "Only ports with this role.", example: "unknown")]
                + Route.Parameter.paging(searching: "the name or address of a device"),
            answer: FabricRoutes.object, problems: HistoryRoutes.problems
        ) { request in
            let wanted: PortRole? = try request.text("role").map { try choice($0, for: "role") }
            let survey = await monitor.current().survey
            let roles = try await readingHistory { try await context.countingMonitor().roles() }
            if let gap = roles.gap {
                Completeness.current?.note(answered: gap.neededCount - gap.shardCount, of: gap.neededCount, warming: 0)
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
