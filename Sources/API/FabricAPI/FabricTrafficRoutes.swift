// Routes that add flows to fabric health. They query the recorded samples, so they need no flow definitions and cost
// nothing until they are requested.

package import APISupport
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import HostLocation
package import HTTPRouter
internal import JSON
package import Monitors
internal import NetworkModel
internal import QueryDistribution
internal import QueryScope
internal import SFlow
package import TrafficQueries
internal import Transport

package struct FabricTrafficRoutes: Sendable {
    private let monitor: FabricMonitor
    private let fabric: FabricResolver
    private let resolver: AgentResolver
    private let flowResolver: FlowResolver
    private let trafficService: TrafficService
    private let hosts: HostMonitor
    private let indent: Int

    package init(
        monitor: FabricMonitor, fabric: FabricResolver, resolver: AgentResolver,
        flowResolver: FlowResolver, trafficService: TrafficService, hosts: HostMonitor, indent: Int
    ) {
        self.monitor = monitor
        self.fabric = fabric
        self.resolver = resolver
        self.flowResolver = flowResolver
        self.trafficService = trafficService
        self.hosts = hosts
        self.indent = indent
    }

    package var routes: [Route] { [ecmp, drops, path] }

    private func response(_ value: JSONValue) -> HTTPResponse { .json(indent: indent) { $0.value(value) } }

    private static let selection = [
        Route.Parameter("source", "Source IP address or prefix.", example: "10.1.1.1", allowsEmpty: false),
        Route.Parameter("destination", "Destination IP address or prefix.", example: "10.1.0.0/16", allowsEmpty: false),
        Route.Parameter("filter", "A filter as in flow definitions.", example: "ipprotocol=tcp"),
        Route.Parameter.match,
    ]

    private static let dropRowsMax = 10_000

    static let maxBranches = Route.Parameter(
        "maxBranches", "Only the largest branches of a path; `history.truncated` is true if there are more.",
        example: "100")

    static func interval(seconds: Int) -> [Route.Parameter] {
        [
            Route.Parameter(
                "from", "Start, as in `/history`; by default \(seconds) seconds before `to`.", example: "-2m"),
            Route.Parameter("to", "End; by default now.", example: "-1s"),
        ]
    }

    private var ecmp: Route {
        Route(
            .get, "/fabric/ecmp/json", needs: .read, group: FabricRoutes.group,
            summary: "Get the load of ECMP groups and LAGs",
            details:
                "Weir extension. Imbalanced groups first, then those with members down, then by the rate of the "
                + "busiest member. The first ten imbalanced groups list the large `flows` on that member in the last "
                + "30 seconds, which requires the history. `members` are the `membersUp` of `membersTotal`; the "
                + "others are `down`. Standby links are not members.",
            queryParameters: [
                Route.Parameter(
                    "node", "Only the groups of this node or agent address.", example: "leaf1", allowsEmpty: false),
                Route.Parameter("maxGroups", "Maximum number of groups (default 100).", example: "10"),
            ] + Route.Parameter.paging(searching: "the name or address of a switch", limit: nil) + [.label],
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let limit = try request.count("maxGroups", default: 100, max: 100_000)
            let node = request.text("node")
            let survey = await monitor.current(reportingTo: request.completeness).survey
            let found = survey.groups(of: node, try await resolver.labels.page(of: request, size: limit))
            var traffic = RecordedTraffic(
                trafficService.reader(for: request), try request.interval(now: trafficService.now, default: 30))
            var groups: [JSONValue] = []
            for group in found.listed {
                let namesFlows = group.problem != nil && groups.count < 10
                groups.append(group.json(flows: namesFlows ? try await traffic.largeFlows(on: group.busiest) : nil))
            }
            request.warn(about: traffic.caveats)
            return response(
                .members([
                    "history": traffic.status, "count": .count(found.count),
                    "imbalancedCount": .count(found.imbalanced),
                    "groups": .array(groups),
                ]))
        }.convertingHistoryErrors
    }

    private var drops: Route {
        Route(
            .get, "/fabric/drops/json", needs: .read, group: FabricRoutes.group,
            summary: "Get dropped packets by reason, port and flow",
            details:
                "Weir extension. Reasons and flows come from drop notifications and from samples of discarded "
                + "packets, which requires the history. They are ranked by `packetsPerSecond`, an estimate. The "
                + "ports' discard counters are means of the same interval, or those of the latest poll without the "
                + "history, and are omitted with a filter. Each drop is in the `packetsPerSecond` of one port only. "
                + "`sampledPacketsPerSecond` counts only the packet samples that are marked as discarded. "
                + "`portCount` and `flowCount` are the numbers on all pages, or null if only the largest were read. "
                + "What servers drop, and what the sockets of a switch drop, is not the network's: see `droppedBy`.",
            queryParameters: Self.selection + Self.interval(seconds: 60) + [
                Route.Parameter(
                    "agent", "Only the drops of this agent address.", example: "10.0.1.1", isRepeatable: true,
                    allowsEmpty: false),
                Route.Parameter("droppedBy", "`network` (default), or `host` for hosts' own drops.", example: "host"),
                Route.Parameter("maxRows", "Maximum number of ports, and of flows (default 100).", example: "10"),
                .label, .labelTime,
            ] + Route.Parameter.paging(searching: "the location, the reason or a flow's fields", limit: nil),
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let page = try request.page(size: request.count("maxRows", default: 100, max: Self.dropRowsMax))
            let filter = try await trafficFilter(of: request)
            let droppedBy: String = request.text("droppedBy") ?? "network"
            guard ["network", "host"].contains(droppedBy) else {
                throw HTTPProblem.invalidParameter("droppedBy", "droppedBy=\(droppedBy): expected network or host")
            }
            let listed = try request.agentAddresses()
            let named: AgentSelector = listed.isEmpty ? .all : .listed(addresses: listed, names: [])
            let interval = try request.interval(now: trafficService.now, default: 60)
            let agents = try await resolver.restrict(named, toLabelsOf: request, during: interval)
            var traffic = RecordedTraffic(trafficService.reader(for: request), interval)
            // All pages must rank the same ports.
            let isPaged = page.hasSearch || request.text("offset") != nil
            let neededRows = isPaged ? Self.dropRowsMax : page.positions.count
            traffic.discardingPortsMax = max(neededRows, traffic.discardingPortsMax)
            let survey: FabricSurvey = await monitor.current(reportingTo: request.completeness).survey
            let found: DropSurvey =
                if droppedBy == "host" {
                    try await traffic.hostDrops(filter: filter, agents: agents, survey)
                } else {
                    try await trafficService.reader(for: request).drops(
                        in: &traffic, filter: filter, agents: agents, endsNow: request.text("to") == nil, survey)
                }
            let inventory = survey.inventory
            let ports = found.drops.portsJSON(inventory, counters: found.counters, seconds: traffic.seconds, page)
            let flows = found.drops.flowsJSON(inventory, page)
            request.warn(about: traffic.caveats)
            return response(
                .members([
                    "history": traffic.status, "reasons": (found.drops + found.others).reasonsJSON,
                    "ports": ports.rows, "portCount": found.lacksPorts ? .null : .count(ports.count),
                    "flows": flows.rows, "flowCount": found.lacksFlows ? .null : .count(flows.count),
                ]))
        }.convertingHistoryErrors
    }

    private var path: Route {
        Route(
            .get, "/fabric/path/json", needs: .read, group: FabricRoutes.group,
            summary: "Trace traffic through the fabric",
            details:
                "Weir extension. The switches that sampled the selected traffic, in order, with its rate and drops "
                + "at each. Switches on different ECMP branches have the same `hop`. Requires `source`, `destination` "
                + "or `filter`, and the history.",
            queryParameters: Self.selection + Self.interval(seconds: 30) + [Self.maxBranches, .labelTime],
            answer: .object,
            problems: [400: "invalid parameter"]
        ) { request in
            guard let filter = try await trafficFilter(of: request) else {
                throw HTTPProblem.missingParameter(
                    "source", "missing parameter: add source=…, destination=… or filter=…")
            }
            var traffic = RecordedTraffic(
                trafficService.reader(for: request), try request.interval(now: trafficService.now, default: 30))
            traffic.branchesMax = try request.branchesMax()
            let addresses = ["source", "destination"].compactMap { request.text($0).flatMap { IPAddress($0) } }
            let ends = await hosts.read { table in addresses.flatMap(table.observations.agents) }
            let report = await monitor.current(reportingTo: request.completeness)
            let path = try await traffic.path(filter: filter, ends: ends, fabric.survey(of: report, for: request))
            let hops = path.json(problems: request.text("to") == nil ? report.problems : [])
            request.warn(about: traffic.caveats)
            return response(.members(["history": traffic.status, "hops": hops]))
        }.convertingHistoryErrors
    }

    /// `source`, `destination` and `filter` as one filter; nil without any.
    private func trafficFilter(of request: RouteRequest) async throws -> SampleFilter? {
        // Rejects misspelled keys, which would otherwise match nothing.
        if request.text("filter") != nil { _ = try await flowResolver.definition(of: request) }
        var terms = try PacketEnd.allCases.compactMap { end -> SampleFilter? in
            let name = end.rawValue
            guard let text = request.text(name) else { return nil }
            guard try request.network(name) != nil else {
                throw HTTPProblem.invalidParameter(name, "\(name)=\(text): expected an IP address or a prefix")
            }
            return .has([text], at: end)
        }
        if let given = request.text("filter") {
            let networks: [PacketEnd: [String]] = [
                .source: [request.text("source")].compactMap(\.self),
                .destination: [request.text("destination")].compactMap(\.self),
            ]
            let filter: SampleFilter = SampleFilter(written: given).followingTunnels(between: networks)
            guard !terms.isEmpty else { return filter }
            terms.append(filter)
        }
        return terms.isEmpty ? nil : .all(terms)
    }
}

extension RouteRequest {
    func branchesMax() throws -> Int? {
        text("maxBranches") == nil ? nil : try count("maxBranches", default: 0, max: HistoryFlowsQuery.countMax - 1)
    }
}
