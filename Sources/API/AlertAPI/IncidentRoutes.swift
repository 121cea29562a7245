// Routes for the timeline of incidents, and for what an operator does with one. Mutes are definitions
// (`DefinitionRoutes`).

package import Alerts
package import AlertService
package import APISupport
internal import Bytes
internal import Definitions
package import HTTPRouter
package import JSON
internal import Labels
internal import NetworkModel
internal import QueryDistribution
internal import ResponseCodes
internal import ShardEngine
package import TrafficQueries
internal import Transport

package struct IncidentRoutes: Sendable {
    private let service: AlertService
    private let traffic: TrafficService
    private let labels: LabelResolver
    /// The configuration changes in a range of nanoseconds since the Unix epoch, the latest first.
    private let changes: @Sendable (Range<Int64>) -> [JSONValue]
    private let indent: Int

    package init(
        service: AlertService, traffic: TrafficService, labels: LabelResolver,
        changes: @escaping @Sendable (Range<Int64>) -> [JSONValue], indent: Int
    ) {
        self.service = service
        self.traffic = traffic
        self.labels = labels
        self.changes = changes
        self.indent = indent
    }

    private static let id = Route.Parameter("id", "ID of the incident.", example: "weir-5f0c9a41d27be683")

    package var routes: [Route] {
        [
            list, details,
            action(
                "acknowledge", summary: "Acknowledge an incident",
                details:
                    """
                    Records that somebody is working on it, and notifies PagerDuty. A rise of its severity clears the \
                    acknowledgement.
                    """
            ) { try await service.acknowledge($0, by: $1) },
            action(
                "close", summary: "Close an incident",
                details:
                    """
                    For an incident whose recovery Weir cannot observe. If its cause is still failing, a new incident \
                    opens.
                    """
            ) { try await service.close($0, by: $1) },
        ]
    }

    private var list: Route {
        Route(
            .get, "/incidents/json", needs: .read, group: DefinitionKind.notification.group, summary: "List incidents",
            details: """
                Weir extension. `incidents` has those that overlap the interval, and `changes` the configuration \
                changes within it, both \
                with the latest first. `durable` is false if nothing survives a restart. `complete` is false until the \
                stored \
                incidents are loaded, and while some are damaged. `count` includes the incidents beyond `maxIncidents`. \
                A link or a switch that is no longer down has `endedSummary`, in the past tense.
                """,
            queryParameters: [
                Route.Parameter("from", "Start of the interval; by default 24 hours before its end.", example: "-7d"),
                Route.Parameter("to", "End of the interval; by default now."),
                Route.Parameter(
                    "agent", "Only incidents that concern this agent address or node; may be repeated.",
                    example: "leaf1", isRepeatable: true, allowsEmpty: false),
                Route.Parameter(
                    "ifindex", "With `agent`, only those that concern this port; may be repeated.", example: "1",
                    isRepeatable: true, allowsEmpty: false),
                Route.Parameter(
                    "severity", "Minimum severity: info (default), warning or critical.", example: "warning"),
                Route.Parameter(
                    "maxIncidents", "Maximum number of incidents; the most severe are listed, by time (default: all).",
                    example: "100"),
                Route.Parameter("brief", "true omits `symptoms` and `severities`.", example: "true"),
            ] + Route.Parameter.paging(searching: "the summary", limit: nil) + [.label, .labelTime],
            answer: .json(
                schema: #"{"type":"object","properties":{"incidents":{"type":"array"},"changes":{"type":"array"}}}"#),
            problems: [400: "invalid parameter"]
        ) { request in
            let interval = try request.interval(now: traffic.now, default: 86_400)
            // After the end of a capture, incidents and changes are later than its time.
            let period = request.text("to") == nil ? interval.lowerBound..<Int64.max : interval
            let found = await service.incidents(in: period)
            if !found.isComplete {
                request.warnings.add(.missingIncidents, "stored incidents are missing: they are loading or damaged")
            }
            let page = try request.page(size: request.count("maxIncidents", default: 1_000_000, max: 1_000_000))
            let dated: DatedScope? = try await labels.datedScope(of: request, during: period)
            let scope: LabelScope = if let dated { dated.atAnyTime } else { try await labels.scope(of: request) }
            let matching = try select(found.incidents, request).filter { page.matches([$0.summary]) }
                .filter { incident in
                    dated.map { incident.matches($0, current: scope.table) }
                        ?? incident.matches(scope.selector, in: scope.table)
                }
                .withEffectsAsSymptoms
            if request.text("agent") != nil || !scope.isEverything {
                request.warnAboutLostLocations(of: found.incidents)
            }
            let isBrief = try request.isSet("brief")
            let ranked = matching.indices.ordered { (matching[$1].severity, $0) < (matching[$0].severity, $1) }
            let listed = page.part(of: ranked).ordered().map { matching[$0].json }
                .map { isBrief ? .object($0.object?.without("symptoms").without("severities") ?? JSONObject()) : $0 }
            let body = JSONObject([
                "time": .number(Double(traffic.now.nanoseconds / 1_000_000)),
                "count": .number(Double(matching.count)),
                "durable": .bool(service.isDurable), "complete": .bool(found.isComplete), "incidents": .array(listed),
                "changes": .array(changes(period)),
            ])
            return .json(indent: indent) { $0.value(.object(body)) }
        }
    }

    private func select(_ incidents: [Incident], _ request: RouteRequest) throws -> [Incident] {
        let switches: [String] = request.values("agent").filter { !$0.isEmpty }
        let agents = Set(switches.compactMap { IPAddress($0)?.unmapped })
        // A switch without a name is called by its address.
        let nodes = Set(switches.map { IPAddress($0)?.unmapped.description ?? $0 })
        let ports = Set(try request.ifIndexes().map(AlertDataSource.init(ifIndex:)))
        guard ports.isEmpty || !switches.isEmpty else {
            throw HTTPProblem.missingParameter("agent", "ifindex requires the parameter agent")
        }
        guard let severity = AlertSeverity(rawValue: request.text("severity") ?? "info") else {
            throw HTTPProblem.invalidParameter("severity", "severity: expected one of info, warning, critical")
        }
        return incidents.filter {
            $0.severity >= severity && (switches.isEmpty || $0.concerns(agents: agents, nodes: nodes, ports: ports))
        }
    }

    private var details: Route {
        Route(
            .get, "/incidents/{id}/json", needs: .read, group: DefinitionKind.notification.group,
            summary: "Get an incident",
            details: """
                Weir extension. An open or resolved incident, with the `notifications` that were delivered and the \
                destinations for \
                which one is `pending`. `traffic` has the agents and the filter with which `/history/flows` shows the \
                affected traffic. Samples that match its `lagFilter` name only the port's LAG, and include the other \
                members. The header `Weir-Count` has the number of matching symptoms.
                """,
            pathParameters: [Self.id],
            queryParameters: [
                Route.Parameter("maxSymptoms", "Maximum number of symptoms (default 20).", example: "100")
            ]
                + Route.Parameter.paging(searching: "a symptom's summary", limit: nil),
            answer: .object,
            problems: [400: "invalid parameter", 404: "incident not found", 503: "the store is not available"]
        ) { request in
            let incident: Incident?
            do { incident = try await service.incident(request.parameter("id")) } catch {
                throw HTTPProblem(503, "\(error)")
            }
            guard let incident else { throw HTTPProblem.notFound("incident not found; see /incidents/json") }
            let size = try request.count("maxSymptoms", default: Incident.symptomsListedMax, max: 1_000_000)
            let page = try request.page(size: size)
            let matching = incident.allSymptoms.filter { $0.canBeShown && page.matches([$0.summary]) }
            let body = incident.detailsJSON(listing: Array(page.part(of: matching)))
            return .json(indent: indent) { $0.value(body) }.counting(matching.count)
        }
    }

    private func action(
        _ verb: String, summary: String, details: String,
        _ change: @escaping @Sendable (_ id: String, _ user: String) async throws -> IncidentTracker.Outcome
    ) -> Route {
        Route(
            .post, "/incidents/{id}/\(verb)/json", needs: .write, group: DefinitionKind.notification.group,
            summary: summary,
            details: "Weir extension. \(details) The request has no body.",
            pathParameters: [Self.id], answer: .nothing,
            problems: [404: "incident not found", 409: "the incident is resolved", 503: "the store is not available"]
        ) { request in
            let outcome: IncidentTracker.Outcome
            do {
                outcome = try await change(request.parameter("id"), request.caller.name)
            } catch {
                throw HTTPProblem(503, "\(error)")
            }
            switch outcome {
            case .done: return HTTPResponse(status: 204)
            case .notFound: throw HTTPProblem.notFound("incident not found; see /incidents/json")
            case .alreadyResolved: throw HTTPProblem(409, "the incident is already resolved")
            }
        }
    }
}

extension RouteRequest {
    package func warnAboutLostLocations(of incidents: [Incident]) {
        guard let incident = incidents.first(where: \.lacksSymptoms) else { return }
        warnings.add(
            .missingLocations, "not all locations of large incidents were retained, such as those of \(incident.id)",
            ["incident": incident.id])
    }
}
