// Routes for hosts: their switch ports, their names, and the verdict on the network between two hosts.

internal import AgentRecords
package import APISupport
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import HostLocation
package import HTTPRouter
internal import JSON
internal import Labels
package import Monitors
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import ResponseCodes
internal import ShardEngine
package import TrafficQueries

package struct HostRoutes: Sendable {
    private let monitor: FabricMonitor
    private let fabric: FabricResolver
    private let flowResolver: FlowResolver
    private let trafficService: TrafficService
    private let hosts: HostNames
    private let labels: LabelResolver
    private let indent: Int

    package init(
        monitor: FabricMonitor, fabric: FabricResolver, flowResolver: FlowResolver,
        trafficService: TrafficService, hosts: HostNames, labels: LabelResolver, indent: Int
    ) {
        self.monitor = monitor
        self.fabric = fabric
        self.flowResolver = flowResolver
        self.trafficService = trafficService
        self.hosts = hosts
        self.labels = labels
        self.indent = indent
    }

    private static let addressesMax = 500, matchesMax = 1_000, locationsMax = 100

    package var routes: [Route] {
        [location.convertingHistoryErrors, names, verdict.convertingHistoryErrors]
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
                Route.Parameter(
                    "address", "A MAC, IPv4 or IPv6 address. `10.1.1.1@vlan10` selects the host in that VLAN.",
                    example: "10.1.1.1", isRequired: true),
                Route.Parameter(
                    "tunnels", "Whether to list the tunnel endpoints and VNIs of an IP address.", example: "true"),
            ]
                + FabricTrafficRoutes.interval(seconds: 300),
            answer: .object, problems: [400: "the address is missing or invalid"]
        ) { request in
            guard let text = request.text("address") else {
                throw HTTPProblem.missingParameter("address", "missing parameter address: add ?address=…")
            }
            let qualified = try Self.qualifiedAddress(text)
            guard qualified?.segment.kind != .vni else {
                throw HTTPProblem.invalidParameter(
                    "address", "address=\(text): hosts are located by their VLAN, not by a VNI")
            }
            let address = try qualified.map { HostAddress.ip($0.address) } ?? understanding { try HostAddress(text) }
            let host: ObservationFilter =
                switch address {
                case .ip(let ip): .address(ip)
                case .mac(let mac): .macs([mac])
                }
            await hosts.directory.catchUp()
            let survey = try await fabric.survey(
                of: await monitor.current(reportingTo: request.completeness), for: request)
            var traffic = RecordedTraffic(
                trafficService.reader(for: request), try request.interval(now: trafficService.now, default: 300))
            var found = try await traffic.locations(of: host, in: hosts.directory, survey)
            if found.isEmpty, request.text("to") == nil {
                found = survey.locator(of: host).nearest(
                    try await trafficService.reader(for: request).edgeObservations(
                        of: address, count: Self.locationsMax))
            }
            if let qualified { found.removeAll { $0.observation.vlan != qualified.segment } }
            if found.areInSeveralVLANs {
                request.warnings.add(
                    .sharedAddress, "hosts in several VLANs use this address; append @vlan and an ID to select one")
            }
            var tunnels: [JSONValue]?
            if case .ip(let ip) = address, try request.isSet("tunnels") {
                tunnels = try await traffic.overlays(of: ip, at: Set(found.map(\.port.agent))).map {
                    .members(["endpoint": .string($0.endpoint.description), "vni": $0.vni.map(JSONValue.count)])
                }
            }
            let body = JSONValue.members([
                "history": traffic.status, "locations": await json(found, survey),
                "tunnels": tunnels.map(JSONValue.array),
            ])
            return .json(indent: indent) { $0.value(body) }
        }
    }

    /// nil for a text without `@`.
    private static func qualifiedAddress(_ text: String) throws -> QualifiedAddress? {
        guard text.utf8.contains(UInt8(ascii: "@")) else { return nil }
        if let qualified = QualifiedAddress(text) { return qualified }
        throw HTTPProblem.badRequest("'\(text)': expected one IP address with its VLAN or VNI, as in 10.1.1.1@vlan10")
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

    private var names: Route {
        Route(
            .get, "/fabric/names/json", needs: .read, group: FabricRoutes.group,
            summary: "Get the names and addresses of hosts",
            details:
                "Weir extension. `hosts` has a member for each known address, and for the best "
                + "matches of `search`, of which there are `count`. Addresses with the same `id` are one host. Names "
                + "come from agents, LLDP, and reverse DNS if `--dns-servers` is set. `shared` lists the hosts "
                + "that use one of the addresses in different VLANs. `ports` has the `hostCount` of each `port` at "
                + "which hosts were located in the last day, and the `address` of one of them.",
            queryParameters: [
                Route.Parameter(
                    "address",
                    "Up to \(HostRoutes.addressesMax) IP or MAC addresses, separated by `,`; may be repeated.",
                    example: "10.1.1.1", isRepeatable: true),
                Route.Parameter("search", "A part of a name.", example: "host1"),
                Route.Parameter(
                    "port", "An access port, as `AGENT>IFINDEX`; may be repeated.", example: "10.0.1.1>1",
                    isRepeatable: true, allowsEmpty: false),
                Route.Parameter("offset", "Number of matches to skip.", example: "0"),
                Route.Parameter("limit", "Maximum number of matches (default 20).", example: "10"),
            ],
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let texts = request.values("address").flatMap { $0.split(separator: ",") }.map(String.init)
            guard texts.count <= HostRoutes.addressesMax else {
                throw HTTPProblem.invalidParameter("address", "address: at most \(HostRoutes.addressesMax) are allowed")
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
            let shared = addresses.flatMap(sharingHosts)
            let ports = try await attachedHosts(at: request.switchPorts())
            let body = JSONValue.members([
                "reverseDNS": .bool(hosts.usesDNS), "complete": .bool(await hosts.directory.isComplete),
                "hosts": .object(found), "count": matches.map { .count($0.count) },
                "shared": shared.isEmpty ? nil : .array(shared.map { .string($0.description) }), "ports": ports,
            ])
            return .json(indent: indent) { $0.value(body) }
        }
    }

    /// nil without ports.
    private func attachedHosts(at ports: Set<SwitchPort>) async -> JSONValue? {
        guard !ports.isEmpty else { return nil }
        let wanted = Set(ports.map { LabelTable.AccessPort(agent: $0.agent, ifIndex: $0.ifIndex) })
        let attached = labels.latestTable?.hosts.addresses(at: wanted) ?? [:]
        let primaryAddresses = await hosts.directory.read { $0.primaryAddresses }
        let rows = attached.sorted { ($0.key.agent, $0.key.ifIndex) < ($1.key.agent, $1.key.ifIndex) }
        return .array(
            rows.map { port, addresses in
                let distinct = Set(addresses.map { primaryAddresses[$0] ?? $0 })
                return JSONValue.members([
                    "agent": .string(port.agent.description), "ifindex": .string(String(port.ifIndex)),
                    "address": distinct.min().map { .string($0.description) }, "hostCount": .count(distinct.count),
                ])
            })
    }

    private func sharingHosts(of address: HostAddress) -> [QualifiedAddress] {
        guard case .ip(let ip) = address, let hosts = labels.latestTable?.sharedAddresses[ip] else {
            return []
        }
        return Set(hosts.map(\.vlan)).ordered().map { QualifiedAddress(ip, in: $0) }
    }

    private var verdict: Route {
        Route(
            .get, "/fabric/verdict/json", needs: .read, group: FabricRoutes.group,
            summary: "Check the network between two hosts",
            details:
                "Weir extension. `status` is `ok`, `problem` or `unknown`. The directions `forward` and `reverse` "
                + "have their `hops`, their `findings` with the `flows` that fill a congested port, and what is "
                + "`unchecked`. If several `tenants` use the addresses, the status is `unknown` until one is selected "
                + "with an address such as `10.1.1.1@vlan10` or `10.1.1.1@vni5001`. Requires the history.",
            queryParameters: [
                Route.Parameter(
                    "source", "Host name, prefix, or IP addresses separated by `,`.", example: "10.1.1.1",
                    allowsEmpty: false),
                Route.Parameter(
                    "destination", "Host name, prefix, or IP addresses separated by `,`.", example: "10.1.2.1",
                    allowsEmpty: false),
                Route.Parameter(
                    "filter", "A filter as in flow definitions. Its addresses and ports are swapped for `reverse`.",
                    example: "ipprotocol=tcp"),
                Route.Parameter.match, FabricTrafficRoutes.maxBranches, .labelTime,
            ] + FabricTrafficRoutes.interval(seconds: 60),
            answer: .object, problems: [400: "invalid parameter", 404: "unknown host name"]
        ) { request in
            await hosts.directory.catchUp()
            let source = try await pathEnd("source", request)
            let destination = try await pathEnd("destination", request)
            let filter = request.text("filter").map(SampleFilter.init(written:))
            guard filter != nil || !(source.addresses + destination.addresses).isEmpty else {
                throw HTTPProblem.missingParameter(
                    "source", "missing parameter: add source=…, destination=… or filter=…")
            }
            if filter != nil { _ = try await flowResolver.definition(of: request) }
            let report = await monitor.current(reportingTo: request.completeness)
            let ports = try await fabric.portCheck(report, fabric.survey(of: report, for: request), for: request)
            let problems = ports.problems
            var check = await PathCheck(ports, hosts.directory)
            check.traffic.branchesMax = try request.branchesMax()
            let (forward, reverse) = try await check.run(from: source, to: destination, filter: filter)
            request.warn(about: check.traffic.caveats)
            let (status, summary) = check.conclusion(forward.verdict, reverse.verdict)
            let tenants = check.tenants.map { JSONValue.members(["source": .string($0), "destination": .string($1)]) }
            if !tenants.isEmpty, source.segment == nil, destination.segment == nil {
                request.warnings.add(.sharedAddress, summary)
            }
            let body = JSONValue.members([
                "status": .string(status.rawValue), "summary": .string(summary),
                "source": source.json, "destination": destination.json, "history": check.traffic.status,
                "forward": forward.json(problems: problems), "reverse": reverse.json(problems: problems),
                "tenants": tenants.isEmpty ? nil : .array(tenants),
            ])
            return .json(indent: indent) { $0.value(body) }
        }
    }

    private func pathEnd(_ parameter: String, _ request: RouteRequest) async throws -> PathEnd {
        guard let text = request.text(parameter) else { return PathEnd() }
        if let qualified = try Self.qualifiedAddress(text) {
            var end = PathEnd(addresses: [qualified.address.description])
            end.segment = qualified.segment
            return end
        }
        let items = text.split(separator: ",", maxSplits: HostRoutes.addressesMax - 1, omittingEmptySubsequences: false)
        let addresses = items.compactMap { IPAddress(String($0)) }
        if addresses.count == items.count {
            let names = Set(await hosts.hosts(with: addresses.map(HostAddress.ip)).map { $0?.name })
            return PathEnd(
                name: names.count == 1 ? names[names.startIndex] : nil, addresses: addresses.map(\.description))
        }
        if let network = try request.network(parameter) {
            return PathEnd(addresses: ["\(network.address)/\(network.length)"])
        }
        guard IPAddress(String(text.prefix { $0 != "/" })) == nil else {
            throw HTTPProblem.invalidParameter(parameter, "\(parameter)=\(text): invalid prefix length")
        }
        let found = await hosts.hosts(named: text)
        guard !found.isEmpty else {
            throw HTTPProblem.notFound("unknown host '\(text)': use its IP address, or a name from /fabric/names/json")
        }
        // An agent that has changed its address is listed twice.
        if found.count > 1 {
            request.warnings.add(
                .ambiguousHost, "\(found.count) hosts have the name of the \(parameter), and all of them are included",
                ["parameter": parameter])
        }
        return PathEnd(
            name: found[0].name,
            addresses: found.flatMap(\.addresses).prefix(HostRoutes.addressesMax).map(\.description))
    }
}

extension PathEnd {
    fileprivate var json: JSONValue {
        .members(["name": name.map(JSONValue.string), "addresses": .array(addresses.map(JSONValue.string))])
    }
}

extension PathCheck.Outcome {
    fileprivate func json(problems: [FabricProblem]) -> JSONValue {
        .members([
            "status": .string(verdict.status.rawValue), "summary": .string(verdict.summary),
            "filter": .string(filter.text),
            "findings": verdict.findingsJSON, "unchecked": .array(verdict.unchecked.map(JSONValue.string)),
            "hops": path.json(problems: problems),
        ])
    }
}
