// The route for the map of the fabric.

internal import AlertAPI
internal import Alerts
internal import AlertService
internal import APISupport
internal import FabricHealth
internal import HTTPRouter
internal import JSON
internal import Labels
internal import Monitors
internal import QueryDistribution
internal import ShardEngine
internal import TrafficQueries

extension FabricRoutes {
    private static let groupingLabelsMax = 4

    var map: Route {
        Route(
            .get, "/fabric/map/json", needs: .read, group: FabricRoutes.group,
            summary: "Get the incidents and the load of groups of switches",
            details: """
                Weir extension. `groups` and their `switches` are ranked by incidents, then by `utilization`, which \
                is that of the busiest port. A switch's `state` is `critical` or `warning` if it has such an open \
                incident; otherwise `load0` to `load5` for a utilization from 0, 1, 5, 20, 50 and 80 %, or `unknown`. \
                `states` counts them. `failedLinks` includes LAGs with a member that is down.
                """,
            queryParameters: [
                Route.Parameter("groupBy", "Labels, separated by `,`.", example: "label.site,label.pod"),
                Route.Parameter(
                    "maxSwitches", "Maximum number of switches listed in all groups (default 600).", example: "10"),
                Route.Parameter("from", "With `to`, the start of the interval, as in `/history`.", example: "-1h"),
                Route.Parameter(
                    "to", "Use the incidents of an interval, without load, silence or failed links.", example: "-1s"),
                .label, .labelTime,
            ] + Route.Parameter.paging(searching: "the name or address of a switch"),
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let names = try groupingLabels(of: request)
            let switchesMax = try request.count("maxSwitches", default: 600, max: 100_000)
            let now = traffic.now
            let past = request.text("to") == nil ? nil : try request.interval(now: now)
            let report = await monitor.current(reportingTo: request.completeness)
            if !names.isEmpty { _ = try await labels.table(for: request) }
            let dated: DatedScope? = try await labels.datedScope(
                of: request, during: past, reading: names + [FabricMap.tierLabel])
            let scope: LabelScope = if let dated { dated.atAnyTime } else { try await labels.scope(of: request) }
            var states = report.survey.switchStates { scope.contains($0, port: $1) }
            let found = await alerts.incidents(in: past ?? now.nanoseconds..<Int64.max)
            var incidents = found.incidents
            if past == nil {
                incidents.removeAll { $0.end != nil }
            } else {
                states = states.map { SwitchState(agent: $0.agent, name: $0.name) }
                if let dated, !scope.isEverything { incidents.removeAll { !$0.matches(dated, current: scope.table) } }
                request.warnAboutLostLocations(of: incidents)
            }
            let map = FabricMap(states, incidents: incidents, scope: scope, dated: dated)
            let json = map.json(groupedBy: names, page: try request.page(), switchesMax: switchesMax)
            var body = json.object ?? JSONObject()
            body.set("complete", .bool(report.isComplete && found.isComplete))
            return response(.object(body))
        }
    }

    private func groupingLabels(of request: RouteRequest) throws -> [String] {
        let items = request.text("groupBy")?.split(separator: ",") ?? []
        let names = items.compactMap { LabelSelector.labelName(in: String($0)) }.filter { LabelSyntax.isName($0) }
        guard names.count == items.count, items.count <= Self.groupingLabelsMax else {
            throw HTTPProblem.invalidParameter(
                "groupBy",
                "groupBy: expected up to \(Self.groupingLabelsMax) labels, such as label.site,label.pod")
        }
        return names
    }
}
