// Routes for hosts: their switch ports, their names, and the verdict on the network between two hosts.

internal import AlertService
internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth
package import HTTPRouter
internal import JSON
package import Monitors
internal import NetworkModel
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
        var locations: [HostAttachment] = []
        /// Says which addresses were not located.
        var unchecked: [String] = []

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

    private static let addressesMax = 500, matchesMax = 1_000, locationsMax = 100
    /// Number of a host's addresses that a verdict locates: the NICs of a GPU server.
    private static let locatedMax = 8
    /// Number of congested ports in each direction whose flows are listed. Each takes a scan.
    private static let explainedPortsMax = 3

    package static func routes(_ context: APIContext, _ monitor: FabricMonitor, _ hosts: HostNames) -> [Route] {
        let routes = HostRoutes(context: context, monitor: monitor, hosts: hosts)
        return [routes.location, routes.names, routes.verdict]
    }

    private var location: Route {
        Route(
            .get, "/fabric/host/json", needs: .read, group: FabricRoutes.group,
            summary: "Find the switch port of a host",
            details:
                "Weir extension. `attached` is false if the host's packets were only sampled behind a router or "
                + "another switch. Without the history, only hosts at the edge ports of a configured topology are "
                + "found.",
            queryParameters: [
                Route.Parameter("address", "A MAC, IPv4 or IPv6 address.", example: "10.1.1.1", isRequired: true)
            ]
                + FabricRoutes.interval(seconds: 300),
            answer: FabricRoutes.object, problems: [400: "the address is missing or invalid"]
        ) { request in
            guard let text = request.text("address") else {
                throw HTTPProblem.badRequest("missing parameter address: add ?address=…")
            }
            let address = try understanding { try HostAddress(text) }
            let host: ObservationFilter =
                switch address {
                case .ip(let ip): .address(ip)
                case .mac(let mac): .macs([mac])
                }
            await hosts.directory.catchUp()
            let survey = try request.survey(of: await monitor.current(), context)
            var traffic = RecordedTraffic(context, try request.interval(now: context.queries.now, default: 300))
            var found = try await traffic.locations(of: host, in: hosts.directory, survey)
            if found.isEmpty, request.text("to") == nil {
                found = survey.locator(of: host).nearest(try await edgeSightings(of: address))
            }
            let body = JSONValue.members(["history": traffic.status, "locations": await json(found, survey)])
            return .json(indent: context.indent) { $0.value(body) }
        }
    }

    /// One for each port, MAC address and VLAN.
    private func json(_ attachments: [HostAttachment], _ survey: FabricSurvey) async -> JSONValue {
        var listed: Set<HostObservation.Key> = []
        let distinct = attachments.filter {
            var key = HostObservation.Key(mac: $0.observation.key.mac, agent: $0.port.agent, source: $0.port.ifIndex)
            key.vlan = $0.observation.key.vlan
            return listed.insert(key).inserted
        }
        return await hosts.directory.read { table in
            let locations = distinct.prefix(HostRoutes.locationsMax).map { attachment in
                let key = attachment.observation.key
                let host = attachment.isBehindRouter ? key.address.flatMap { table[$0] } : table[key.mac]
                return survey.json(attachment, name: host?.name)
            }
            return JSONValue.array(locations)
        }
    }

    /// The shards have these without the history, for sFlow-RT's topology functions.
    private func edgeSightings(of address: HostAddress) async throws -> [HostObservation] {
        let query = HostQuery(agents: .topology, address: address, hostsMax: HostRoutes.locationsMax)
        return try await context.queries.gather(query, at: context.queries.now).latestPerPort.map { found in
            var key = HostObservation.Key(mac: found.host.mac, agent: found.agent, source: found.host.ifIndex)
            key.vlan = found.host.vlan
            key.address = found.host.ipv4 ?? found.host.ipv6
            if case .ip(let ip) = address { key.address = ip }
            return HostObservation(key, at: found.host.arrival)
        }
    }

    private var names: Route {
        Route(
            .get, "/fabric/names/json", needs: .read, group: FabricRoutes.group,
            summary: "Get the names and addresses of hosts",
            details:
                "Weir extension. `hosts` has a member for each known address, and for the best "
                + "matches of `search`, of which there are `count`. Addresses with the same `id` are one host. Names "
                + "come from agents, LLDP, and reverse DNS if `--dns-servers` is set.",
            queryParameters: [
                Route.Parameter(
                    "address",
                    "Up to \(HostRoutes.addressesMax) IP or MAC addresses, separated by `,`; may be repeated.",
                    example: "10.1.1.1"),
                Route.Parameter("search", "A part of a name.", example: "host1"),
                Route.Parameter("offset", "Number of matches to skip.", example: "0"),
                Route.Parameter("limit", "Maximum number of matches (default 20).", example: "10"),
            ],
            answer: FabricRoutes.object, problems: [400: "invalid parameter"]
        ) { request in
            let texts = request.values("address").flatMap { $0.split(separator: ",") }.map(String.init)
            guard texts.count <= HostRoutes.addressesMax else {
                throw HTTPProblem.badRequest("address: at most \(HostRoutes.addressesMax) are allowed")
            }
            let addresses = try understanding { try texts.map { try HostAddress($0) } }
            await hosts.directory.catchUp()
            var found = JSONObject()
            for case (let text, let host?) in zip(texts, await hosts.hosts(with: addresses)) {
                found.set(text, host.json)
            }
            let page = try request.page(size: request.count("limit", default: 20, max: HostRoutes.matchesMax))
            var matches: [KnownHost]?
            if let text = request.text("search") { matches = await hosts.search(text) }
            for host in page.part(of: matches ?? []) { found.set(host.addresses[0].description, host.json) }
            let body = JSONValue.members([
                "reverseDNS": .bool(hosts.usesDNS), "complete": .bool(await hosts.directory.isComplete),
                "hosts": .object(found), "count": matches.map { .count($0.count) },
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
                Route.Parameter("source", "Host name, prefix, or IP addresses separated by `,`.", example: "10.1.1.1"),
                Route.Parameter(
                    "destination", "Host name, prefix, or IP addresses separated by `,`.", example: "10.1.2.1"),
                Route.Parameter(
                    "filter", "A filter as in flow definitions. Its addresses and ports are swapped for `reverse`.",
                    example: "ipprotocol=tcp"),
                Route.Parameter.match, FabricRoutes.maxBranches,
            ] + FabricRoutes.interval(seconds: 60),
            answer: FabricRoutes.object, problems: [400: "invalid parameter", 404: "unknown host name"]
        ) { request in
            await hosts.directory.catchUp()
            var source = try await party("source", request)
            var destination = try await party("destination", request)
            let filter = request.text("filter")
            guard filter != nil || !(source.addresses + destination.addresses).isEmpty else {
                throw HTTPProblem.badRequest("missing parameter: add source=…, destination=… or filter=…")
            }
            if filter != nil { _ = try await HistoryRoutes.definition(request, context) }
            let interval = try request.interval(now: context.queries.now, default: 60)
            let report = await monitor.current()
            let survey = try request.survey(of: report, context)
            let incidents = await context.alerts?.incidents(in: interval) ?? (incidents: [], isComplete: false)
            let problems = report.problems.filter { $0.start < interval.upperBound }
            try await locate(&source, survey, around: interval)
            try await locate(&destination, survey, around: interval)
            var traffic = RecordedTraffic(context, interval)
            traffic.branchesMax = try request.branchesMax()
            var results: [(verdict: PathVerdict, json: JSONValue)] = []
            let directions: [Direction] = [
                (source, destination, filter), (destination, source, filter.map(HostRoutes.mirrored)),
            ]
            try await traffic.scanPaths(filters: directions.map(HostRoutes.filter(of:)))
            for direction in directions {
                results.append(try await check(direction, &traffic, survey, problems, incidents, in: interval))
            }
            // The responses of RoCE and VXLAN have the same destination port.
            if filter != nil, results[0].verdict.hasHops, !results[1].verdict.hasHops, !source.addresses.isEmpty,
                !destination.addresses.isEmpty
            {
                results[1] = try await check(
                    (destination, source, nil), &traffic, survey, problems, incidents, in: interval,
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
        let items = text.split(separator: ",", maxSplits: HostRoutes.addressesMax - 1, omittingEmptySubsequences: false)
        let addresses = items.compactMap { IPAddress(String($0)) }
        if addresses.count == items.count {
            let names = Set(await hosts.hosts(with: addresses.map(HostAddress.ip)).map { $0?.name })
            return Party(
                name: names.count == 1 ? names[names.startIndex] : nil, addresses: addresses.map(\.description))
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
            name: found[0].name,
            addresses: found.flatMap(\.addresses).prefix(HostRoutes.addressesMax).map(\.description))
    }

    /// Includes the five minutes before the interval, in case the host has been cut off since.
    private func locate(_ party: inout Party, _ survey: FabricSurvey, around interval: Range<Int64>) async throws {
        var traffic = RecordedTraffic(context, max(0, interval.lowerBound - 300_000_000_000)..<interval.upperBound)
        let addresses = party.addresses.compactMap { IPAddress($0) }
        let sampled = await hosts.directory.read { table in
            addresses.filter { table[$0]?.sampledAddresses.contains($0) == true }
        }
        // Other addresses take a scan each. The first may be that of a management interface.
        let located = sampled.isEmpty ? addresses.prefix(2) : sampled.prefix(HostRoutes.locatedMax)
        for address in located {
            party.locations += try await traffic.locations(of: .address(address), in: hosts.directory, survey)
        }
        // A named host has addresses that it never uses in the fabric.
        let relevantCount = party.name == nil ? addresses.count : sampled.count
        if located.count < relevantCount {
            party.unchecked = ["The ports of only \(located.count) of \(relevantCount) addresses were looked up"]
        }
    }

    private typealias Direction = (from: Party, to: Party, filter: String?)

    private static func filter(of direction: Direction) -> String {
        [direction.from.filter(as: "source"), direction.to.filter(as: "destination"), direction.filter]
            .compactMap { $0.map { "(\($0))" } }.joined(separator: "&")
    }

    private func check(
        _ direction: Direction, _ traffic: inout RecordedTraffic, _ survey: FabricSurvey,
        _ problems: [FabricProblem], _ known: (incidents: [Incident], isComplete: Bool),
        in interval: Range<Int64>, unchecked: [String] = []
    ) async throws -> (verdict: PathVerdict, json: JSONValue) {
        let ends = (direction.from.locations + direction.to.locations).map(\.port.agent)
        let filter = HostRoutes.filter(of: direction)
        let path = try await traffic.path(filter: filter, ends: ends, survey)
        var verdict = PathVerdict(path, source: direction.from.locations, destination: direction.to.locations)
        verdict.checkCounters(try await traffic.peaks(of: verdict.ports))
        for problem in problems {
            let ends = [problem.location, problem.peer].compactMap { end in
                end?.agent.map { (agent: $0, ifIndex: end?.ifIndex) }
            }
            verdict.add(
                problem.kind, problem.severity, at: ends, isOutput: problem.id.hasSuffix(":out"),
                summary: problem.summary, incident: nil)
        }
        for incident in known.incidents where incident.rule.source == .problem {
            verdict.add(incident, during: interval)
        }
        let recorded = RecordedBursts(history: context.queries.history, interval: interval)
        let outputs = verdict.ports.compactMap(\.output)
        let bursts = try await readingHistory { try await recorded.read(at: outputs, survey) }
        for port in verdict.ports {
            if let burst = port.output.flatMap({ bursts?[$0] }) { verdict.add(burst, at: port) }
        }
        verdict.rank()
        verdict.unchecked += unchecked + direction.from.unchecked + direction.to.unchecked
        if outputs.count > RecordedBursts.portsMax {
            verdict.unchecked.append(
                "Only \(RecordedBursts.portsMax) of \(outputs.count) ports were checked for bursts")
        }
        var explained: Set<PathVerdict.Port> = []
        for index in verdict.findings.indices where explained.count < HostRoutes.explainedPortsMax {
            guard let (port, ifIndexes) = verdict.findings[index].congested, explained.insert(port).inserted else {
                continue
            }
            // The flows that fill a port for a moment need not have the largest means.
            var busiest = RecordedTraffic(context, port.output.flatMap { bursts?[$0] }?.period ?? interval)
            verdict.findings[index].flows = try await busiest.largeFlows(
                at: port.agent, ifIndexes, isOutput: port.isOutput, count: 5)
            guard verdict.findings[index].lacksReason else { continue }
            verdict.findings[index].explain(
                by: try await traffic.drops(filter: nil, agents: .listed(addresses: [port.agent], names: [])))
        }
        if let large = known.incidents.first(where: { $0.rule.source == .problem && $0.lacksSymptoms }) {
            verdict.unchecked.append("Not all locations of the incident \(large.id) were retained")
        }
        if !known.isComplete {
            verdict.unchecked.append(
                "Some incidents are not available, so past silent loss, PFC and optics are not known")
        }
        if !traffic.isComplete, !path.isTruncated {
            verdict.unchecked.append("The history does not cover all traffic of this interval")
        }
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
