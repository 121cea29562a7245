// Routes that take host names: the names of addresses, and the verdict on the network between two hosts.

internal import AlertService
internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth
package import HTTPRouter
internal import JSON
package import Monitors
internal import Queries
internal import QueryDistribution
internal import ShardEngine
internal import Transport

package struct HostRoutes: Sendable {
    /// One end of the traffic.
    private struct Party {
        var name: String?
        /// Addresses or prefixes; none for any.
        var addresses: [String] = []
        var locations: [HostObservation] = []

        var json: JSONValue {
            .members(["name": name.map(JSONValue.string), "addresses": .array(addresses.map(JSONValue.string))])
        }

        /// - Parameter end: `source` or `destination`.
        func filter(as end: String) -> String? {
            let families = Dictionary(grouping: addresses) { $0.utf8.contains(UInt8(ascii: ":")) ? "ip6" : "ip" }
            return addresses.isEmpty
                ? nil
                : families.map { "\($0.key)\(end)=\($0.value.joined(separator: ","))" }.ordered().joined(separator: "|")
        }
    }

    private let context: APIContext
    private let monitor: FabricMonitor
    private let hosts: HostNames

    private static let addressesMax = 500, matchesMax = 20
    /// Number of congested ports in each direction whose flows are listed. Each takes a scan.
    private static let explainedPortsMax = 3

    package static func routes(_ context: APIContext, _ monitor: FabricMonitor, _ hosts: HostNames) -> [Route] {
        let routes = HostRoutes(context: context, monitor: monitor, hosts: hosts)
        return [routes.names, routes.verdict]
    }

    private var names: Route {
        Route(
            .get, "/fabric/names/json", needs: .read, group: FabricRoutes.group,
            summary: "Get the names and addresses of hosts",
            details:
                "Weir extension. `hosts` has a member for each known address, and for the best "
                + "\(HostRoutes.matchesMax) matches of `search`. Addresses with the same `id` are one host. Names "
                + "come from agents, LLDP, and reverse DNS if `--dns-servers` is set.",
            queryParameters: [
                Route.Parameter(
                    "address",
                    "Up to \(HostRoutes.addressesMax) IP or MAC addresses, separated by `,`; may be repeated.",
                    example: "10.1.1.1"),
                Route.Parameter("search", "A part of a name.", example: "host1"),
            ],
            answer: FabricRoutes.object, problems: [400: "invalid parameter"]
        ) { request in
            let texts = request.values("address").flatMap { $0.split(separator: ",") }.map(String.init)
            guard texts.count <= HostRoutes.addressesMax else {
                throw HTTPProblem.badRequest("address: at most \(HostRoutes.addressesMax) are allowed")
            }
            let addresses = try understanding { try texts.map { try HostAddress($0) } }
            var found = JSONObject()
            for case (let text, let host?) in zip(texts, await hosts.hosts(with: addresses)) {
                found.set(text, host.json)
            }
            if let text = request.text("search") {
                guard text.utf8.count <= 255 else {
                    throw HTTPProblem.badRequest("search: a host name has at most 255 bytes")
                }
                for host in await hosts.search(text).prefix(HostRoutes.matchesMax) {
                    found.set(host.addresses[0].description, host.json)
                }
            }
            let body = JSONValue.members([
                "reverseDNS": .bool(hosts.usesDNS), "complete": .bool(await hosts.isComplete), "hosts": .object(found),
            ])
            return .json(indent: context.indent) { $0.value(body) }
        }
    }

    private var verdict: Route {
        Route(
            .get, "/fabric/verdict/json", needs: .read, group: FabricRoutes.group,
            summary: "Check the network between two hosts",
            details:
                "Weir extension. `status` is `ok`, `problem` or `unknown`. The directions `forward` and `reverse` "
                + "have their `hops`, their `findings` with the `flows` that fill a congested port, and what is "
                + "`unchecked`. Requires the history.",
            queryParameters: [
                Route.Parameter("source", "Host name, IP address or prefix.", example: "10.1.1.1"),
                Route.Parameter("destination", "Host name, IP address or prefix.", example: "10.1.2.1"),
                Route.Parameter(
                    "filter", "A filter as in flow definitions. Its addresses and ports are swapped for `reverse`.",
                    example: "ipprotocol=tcp"),
            ] + FabricRoutes.interval(seconds: 60),
            answer: FabricRoutes.object, problems: [400: "invalid parameter", 404: "unknown host name"]
        ) { request in
            var source = try await party("source", request)
            var destination = try await party("destination", request)
            let filter = request.text("filter")
            guard filter != nil || !(source.addresses + destination.addresses).isEmpty else {
                throw HTTPProblem.badRequest("missing parameter: add source=…, destination=… or filter=…")
            }
            if filter != nil { _ = try await HistoryRoutes.definition(request, context) }
            let interval = try request.interval(now: context.queries.now, default: 60)
            let report = await monitor.current()
            let incidents = await context.alerts?.incidents(in: interval) ?? (incidents: [], isComplete: false)
            let problems = report.problems.filter { $0.start < interval.upperBound }
            source.locations = try await locate(source, report.survey, around: interval)
            destination.locations = try await locate(destination, report.survey, around: interval)
            var traffic = RecordedTraffic(context, interval)
            var results: [(verdict: PathVerdict, json: JSONValue)] = []
            for (from, to, own) in [
                (source, destination, filter), (destination, source, filter.map(HostRoutes.mirrored)),
            ] {
                results.append(
                    try await check((from, to, own), &traffic, report.survey, problems, incidents, in: interval))
            }
            // The responses of RoCE and VXLAN have the same destination port.
            if filter != nil, results[0].verdict.hasHops, !results[1].verdict.hasHops, !source.addresses.isEmpty,
                !destination.addresses.isEmpty
            {
                results[1] = try await check(
                    (destination, source, nil), &traffic, report.survey, problems, incidents, in: interval,
                    unchecked: ["No response matches the filter, so this is the path of all return traffic"])
            }
            let (status, summary) = HostRoutes.conclusion(results[0].verdict, results[1].verdict)
            let body = JSONValue.members([
                "status": .string(status.rawValue),
                "summary": .string(traffic.isDisabled ? "The history is disabled, so the path is unknown" : summary),
                "source": source.json, "destination": destination.json, "history": traffic.status,
                "forward": results[0].json,
                "reverse": results[1].json,
            ])
            return .json(indent: context.indent) { $0.value(body) }
        }
    }

    private func party(_ parameter: String, _ request: RouteRequest) async throws -> Party {
        guard let text = request.text(parameter) else { return Party() }
        if let address = IPAddress(text) {
            return Party(name: await hosts.hosts(with: [.ip(address)])[0]?.name?.text, addresses: [address.description])
        }
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        if parts.count == 2, let address = IPAddress(String(parts[0])), let length = UInt8(parts[1]) {
            return Party(addresses: ["\(address)/\(length)"])
        }
        let found = await hosts.hosts(named: text)
        guard !found.isEmpty else {
            throw HTTPProblem.notFound("unknown host '\(text)': use its IP address, or a name from /fabric/names/json")
        }
        // An agent that has changed its address is listed twice.
        if found.count > 1 {
            request.warnings.add("\(found.count) hosts have the name of the \(parameter), and all of them are included")
        }
        return Party(
            name: found[0].name?.text,
            addresses: found.flatMap(\.addresses).prefix(HostRoutes.addressesMax).map(\.description))
    }

    /// Includes the five minutes before the interval, in case the host has been cut off since.
    private func locate(_ party: Party, _ survey: FabricSurvey, around interval: Range<Int64>) async throws
        -> [HostObservation]
    {
        var traffic = RecordedTraffic(context, max(0, interval.lowerBound - 300_000_000_000)..<interval.upperBound)
        // The first address may be that of a management interface.
        for address in party.addresses.prefix(2).compactMap({ IPAddress($0) }) {
            let found = try await traffic.locations(of: .ip(address), HostSearch(survey, byMAC: false))
            if !found.isEmpty { return found }
        }
        return []
    }

    private func check(
        _ direction: (from: Party, to: Party, filter: String?), _ traffic: inout RecordedTraffic,
        _ survey: FabricSurvey,
        _ problems: [FabricProblem], _ known: (incidents: [Incident], isComplete: Bool),
        in interval: Range<Int64>, unchecked: [String] = []
    ) async throws -> (verdict: PathVerdict, json: JSONValue) {
        let filter = [direction.from.filter(as: "source"), direction.to.filter(as: "destination"), direction.filter]
            .compactMap { $0.map { "(\($0))" } }.joined(separator: "&")
        let path = FlowPath(
            try await traffic.pathSamples(filter: filter), drops: try await traffic.drops(filter: filter), survey)
        var verdict = PathVerdict(path, source: direction.from.locations, destination: direction.to.locations)
        verdict.checkCounters(try await traffic.peaks(of: verdict.ports))
        for problem in problems {
            let ends = [problem.location, problem.peer].compactMap { end in
                end?.agent.map { (agent: $0, ifIndex: end?.ifIndex) }
            }
            verdict.add(problem.kind, problem.severity, at: ends, summary: problem.summary, incident: nil)
        }
        for incident in known.incidents where incident.rule.source == .problem {
            verdict.add(incident, during: interval)
        }
        verdict.rank()
        verdict.unchecked += unchecked
        var explained: Set<PathVerdict.Port> = []
        for index in verdict.findings.indices where explained.count < HostRoutes.explainedPortsMax {
            guard let (port, ifIndexes) = verdict.findings[index].congested, explained.insert(port).inserted else {
                continue
            }
            verdict.findings[index].flows = try await traffic.largeFlows(
                at: port.agent, ifIndexes, isOutput: port.isOutput, count: 5)
            guard verdict.findings[index].lacksReason else { continue }
            verdict.findings[index].explain(
                by: try await traffic.drops(filter: nil, agents: .listed(addresses: [port.agent], names: [])))
        }
        if !known.isComplete {
            verdict.unchecked.append(
                "Some incidents are not available, so past silent loss, PFC and optics are not known")
        }
        if !traffic.isComplete { verdict.unchecked.append("The history does not cover all traffic of this interval") }
        let json = JSONValue.members([
            "status": .string(verdict.status.rawValue), "summary": .string(verdict.summary), "filter": .string(filter),
            "findings": verdict.findingsJSON, "unchecked": .array(verdict.unchecked.map(JSONValue.string)),
            "hops": path.json(problems: problems),
        ])
        return (verdict, json)
    }

    private static func conclusion(_ forward: PathVerdict, _ reverse: PathVerdict) -> (PathVerdict.Status, String) {
        if reverse.findings.first?.severity ?? .info > forward.findings.first?.severity ?? .info {
            return (.problem, "\(reverse.summary) (return path)")
        }
        return switch (forward.status, reverse.status) {
        case (.ok, .unknown): (.ok, "\(forward.summary); the return path could not be checked")
        case (.unknown, .ok): (.unknown, "\(forward.summary); no loss or congestion found on the return path")
        default: (forward.status, forward.summary)
        }
    }

    /// The filter for the responses to the packets that a filter selects.
    private static func mirrored(_ filter: String) -> String {
        var opposites: [String: String] = [:]
        var result = ""
        var word = ""
        for (prefix, suffix) in [
            ("ip", ""), ("ip6", ""), ("mac", ""), ("tcp", "port"), ("udp", "port"), ("sctp", "port"),
        ] {
            opposites["\(prefix)source\(suffix)"] = "\(prefix)destination\(suffix)"
            opposites["\(prefix)destination\(suffix)"] = "\(prefix)source\(suffix)"
        }
        for character in filter {
            if character.isLetter || character.isNumber {
                word.append(character)
            } else {
                result += (opposites[word] ?? word) + String(character)
                word = ""
            }
        }
        return result + (opposites[word] ?? word)
    }
}

extension PathVerdict {
    fileprivate mutating func add(_ incident: Incident, during interval: Range<Int64>) {
        for symptom in incident.symptoms
        where symptom.condition.since ?? .min < interval.upperBound && symptom.end ?? .max >= interval.lowerBound {
            let condition = symptom.condition
            guard let kind = FabricProblem.Kind(rawValue: symptom.rule.name),
                let severity = FabricProblem.Severity(rawValue: condition.severity.rawValue)
            else { continue }
            let ends = [condition.location, condition.peer].compactMap { end -> (agent: IPAddress, ifIndex: UInt32?)? in
                guard let end, let agent = end.agent.flatMap({ IPAddress($0) }) else { return nil }
                return (agent, end.ifIndex.flatMap { UInt32($0) })
            }
            add(
                kind, severity, at: ends, summary: condition.summary.isEmpty ? incident.summary : condition.summary,
                incident: incident.id)
        }
    }
}
