// The route for one link: both ends, the members of a LAG, and their latest errors, PFC counters and optical lanes.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import FabricHealth
internal import Glibc
internal import History
internal import HTTPRouter
internal import JSON
internal import MetricCatalogue
internal import Monitors
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import TrafficQueries

extension FabricRoutes {
    var link: Route {
        Route(
            .get, "/fabric/link/json", needs: .read, group: FabricRoutes.group, summary: "Get a link",
            details:
                "Weir extension. Select it by `name`, or by `agent` and `ifindex` of a port, a LAG or a member. "
                + "Each of its `ends` has `ports`: the members of a LAG, or the port itself, with the `metrics` and "
                + "optical `lanes` of the latest poll.",
            queryParameters: [
                Route.Parameter("name", "Name of the link.", example: "spine1:swp1-leaf1:swp49", allowsEmpty: false),
                Route.Parameter("agent", "Agent address of one end.", example: "10.0.1.1", allowsEmpty: false),
                Route.Parameter("ifindex", "ifIndex of that end.", example: "1", allowsEmpty: false),
                Route.Parameter(
                    "from",
                    "Adds the `status`, `findings` and `unchecked` of a verdict since then, and "
                        + "`detectableLossPercent`. Needs the history.",
                    example: "-5m"),
                FabricRoutes.linkTime,
            ],
            answer: .object, problems: [400: "invalid parameter", 404: "link or port not found"]
        ) { request in
            let report = await monitor.current(reportingTo: request.completeness)
            let survey = try await fabric.survey(of: report, for: request)
            let found: LinkDetails?
            if let agent = try request.agentAddresses().min(), let ifIndex = try request.ifIndexes().last {
                found = survey.details(ofLinkAt: agent, ifIndex)
            } else if let name = request.text("name") {
                found = survey.details(ofLink: name)
            } else {
                throw HTTPProblem.missingParameter("name", "missing parameter: add name=…, or agent=… and ifindex=…")
            }
            guard let found else { throw HTTPProblem.notFound("link or port not found; see /fabric/links/json") }
            await monitor.watch(found.ends.compactMap(\.location.agent))
            var ends: [JSONValue] = []
            for end in found.ends { ends.append(try await json(of: end, for: request)) }
            let locations = found.ends.flatMap { [$0.location] + $0.ports.map(\.location) }
            let problems = (report.problems + report.formerProblems).filter { problem in
                locations.contains {
                    $0.agent == problem.location.agent
                        && (problem.kind == .switchSilent || $0.ifIndex == problem.location.ifIndex)
                }
            }
            var verdict: PathVerdict?
            if request.text("from") != nil {
                verdict = try await readingHistory {
                    do {
                        return try await fabric.portCheck(report, survey, for: request).verdict(on: found)
                    } catch HistoryError.disabled { return nil }
                }
            }
            return response(
                .members([
                    "name": found.name.map(JSONValue.string), "ends": .array(ends),
                    "problems": .array(await backdated(problems).map(\.json)), "findings": verdict?.findingsJSON,
                    "status": verdict.map { .string($0.status.rawValue) },
                    "detectableLossPercent": .known(verdict?.detectableLossShare.map { 100 * $0 }),
                    "unchecked": verdict.map { .array($0.unchecked.map(JSONValue.string)) },
                ]))
        }
    }

    private func json(of end: LinkDetails.End, for request: RouteRequest) async throws -> JSONValue {
        var polls: [UInt32?: PortMetrics] = [:]
        // The last values of a silent switch say nothing about the present.
        if let agent = end.location.agent, !end.isSilent {
            let wanted = Set(end.ports.map(\.location.ifIndex))
            var rows = try await traffic.queries(for: request).rows(
                RowQuery(agents: .listed(addresses: [agent], names: []), columns: .all, filter: .none),
                at: traffic.now)
            while let row = try await rows.next() {
                if wanted.contains(row.place.ifIndex) { polls[row.place.ifIndex, default: PortMetrics()].add(row) }
            }
        }
        var object = end.json
        let ports = end.ports.map { port in
            var object = port.json
            let poll = polls[port.location.ifIndex] ?? PortMetrics()
            object.set("metrics", .object(poll.counters))
            object.set("lanes", poll.lanesJSON)
            return JSONValue.object(object)
        }
        object.set("ports", .array(ports))
        return .object(object)
    }
}

private struct PortMetrics {
    private(set) var counters = JSONObject()
    /// By lane, and by the end of the metric's name.
    private var lanes: [Int: [String: Double]] = [:]

    init() {}

    mutating func add(_ row: Row) {
        for case let cell? in row.cells {
            guard case .number(let value) = cell.reading.value, value.isFinite else { continue }
            let words = cell.name.split(separator: "_")
            if cell.name.hasPrefix("opt_lane"), words.count == 3, let lane = Int(words[1].dropFirst("lane".count)) {
                lanes[lane, default: [:]][String(words[2])] = value
            } else if cell.name != "ifindex",
                ["ifin", "ifout", "eth_", "pfc_", "opt_module_"].contains(where: cell.name.hasPrefix)
            {
                counters.set(cell.name, .number(value))
            }
        }
    }

    var lanesJSON: JSONValue {
        // Copper cables and modules without diagnostics report zeros.
        guard
            lanes.values.contains(where: { lane in lane.contains { !$0.key.hasSuffix("wavelength") && $0.value > 0 } })
        else {
            return .array([])
        }
        return .array(
            lanes.ordered { $0.key < $1.key }.map { lane, values in
                func dBm(_ name: String) -> JSONValue? {
                    .known(values[name].map { (1000 * log10($0 / 1000)).rounded() / 100 })
                }
                func direction(_ prefix: String) -> JSONValue {
                    .members([
                        "microwatts": .known(values[prefix + "power"]), "dBm": dBm(prefix + "power"),
                        "minDBm": dBm(prefix + "powermin"),
                        "maxDBm": dBm(prefix + "powermax"), "wavelength": .known(values[prefix + "wavelength"]),
                    ])
                }
                return .members([
                    "lane": .count(lane), "rx": direction("rx"), "tx": direction("tx"),
                    "biasMicroamps": .known(values["txbias"]),
                ])
            })
    }
}
