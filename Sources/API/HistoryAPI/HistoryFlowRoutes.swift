// Routes for the flows of the past.

internal import AgentCoverage
internal import AgentRecords
package import APISupport
internal import Bytes
internal import Definitions
internal import History
internal import HostLocation
package import HTTPRouter
internal import JSON
internal import Labels
package import Monitors
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
internal import Timestamps
package import TrafficQueries
internal import Transport

package struct HistoryFlowRoutes: Sendable {
    private let flowQueries: HistoryFlowResolver
    private let labels: LabelResolver
    private let traffic: TrafficService
    private let hosts: HostMonitor
    private let indent: Int

    package init(
        flowQueries: HistoryFlowResolver, labels: LabelResolver, traffic: TrafficService,
        hosts: HostMonitor, indent: Int
    ) {
        self.flowQueries = flowQueries
        self.labels = labels
        self.traffic = traffic
        self.hosts = hosts
        self.indent = indent
    }

    /// The share of the recorded time that a statistic of the steps must cover, as in billing.
    private static let sampledShareMin: Double = 0.95

    private static let overlap = Route.Parameter(
        "overlap",
        "With `dedup` or without `aggMode`, false counts a packet only in its first row (default true).",
        example: "true")
    private static let parameters: [Route.Parameter] = HistoryFlowResolver.parameters + [overlap, .layout, .bom]

    package var routes: [Route] {
        let json = Route(
            .get, "/history/flows/{agents}/json", needs: .read, group: HistoryParameters.group,
            summary: "Get the top flows of a past interval",
            details: """
                Evaluates a flow definition over the recorded datagrams. `total` is the sum of value × sampling rate, \
                `rate` the total per \
                recorded second, `points` the mean rate of each step (null in gaps), and `error` the relative \
                half-width of the total's 95 % \
                confidence interval. `other` sums the remaining flows. `oneIn` is the coarsest downsampling used. \
                `lostShare` estimates the traffic that the samples lack, and `agentGaps` lists agents that stopped. \
                `truncated` is true if \
                there were too many keys to rank them all. `aggMode` and the header `Weir-Agg-Mode` name the mode \
                that was used. With `dedup`, which counts each packet once, \
                `range` has the bounds of each total and of their sum, apart from the sampling error. \
                A packet counts in the row of each switch, port, VLAN, tunnel or port label that it passes. \
                `rowsOverlap` is then true, and `whole`, in the form of `other`, has each packet once. \
                `basedOn` lists `samples` and `summaries` as far as they were read, and `resolution` is the longest \
                period of those summaries. If nothing is found in incomplete data, the `total` of `other` is null, \
                and `upperBound` limits it. The same holds for a flow whose samples are too sparse for a percentile. \
                With the header `Cache-Control: max-age=60`, a large sum that is repeated \
                with the same steps scans only the newest ones; its ranking and older points may be a minute old.
                """,
            pathParameters: [.agents], queryParameters: Self.parameters, takesFilters: true,
            answer: .json(schema: #"{"type":"object"}"#),
            problems: Route.historyProblems
        ) { request in
            if try request.wantsRows { return try await flowTable(request, as: .json) }
            let (query, found) = try await flows(request, hasPoints: true)
            request.warnAboutUnreadData(in: found.result.gaps)
            return .json(indent: indent) { json in
                json.object { $0.members(of: found.result, whole: found.whole, query) }
            }.stating(found.result.uncertainty).stating(mode: query.mode)
        }
        let files: [Route] = TableType.files.map { type in
            Route(
                .get, "/history/flows/{agents}/\(type.rawValue)", needs: .read, group: HistoryParameters.group,
                summary: "Get the top flows of a past interval as \(type.title)",
                details: "One row per flow. With `step`, a column for each point follows.",
                pathParameters: [.agents],
                queryParameters: Self.parameters, takesFilters: true,
                answer: type.answer(header: "key,total,rate,samples,error,agent,dataSource"),
                problems: Route.historyProblems
            ) { try await flowTable($0, as: type) }
        }
        return [json] + files
    }

    private func flowTable(_ request: RouteRequest, as format: TableType) async throws
        -> HTTPResponse
    {
        let wantsRows = try request.wantsRows
        let (query, found) = try await flows(request, hasPoints: wantsRows || request.text("step") != nil)
        let result: HistoryFlows = found.result
        if found.whole != nil {
            request.warnings.add(
                .overlappingRows,
                "the rows add up to more than the total: packets count in each row whose value they have")
        }
        request.warn(gaps: result.gaps, oneIn: result.oneIn, isTruncated: result.isTruncated)
        if result.sources.hasSummaries {
            request.warn(about: [.summaries(period: result.sources.periodText)])
        }
        // The other formats have the sum of the remaining flows.
        if !wantsRows, try request.count == nil, result.other?.samples ?? 0 > 0 {
            request.warn(aboutDefaultCount: query.count, of: "flows")
        }
        let isStatistic: Bool = request.text("value").flatMap(RateStatistic.init) != nil
        let rows: FlowRows? = wantsRows ? await FlowRows(result, query, hasErrors: isStatistic, names: names) : nil
        let table: TableWriter = rows?.table(as: format) ?? table(result, query, as: format)
        return try table.response(to: request, name: "flows").stating(result.uncertainty).stating(mode: query.mode)
    }

    private func flows(_ request: RouteRequest, hasPoints: Bool) async throws -> (
        HistoryFlowsQuery, TrafficResult
    ) {
        let statistic = request.text("value").flatMap(RateStatistic.init)
        var query = try await flowQueries.query(
            of: request, hasPoints: hasPoints, value: statistic?.rate, parameters: Self.parameters)
        if statistic != nil, !query.isStepFixed {
            query.step = RateStatistic.step(for: query)
            query.isStepFixed = true
        }
        if request.acceptedAgeSeconds >= OpenCharts.lifetimeSeconds {
            query.refreshableWithDefinitions = traffic.definitions().version
        }
        let mayOverlap: Bool = try request.text(Self.overlap.name) == nil || request.isSet(Self.overlap.name)
        let reader: TrafficReader = traffic.reader(for: request)
        func run(_ query: HistoryFlowsQuery) async throws -> TrafficResult {
            try await readingHistory {
                try request.historyMode == nil
                    ? try await reader.flowsInDefaultMode(query, separatesRows: mayOverlap)
                    : try await reader.flowsSeparatingHosts(query, separatesRows: mayOverlap)
            }
        }
        var found: TrafficResult = try await run(query)
        if statistic?.isTooCoarse(found.result) == true, query.preferredSource == nil {
            // Summaries give the more precise totals, but only samples resolve the steps.
            var ofSamples: HistoryFlowsQuery = query
            ofSamples.preferredSource = .samples
            let finer: TrafficResult = try await run(ofSamples)
            if finer.result.seconds >= Self.sampledShareMin * found.result.seconds {
                (query, found) = (ofSamples, finer)
            }
        }
        if let wider = statistic?.widening(query, giving: found.result) { found = try await run(wider) }
        query.mode = found.mode
        request.warn(about: found.caveats)
        request.warn(about: statistic?.apply(to: &found.result, count: query.count) ?? [])
        if !found.result.flows.allSatisfy(\.isTotalKnown) { request.warn(about: [.unsupportedStatistic]) }
        if statistic != nil, try request.wantsRows { found.result.replaceStepsByTotals() }
        if statistic != nil { found.whole?.other = nil }
        return (query, found)
    }

    /// The current names of hosts and switches.
    private func names(of addresses: Set<IPAddress>) async -> [IPAddress: String] {
        guard !addresses.isEmpty else { return [:] }
        let devices = labels.latestTable?.devices
        await hosts.catchUp()
        return await hosts.read { table in
            addresses.reduce(into: [:]) { $0[$1] = table[$1]?.name ?? devices?[$1]?.name }
        }
    }

    private func table(_ result: HistoryFlows, _ query: HistoryFlowsQuery, as format: TableType) -> TableWriter {
        var columns = ["key", "total", "rate", "samples", "error", "agent", "dataSource"]
        if let step = result.step {
            for time in stride(from: query.interval.lowerBound, to: query.interval.upperBound, by: Int(step)) {
                columns.append(Timestamp.text(time))
            }
        }
        var table = TableWriter(format, columns: columns)
        for flow in result.flows {
            table.cell(flow.key)
            for number in [flow.knownTotal, flow.rate, Double(flow.samples), flow.error] { table.cell(number) }
            table.cell(flow.place?.agent.description)
            table.cell(flow.place?.source.description)
            for point in flow.points { table.cell(point) }
        }
        return table
    }
}

extension RouteRequest {
    /// The `max-age` of its Cache-Control header (RFC 9111 section 5.2.1.1); 0 without one.
    fileprivate var acceptedAgeSeconds: Int {
        let directives = (http.headers["cache-control"] ?? "").lowercased().split { $0 == "," || $0 == " " }
        let name = "max-age="
        return directives.first { $0.hasPrefix(name) }.flatMap { Int($0.dropFirst(name.count)) } ?? 0
    }
}

extension JSONWriter {
    fileprivate mutating func members(of result: HistoryFlows, whole: HistoryFlows?, _ query: HistoryFlowsQuery) {
        members(interval: query.interval)
        member("step", (result.step ?? 0) / 1_000_000)
        member("aggMode", query.mode.rawValue)
        member("basedOn") { $0.value(result.sources.json) }
        member("resolution", result.sources.resolution / 1_000_000)
        member("oneIn", result.oneIn)
        member("flows", objects: result.flows) { json, flow in
            json.member("key", flow.key)
            json.members(of: flow)
        }
        member("other") { json in
            guard let other = result.other else { return json.null() }
            json.object { $0.members(of: other, isKnown: !result.isTotalUnknown) }
        }
        if let whole {
            member("rowsOverlap", true)
            member("whole") { json in
                guard let sum = whole.sum else { return json.null() }
                json.object { $0.members(of: sum) }
            }
        }
        if result.isTotalUnknown { member("upperBound", orNull: result.upperBound) }
        if let share = result.uncertainty?.unknownShare { member("unknownShare", share) }
        member(range: result.range)
        member("truncated", result.isTruncated)
        member("recordedSeconds", result.seconds)
        member(gaps: result.gaps)
        member("lostShare", orNull: result.lostShare)
        member(agentGaps: result.coverage.gaps)
    }

    private mutating func members(of flow: HistoryFlow, isKnown: Bool = true) {
        member("total", orNull: isKnown ? flow.knownTotal : nil)
        if !flow.isTotalKnown { member("upperBound", orNull: flow.upperBound) }
        member("rate", orNull: flow.rate)
        member("samples", flow.samples)
        member("error", orNull: flow.error)
        member(range: flow.range)
        if let place = flow.place {
            member("agent", place.agent.description)
            member("dataSource", place.source.description)
        }
        member("points", points: flow.points)
    }
}
