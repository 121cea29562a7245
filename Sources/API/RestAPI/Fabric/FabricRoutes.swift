// Routes for fabric health: discovered links, and the problems that the checks have found.

package import ActiveDefinitions
internal import Bytes
internal import Definitions
internal import FabricHealth
package import HTTPRouter
internal import JSON
package import Monitors
internal import Transport

package struct FabricRoutes: Sendable {
    let context: APIContext
    let monitor: FabricMonitor
    let definitions: DefinitionService

    static let group = "Fabric health"
    static let object = Route.Answer.json(schema: #"{"type":"object","additionalProperties":true}"#)

    package static func routes(_ context: APIContext, _ monitor: FabricMonitor, _ definitions: DefinitionService)
        -> [Route]
    {
        let routes = FabricRoutes(context: context, monitor: monitor, definitions: definitions)
        return [
            routes.discovered, routes.adopt, routes.problems, routes.links, routes.ecmp, routes.drops, routes.path,
        ]
            + routes.inventory + [routes.roles, routes.link, routes.ports]
    }

    func response(_ value: JSONValue) -> HTTPResponse { .json(indent: context.indent) { $0.value(value) } }

    private var discovered: Route {
        Route(
            .get, "/topology/discovered/json", needs: .read, group: TopologyQuestions.group,
            summary: "Get the discovered topology",
            details:
                "Weir extension. The links between switches that samples and counters show, in the format of "
                + "`/topology/json`, with the `evidence` for each link. `coverage` shows how many of the ports with "
                + "transit traffic have a link.",
            answer: FabricRoutes.object
        ) { _ in
            let survey = await monitor.current().survey
            var document = survey.discoveredTopology.object ?? JSONObject()
            document.set("coverage", await currentRoles.map { TopologyCoverage(discovered: $0, survey).json } ?? .null)
            return response(.object(document))
        }
    }

    private var adopt: Route {
        Route(
            .post, "/topology/discovered/json", needs: DefinitionKind.topology.permissionToChange(definitions),
            group: TopologyQuestions.group, summary: "Adopt the discovered topology",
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
                let response = try await answering {
                    guard let document = survey.adoptedTopology else { return }
                    try await definitions.apply(.put(name: "", Definition(.topology, json: document)))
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
                "Weir extension. `problems` is ranked by severity. `coverage` shows how many links could be "
                + "checked, and `complete` is false while shards or ingest nodes are missing.",
            queryParameters: [
                Route.Parameter(
                    "severity", "Minimum severity: info (default), warning or critical.", example: "warning"),
                Route.Parameter("kind", "Only problems of these kinds, separated by `,`.", example: "link_down,errors"),
                Route.Parameter(
                    "maxProblems", "Maximum number of problems (default 1000); `count` includes the others.",
                    example: "10"),
            ],
            answer: FabricRoutes.object, problems: [400: "invalid parameter"]
        ) { request in
            let severity: FabricProblem.Severity =
                try request.text("severity").map { try choice($0, for: "severity") } ?? .info
            let kinds: [FabricProblem.Kind]? = try request.text("kind")?.split(separator: ",").map {
                try choice(String($0), for: "kind")
            }
            let limit = try request.count("maxProblems", default: 1_000, max: 1_000_000)
            let report = await monitor.current()
            let problems = report.problems.filter { $0.severity >= severity && kinds?.contains($0.kind) ?? true }
            return response(
                .members([
                    "time": .time(report.time), "complete": .bool(report.isComplete),
                    "coverage": report.survey.coverage,
                    "count": .count(problems.count), "problems": .array(problems.prefix(limit).map(\.json)),
                ]))
        }
    }

    private var links: Route {
        Route(
            .get, "/fabric/links/json", needs: .read, group: FabricRoutes.group, summary: "List the checked links",
            details:
                "Weir extension. An object keyed by name. For each end, `received` compares its packets with those "
                + "that the other end sent, over up to six windows. `detectablePercent` is the smallest silent loss "
                + "that a window can show.",
            queryParameters: [
                Route.Parameter(
                    "agent", "Only links with an end at this agent address; may be repeated.", example: "10.0.1.1"),
                Route.Parameter("servers", "true adds the cables of servers that run an sFlow agent.", example: "true"),
                Route.Parameter("brief", "true omits `received`.", example: "true"),
            ],
            answer: FabricRoutes.object, problems: [400: "invalid parameter"]
        ) { request in
            let agents = try request.agentAddresses()
            let servers = try request.isSet("servers")
            let isBrief = try request.isSet("brief")
            let survey = await monitor.current().survey
            return response(
                survey.linksJSON(
                    agents: agents.isEmpty ? nil : agents, includesServers: servers, includesLoss: !isBrief))
        }
    }

    func choice<Choice: RawRepresentable<String> & CaseIterable>(_ text: String, for name: String) throws -> Choice {
        guard let choice = Choice(rawValue: text) else {
            throw HTTPProblem.badRequest(
                "\(name)=\(text): expected one of \(Choice.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return choice
    }
}

extension RouteRequest {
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

    func count(_ name: String, default standard: Int, max limit: Int) throws -> Int {
        guard let text = text(name) else { return standard }
        guard let count = Int(text), (0...limit).contains(count) else {
            throw HTTPProblem.badRequest("\(name)=\(text): expected an integer from 0 to \(limit)")
        }
        return count
    }
}
