// Routes for the timeline of incidents, and for what an operator does with one. Mutes are definitions (`DefinitionRoutes`).

internal import AlertService
internal import Alerts
internal import Definitions
internal import HTTPRouter
internal import JSON
internal import QueryDistribution
internal import Transport

enum IncidentRoutes {
    static func routes(_ context: APIContext, _ service: AlertService) -> [Route] {
        [
            list(context, service),
            action(
                "acknowledge", summary: "Acknowledge an incident",
                details:
                    "Records that somebody is working on it, and notifies PagerDuty. A rise of its severity clears the acknowledgement."
            ) { try await service.acknowledge($0, by: $1) },
            action(
                "close", summary: "Close an incident",
                details: "For an incident whose recovery Weir cannot observe. If its cause is still failing, a new incident opens."
            ) { try await service.close($0, by: $1) },
        ]
    }

    private static func list(_ context: APIContext, _ service: AlertService) -> Route {
        Route(
            .get, "/incidents/json", needs: .read, group: DefinitionKind.notification.group, summary: "List incidents",
            details: """
                Weir extension. `incidents` has those that overlap the interval, and `changes` the configuration changes within it, both \
                with the latest first. `durable` is false if nothing survives a restart. `complete` is false until the stored \
                incidents are loaded, and while some are damaged.
                """,
            queryParameters: [
                Route.Parameter("from", "Start of the interval; by default 24 hours before its end.", example: "-7d"),
                Route.Parameter("to", "End of the interval; by default now."),
            ],
            answer: .json(schema: #"{"type":"object","properties":{"incidents":{"type":"array"},"changes":{"type":"array"}}}"#),
            problems: [400: "invalid interval"]
        ) { request in
            let interval = try request.interval(now: context.queries.now, default: 86_400)
            // After the end of a capture, incidents and changes are later than its time.
            let period = request.text("to") == nil ? interval.lowerBound..<Int64.max : interval
            let found = await service.incidents(in: period)
            let body = JSONObject([
                "durable": .bool(service.isDurable), "complete": .bool(found.isComplete), "incidents": .array(found.incidents.map(\.json)),
                "changes": .array(context.changes(period)),
            ])
            return .json(indent: context.indent) { $0.value(.object(body)) }
        }
    }

    private static func action(
        _ verb: String, summary: String, details: String,
        _ change: @escaping @Sendable (_ id: String, _ user: String) async throws -> IncidentTracker.Outcome
    ) -> Route {
        Route(
            .post, "/incidents/{id}/\(verb)/json", needs: .write, group: DefinitionKind.notification.group, summary: summary,
            details: "Weir extension. \(details) The request has no body.",
            pathParameters: [Route.Parameter("id", "ID of the incident.", example: "weir-5f0c9a41d27be683")], answer: .nothing,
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
