// Routes for fabric health: discovered links, and the problems that the checks have found.

package import ActiveDefinitions
internal import AgentRecords
internal import AlertService
internal import Bytes
internal import Definitions
internal import FabricHealth
internal import Facts
package import HTTPRouter
internal import JSON
package import Monitors
internal import NetworkModel
internal import NetworkTopology
internal import QueryDistribution
package import RestAPI
internal import TrafficQueries
internal import Transport

package struct FabricRoutes: Sendable {
    let context: APIContext
    let monitor: FabricMonitor
    let definitions: DefinitionService

    private static let linkTexts = "the name of a link, or the names and addresses of its switches"
    static let group = "Fabric health"

    package static func routes(_ context: APIContext, _ monitor: FabricMonitor, _ definitions: DefinitionService)
        -> [Route]
    {
        let routes = FabricRoutes(context: context, monitor: monitor, definitions: definitions)
        return [
            routes.discovered, routes.adopt, routes.problems, routes.links, routes.ecmp, routes.drops, routes.path,
        ]
            + routes.inventory + [routes.roles, routes.link, routes.ports, routes.map]
    }

    func response(_ value: JSONValue) -> HTTPResponse { .json(indent: context.indent) { $0.value(value) } }

    /// The problems with starts that a restart of Weir does not change.
    func backdated(_ problems: [FabricProblem]) async -> [FabricProblem] {
        await context.alerts?.backdated(problems) ?? problems
    }

    private var discovered: Route {
        Route(
            .get, "/topology/discovered/json", needs: .read, group: RestAPI.topologyGroup,
            summary: "Get the discovered topology",
            details:
                "Weir extension. The links between switches that samples and counters show, in the format of "
                + "`/topology/json`, with the `evidence` for each link. `coverage` shows how many of the ports with "
                + "transit traffic have a link.",
            queryParameters: Route.Parameter.paging(searching: FabricRoutes.linkTexts),
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let survey = await monitor.current().survey
            if !survey.isComplete { request.warnings.add("not all shards have been read, so links may be missing") }
            var (document, count) = survey.discoveredTopology(try request.page())
            document.set("coverage", await currentRoles.map { TopologyCoverage(discovered: $0, survey).json } ?? .null)
            return response(.object(document)).counting(count)
        }
    }

    private var adopt: Route {
        Route(
            .post, "/topology/discovered/json", needs: DefinitionKind.topology.permissionToChange(definitions),
            group: RestAPI.topologyGroup, summary: "Adopt the discovered topology",
            details:
                """
                Weir extension. Adds the discovered links to the topology, and removes the configured links that they \
                contradict.
                """,
            answer: .nothing, problems: [503: "some shards are not available"],
            state: { _ in definitions.active.audited(.topology, name: "") },
            handler: { request in
                let survey = await monitor.current(needsSurvey: true).survey
                guard survey.isComplete else {
                    throw HTTPProblem(503, "discovery is partial while shards are missing; try again")
                }
                guard !survey.hasPartlyReadDevices else {
                    throw HTTPProblem(503, "the ports of new switches are still being read; try again in a minute")
                }
                let response = try await answering {
                    guard let document = survey.adoptedTopology else { return }
                    let adopted = try Definition(.topology, json: document)
                    try await definitions.update { set in
                        guard set.topology.version == survey.topology.version else {
                            throw HTTPProblem(503, "the topology was changed meanwhile; try again")
                        }
                        return .put(name: "", adopted)
                    }
                }
                if let roles = await currentRoles, let warning = TopologyCoverage(configured: roles, survey).warning {
                    request.warnings.add(warning)
                }
                return response
            })
    }

    private var problems: Route {
        Route(
            .get, "/fabric/problems/json", needs: .read, group: FabricRoutes.group,
            summary: "List the current problems",
            details:
                "Weir extension. `problems` is ranked by severity and `harm`. `coverage` shows how many links could be "
                + "checked, and `complete` is false while shards or ingest nodes are missing.",
            queryParameters: [
                Route.Parameter(
                    "severity", "Minimum severity: info (default), warning or critical.", example: "warning"),
                Route.Parameter(
                    "kind",
                    "Only problems of these kinds, separated by `,`: "
                        + FabricProblem.Kind.allCases.map { "`\($0.rawValue)`" }.joined(separator: ", ") + ".",
                    example: "link_down,errors"),
                Route.Parameter(
                    "maxProblems", "Maximum number of problems (default 1000); `count` includes the others.",
                    example: "10"),
                Route.Parameter(
                    "agent", "Only problems with an end at this agent address; may be repeated.", example: "10.0.1.1"),
            ] + Route.Parameter.paging(searching: "the summary", limit: nil) + [.label],
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let severity: FabricProblem.Severity =
                try request.text("severity").map { try choice($0, for: "severity") } ?? .info
            let kinds: [FabricProblem.Kind]? = try request.text("kind")?.split(separator: ",").map {
                try choice(String($0), for: "kind")
            }
            let page = try request.page(size: request.count("maxProblems", default: 1_000, max: 1_000_000))
            let agents = try request.agentAddresses()
            let scope = try await context.labelScope(of: request)
            let report = await monitor.current()
            let problems = report.problems.filter { problem in
                guard problem.severity >= severity, kinds?.contains(problem.kind) ?? true else { return false }
                guard scope.contains(anyOf: [problem.location, problem.peer]) else { return false }
                let ends = [problem.location.agent, problem.peer?.agent].compactMap(\.self)
                return (agents.isEmpty || ends.contains(where: agents.contains)) && page.matches([problem.summary])
            }
            let listed = await backdated(Array(page.part(of: problems.rankedByHarm(at: report.time))))
            return response(
                .members([
                    "time": .time(report.time), "complete": .bool(report.isComplete),
                    "coverage": report.survey.coverage,
                    "skippedBurstChecks": report.bursts.skippedCount > 0 ? .count(report.bursts.skippedCount) : nil,
                    "count": .count(problems.count), "problems": .array(listed.map(\.json)),
                ]))
        }
    }

    private var links: Route {
        Route(
            .get, "/fabric/links/json", needs: .read, group: FabricRoutes.group, summary: "List the checked links",
            details:
                "Weir extension. An object keyed by name. For each end, `received` compares its packets with those "
                + "that the other end sent, over up to six windows. `detectablePercent` is the smallest silent loss "
                + "that a window can show. The header `Weir-Count` has the number of links on all pages.",
            queryParameters: [
                Route.Parameter(
                    "agent", "Only links with an end at this agent address; may be repeated.", example: "10.0.1.1"),
                Route.Parameter("servers", "true adds the cables of servers that run an sFlow agent.", example: "true"),
                Route.Parameter("brief", "true omits `received`.", example: "true"),
                Route.Parameter("port", "Only links at this `AGENT>IFINDEX`; may be repeated.", example: "10.0.1.1>1"),
                Route.Parameter("status", "Only links that are up, down, disabled or unknown.", example: "up"),
                Route.Parameter("ranked", "true lists faulty links first, then the busiest.", example: "true"),
                FabricRoutes.linkTime, .label,
            ] + Route.Parameter.paging(searching: FabricRoutes.linkTexts),
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            var selection = LinkSelection()
            selection.agents = try request.agentAddresses()
            selection.ports = try request.switchPorts()
            selection.status = try request.text("status").map { try choice($0, for: "status") }
            selection.includesServers = try request.isSet("servers")
            selection.page = try await context.page(of: request)
            let report = await monitor.current()
            if try request.isSet("ranked") { selection.rankingProblems = report.problems }
            let found = try await request.survey(of: report, context).linksJSON(
                selection, includesLoss: !request.isSet("brief"))
            return response(found.links).counting(found.count)
        }
    }

    static let linkTime = Route.Parameter(
        "to", "Use the links of this time, as in `/history`. The state of their ports is the current one.",
        example: "-1s")

    func choice<Choice: RawRepresentable<String> & CaseIterable>(_ text: String, for name: String) throws -> Choice {
        guard let choice = Choice(rawValue: text) else {
            throw HTTPProblem.badRequest(
                "\(name)=\(text): expected one of \(Choice.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return choice
    }
}

extension RouteRequest {
    /// With the links at the time of the parameter `to`.
    func survey(of report: FabricReport, _ context: APIContext) async throws -> FabricSurvey {
        guard text("to") != nil else { return report.survey }
        let interval = try interval(now: context.queries.now, default: 1)
        return report.survey(
            during: interval, formerLinks: await context.labels?.past(during: interval).network?.formerLinks ?? [:])
    }

    /// The values of the parameter `port`.
    func switchPorts() throws -> Set<SwitchPort> {
        let ports = try values("port").map { text in
            let parts = text.split(separator: ">")
            guard parts.count == 2, let agent = IPAddress(String(parts[0])), let ifIndex = UInt32(parts[1]) else {
                throw HTTPProblem.badRequest("port=\(text): expected AGENT>IFINDEX, such as 10.0.1.1>1")
            }
            return SwitchPort(agent, ifIndex)
        }
        return Set(ports)
    }

    /// The values of the parameter `agent`.
    func agentAddresses() throws -> Set<IPAddress> {
        Set(
            try values("agent").map { text in
                guard let agent = IPAddress(text) else {
                    throw HTTPProblem.badRequest("agent=\(text): expected an IP address")
                }
                return agent
            })
    }

    /// The values of the parameter `ifindex`.
    func ifIndexes() throws -> [UInt32] {
        try values("ifindex").filter { !$0.isEmpty }.map { text in
            guard let ifIndex = UInt32(text) else { throw HTTPProblem.badRequest("ifindex=\(text): expected a number") }
            return ifIndex
        }
    }
}
