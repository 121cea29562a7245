// Routes for fabric health: the checked links, and the problems that the checks have found.

internal import AgentRecords
package import AlertService
package import APISupport
internal import FabricHealth
package import HTTPRouter
internal import JSON
package import Monitors
internal import QueryDistribution
package import TrafficQueries
internal import Transport

package struct FabricRoutes: Sendable {
    let monitor: FabricMonitor
    let fabric: FabricResolver
    let traffic: TrafficService
    let labels: LabelResolver
    let alerts: AlertService
    let indent: Int

    package init(
        monitor: FabricMonitor, fabric: FabricResolver, traffic: TrafficService, labels: LabelResolver,
        alerts: AlertService, indent: Int
    ) {
        self.monitor = monitor
        self.fabric = fabric
        self.traffic = traffic
        self.labels = labels
        self.alerts = alerts
        self.indent = indent
    }

    static let linkTexts = "the name of a link, or the names and addresses of its switches"
    static let group = "Fabric health"

    package var routes: [Route] { [problems, links, link, ports, map] + inventory }

    func response(_ value: JSONValue) -> HTTPResponse { .json(indent: indent) { $0.value(value) } }

    /// The problems with starts that a restart of Weir does not change.
    func backdated(_ problems: [FabricProblem]) async -> [FabricProblem] {
        await alerts.backdated(problems)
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
                        + FabricProblem.Kind.monitored.map { "`\($0.rawValue)`" }.joined(separator: ", ") + ".",
                    example: "link_down,errors", allowsEmpty: false),
                Route.Parameter(
                    "maxProblems", "Maximum number of problems (default 1000); `count` includes the others.",
                    example: "10"),
                Route.Parameter(
                    "agent", "Only problems with an end at this agent address; may be repeated.", example: "10.0.1.1",
                    isRepeatable: true, allowsEmpty: false),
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
            let scope = try await labels.scope(of: request)
            let report = await monitor.current(reportingTo: request.completeness)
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
                    "agent", "Only links with an end at this agent address; may be repeated.", example: "10.0.1.1",
                    isRepeatable: true, allowsEmpty: false),
                Route.Parameter("servers", "true adds the cables of servers that run an sFlow agent.", example: "true"),
                Route.Parameter("brief", "true omits `received`.", example: "true"),
                Route.Parameter(
                    "port", "Only links at this `AGENT>IFINDEX`; may be repeated.", example: "10.0.1.1>1",
                    isRepeatable: true, allowsEmpty: false),
                Route.Parameter(
                    "status", "Only links that are up, down, disabled or unknown.", example: "up", allowsEmpty: false),
                Route.Parameter("ranked", "true lists faulty links first, then the busiest.", example: "true"),
                FabricRoutes.linkTime, .label, .labelTime,
            ] + Route.Parameter.paging(searching: FabricRoutes.linkTexts),
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            var selection = LinkSelection()
            selection.agents = try request.agentAddresses()
            selection.ports = try request.switchPorts()
            selection.status = try request.text("status").map { try choice($0, for: "status") }
            selection.includesServers = try request.isSet("servers")
            selection.page = try request.page()
            let past: Range<Int64>? =
                request.text("to") == nil ? nil : try request.interval(now: traffic.now, default: 1)
            selection.page.scope = try await labels.scope(of: request, during: past)
            let report = await monitor.current(reportingTo: request.completeness)
            if try request.isSet("ranked") { selection.rankingProblems = report.problems }
            let found = try await fabric.survey(of: report, for: request).linksJSON(
                selection, includesLoss: !request.isSet("brief"))
            return response(found.links).counting(found.count)
        }
    }

    static let linkTime = Route.Parameter(
        "to", "Use the links of this time, as in `/history`. The state of their ports is the current one.",
        example: "-1s")

}
