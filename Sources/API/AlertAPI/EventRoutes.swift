// Routes for threshold events and records of logged flows. Both are long polls: the client sends the last number that it has
// seen, and the answer comes when there is something newer, or is empty after the timeout.

internal import AgentRecords
package import APISupport
internal import Bytes
internal import Definitions
package import EventLogs
internal import FlowLanguage
package import HTTPRouter
internal import JSON
internal import Labels
internal import MetricCatalogue
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
internal import SFlow
internal import ShardEngine
package import TrafficQueries

package struct EventRoutes: Sendable {
    private let traffic: TrafficService
    private let resolver: AgentResolver
    private let log: EventLog
    /// Evaluates the thresholds that have an `aggMode`.
    private let fabricThresholds: FabricThresholds?
    private let indent: Int

    package init(traffic: TrafficService, resolver: AgentResolver, log: EventLog, fabricThresholds: FabricThresholds?, indent: Int) {
        self.traffic = traffic
        self.resolver = resolver
        self.log = log
        self.fabricThresholds = fabricThresholds
        self.indent = indent
    }

    private var nameChecker: NameChecker { NameChecker(traffic) }

    package var routes: [Route] { [events, triggered, flows] }

    private static let eventsPath = "/events/json"
    private static let flowsPath = "/flows/json"
    static let paths: Set = [eventsPath, flowsPath]

    private static let problems: [Int: String] = [
        400: "a parameter is not a number",
        410: "entries after the given ID were discarded or lost; continue with the ID in the header Weir-Continue-ID",
    ]

    private static let contract =
        """
        Newest first. A client that passes the last ID it has seen receives every entry, or status 410 if some that it selects \
        were discarded before it read them, or may have been lost before they got an ID. It then continues with the ID in the header \
        `Weir-Continue-ID`. The ID -1 never fails, and begins at the older retained entries, but late enough to get past the last loss. IDs start at 0, \
        increase by one for each entry or loss, and reset when the server restarts; an ID larger than the newest is treated as -1. In a cluster, IDs continue \
        after a leader failover, with a gap if the new leader missed entries, and are never reused. If there is nothing newer, the \
        request waits (long polling) and returns an empty array when `timeout` expires.
        """

    private func parameters(_ name: String, _ id: String, _ max: String, of what: String) -> [Route.Parameter] {
        [
            Route.Parameter(name, "Filter by \(what); may be repeated.", isRepeatable: true),
            Route.Parameter(id, "Return only entries with a larger ID; by default all retained entries.", example: "-1"),
            Route.Parameter(
                max, "Maximum number of entries: the oldest after `\(id)` if it is given, otherwise the newest.", example: "10"),
            Route.Parameter("timeout", "Seconds to wait for new entries (default 0).", example: "60"),
        ]
    }

    // MARK: Events

    private var events: Route {
        Route(
            .get, Self.eventsPath, needs: .read, group: "Thresholds", summary: "List threshold events", details: Self.contract,
            queryParameters: parameters("thresholdID", "eventID", "maxEvents", of: "threshold") + [.label],
            answer: .json(schema: APISchemas.eventArray), problems: Self.problems
        ) { request in
            let poll = try LongPoll(request, name: "thresholdID", id: "eventID", limit: "maxEvents")
            // Attacks are told under names that no threshold has.
            nameChecker.warnIfUnknown(poll.names.filter { !$0.hasPrefix("protection_") }.sorted(), of: .threshold, in: request)
            let events = try await poll.entries(of: log.events, in: resolver.labels.scope(of: request))
            return .json(indent: indent) { json in
                json.array { json in
                    for event in events { json.element { write(event, &$0) } }
                }
            }
        }
    }

    private func write(_ numbered: Numbered<ThresholdEvent>, _ json: inout JSONWriter) {
        let event = numbered.record
        json.object { json in
            json.member("eventID", numbered.id)
            json.member("timestamp", event.time / 1_000_000)
            json.member("thresholdID", event.threshold)
            json.member("metric", event.metric)
            json.member("threshold", event.level)
            json.member("value", event.value)
            json.member("agent", event.agent.description)
            json.member("dataSource", event.source.description)
            if let key = event.flowKey { json.member("flowKey", key) }
            json.values(event.values)
        }
    }

    // MARK: What is exceeded now

    /// True without a key or without `wanted` ones, whose addresses may have any notation.
    private func hasKey(_ key: String?, ofFlow flow: String, among wanted: [String]) -> Bool {
        guard let key else { return true }
        if wanted.isEmpty { return true }
        if wanted.contains(key) { return true }
        let separator: String = traffic.definitions().flows[flow]?.fs ?? ","
        return wanted.contains { KeyPattern.shown($0, separatedBy: separator) == key }
    }

    private var triggered: Route {
        Route(
            .get, "/triggered/{agents}/json", needs: .read, group: "Thresholds", summary: "List currently exceeded thresholds",
            details:
                "Weir extension. Lists each threshold with each data source on which it is exceeded, or was exceeded within its "
                + "`timeout`, so that it has not re-armed yet. `flowKey` is present only with `byFlow`.",
            pathParameters: [.agents],
            queryParameters: [
                Route.Parameter(
                    "thresholdID", "Filter by threshold; may be repeated.", example: "busy", isRepeatable: true, allowsEmpty: false),
                Route.Parameter(
                    "metric", "Filter by data source and metric, as they appear in an event.", example: "4.ifinutilization",
                    allowsEmpty: false),
                Route.Parameter("flowKey", "Filter by flow key, for thresholds with `byFlow`.", example: "10.0.0.1", isRepeatable: true),
            ] + Route.Parameter.paging(searching: "the threshold, the agent's address, the metric or the flow key"),
            answer: .json(schema: #"{"type":"array","items":{"type":"object"}}"#),
            problems: [400: "invalid agents or metric"]
        ) { request in
            let names = request.values("thresholdID").filter { !$0.isEmpty }
            nameChecker.warnIfUnknown(names, of: .threshold, in: request)
            let metric = try request.text("metric").map { text in try understanding { try MetricReference(text, in: traffic.catalogue) } }
            let page = try request.page()
            let query = TriggeredQuery(agents: try await resolver.agents(of: request), thresholds: names)
            let unknown = await fabricThresholds?.unknown.filter { name in
                let own = traffic.definitions().thresholds[name].map { MetricName($0.metric, in: traffic.catalogue) }
                return (names.isEmpty || names.contains(name)) && (metric == nil || metric?.metric == own)
            }
            if let name = unknown?.min(), query.agents.mayInclude(Place.fabric.agent) {
                request.warnings.add(
                    .unknownThresholdState,
                    "thresholds with aggMode, such as \(name), have partial data or none, so their state is unknown", ["threshold": name])
            }
            let inShards = try await traffic.queries(for: request).gather(query, at: traffic.now)
            let found = query.sorted(inShards + (await fabricThresholds?.triggered(query) ?? [])).filter { one in
                (metric.map { [nil, one.place.source].contains($0.source) && $0.metric == MetricName(one.metric, in: traffic.catalogue) }
                    ?? true)
                    && hasKey(one.flowKey, ofFlow: one.metric, among: request.values("flowKey"))
                    && page.matches([one.threshold, one.place.agent.description, one.metric, one.flowKey])
            }
            return .json(indent: indent) { json in
                json.array { json in
                    for one in page.part(of: found) {
                        json.element { json in
                            json.object { json in
                                json.member("thresholdID", one.threshold)
                                json.member("agent", one.place.agent.description)
                                json.member("dataSource", one.place.source.description)
                                json.member("metric", one.metric)
                                if let key = one.flowKey { json.member("flowKey", key) }
                            }
                        }
                    }
                }
            }.counting(found.count)
        }
    }

    // MARK: Flow records

    private var flows: Route {
        Route(
            .get, Self.flowsPath, needs: .read, group: "Flows", summary: "List flow records",
            details: Self.contract + " Only definitions with `log` produce records; `value` is the total for the record.",
            queryParameters: parameters("name", "flowID", "maxFlows", of: "flow definition") + [.label],
            answer: .json(schema: APISchemas.flowRecordArray), problems: Self.problems
        ) { request in
            let poll = try LongPoll(request, name: "name", id: "flowID", limit: "maxFlows")
            nameChecker.warnIfUnknown(poll.names.sorted(), of: .flow, in: request)
            let flows = try await poll.entries(of: log.flows, in: resolver.labels.scope(of: request))
            return .json(indent: indent) { json in
                json.array { json in
                    for flow in flows { json.element { write(flow, &$0) } }
                }
            }
        }
    }

    private func write(_ numbered: Numbered<FlowRecord>, _ json: inout JSONWriter) {
        let flow = numbered.record
        json.object { json in
            json.member("flowID", numbered.id)
            json.member("name", flow.name)
            json.member("flowKeys", flow.flowKey)
            json.member("value", flow.value)
            json.values(flow.values)
            json.member("start", flow.start / 1_000_000)
            json.member("end", flow.end / 1_000_000)
            json.member("agent", flow.agent.description)
            json.member("dataSource", flow.source.description)
        }
    }
}

extension JSONWriter {
    /// Writes a definition's further values, if it has any.
    fileprivate mutating func values(_ values: [Double]) {
        guard !values.isEmpty else { return }
        member("values") { json in
            json.array { json in
                for value in values { json.element { $0.number(value) } }
            }
        }
    }
}
