// Routes for GPU jobs.

internal import AgentRecords
package import APISupport
internal import Bytes
internal import GPUJobs
package import GPUMonitoring
package import HTTPRouter
internal import JSON
internal import Labels
internal import NetworkModel
internal import QueryDistribution
internal import ResponseCodes
internal import ShardEngine
package import TrafficQueries
internal import Transport

package struct JobRoutes: Sendable {
    private let monitor: GPUJobMonitor
    private let traffic: TrafficService
    private let labels: LabelResolver
    private let indent: Int

    package init(monitor: GPUJobMonitor, traffic: TrafficService, labels: LabelResolver, indent: Int) {
        self.monitor = monitor
        self.traffic = traffic
        self.labels = labels
        self.indent = indent
    }

    private static let group = "GPU jobs"
    private static let interval = [
        Route.Parameter(
            "from", "Start, as in `/history`; by default five minutes, and at most an hour, before `to`.",
            example: "-2m"),
        Route.Parameter("to", "End; by default now.", example: "-1s"),
        Route.Parameter("exact", "true reads all retained samples of a past interval.", example: "true"),
    ]
    private static let brief = Route.Parameter("brief", "true omits `addresses` and `hosts`.", example: "true")
    private static let selection =
        [
            Route.Parameter("ranked", "true lists stalled and slowed jobs first.", example: "true"),
            brief, .label, .labelTime,
        ] + Route.Parameter.paging(searching: "the ID, the status, a host or an address of a job")

    package var routes: [Route] {
        let list = Route(
            .get, "/jobs/json", needs: .read, group: Self.group, summary: "List the GPU jobs",
            details:
                "Weir extension. The workloads and inferred groups of NICs that exchange RDMA, with their rate, "
                + "training step, ECN marks and `status`: `running`, `slowed`, `stalled`, `ended`, or `unknown` while "
                + "evidence is missing. `count` and `statuses` count the jobs on all pages.",
            queryParameters: Self.interval + Self.selection, answer: .object, problems: Route.historyProblems
        ) { request in
            // An IPv6 address has many spellings.
            let search = request.text("search").map { IPAddress($0)?.description ?? $0 }
            var selection = JobSelection(page: ListPage(search: search ?? "", positions: try request.page().positions))
            selection.preferredText = search
            selection.isRanked = try request.isSet("ranked")
            selection.isBrief = try request.isSet("brief")
            let scope: LabelScope = try await labels.scope(of: request, during: interval(of: request))
            if !scope.isEverything { selection.includesPort = { scope.contains($0.agent, port: $0.ifIndex) } }
            let json = try await report(for: request).json(selection)
            return .json(indent: indent) { $0.value(json) }
        }
        let one = Route(
            .get, "/job/{id}/json", needs: .read, group: Self.group, summary: "Get a GPU job",
            details:
                """
                Weir extension. Adds to the members of `/jobs/json` the job's `series`, `steps`, `servers`, `nics` \
                and `ports`. The last three are paged, and `portCounts` counts the ports on all pages.
                """,
            pathParameters: [Route.Parameter("id", "The job's ID.", example: "rdma-10.1.0.1")],
            queryParameters: Self.interval + [
                Route.Parameter("ranked", "true lists ports with problems, then with pauses, first.", example: "true"),
                Self.brief,
            ] + Route.Parameter.paging(searching: "the names and addresses of a server, NIC or port"),
            answer: .object,
            problems: Route.historyProblems.merging([404: "no such job, or the history is disabled"]) { $1 }
        ) { request in
            let id = request.parameter("id")
            var selection = JobSelection(page: try request.page())
            selection.isRanked = try request.isSet("ranked")
            selection.isBrief = try request.isSet("brief")
            let report = try await report(for: request)
            guard let job = report.jobs.first(where: { $0.id == id }) else {
                throw HTTPProblem.notFound("no job '\(id)' in this interval")
            }
            let pauses =
                report.isCurrent ? try await monitor.pauses(of: [job], in: report, traffic.queries(for: request)) : [:]
            let json = report.json(of: job, pauses: pauses, selection)
            return .json(indent: indent) { $0.value(json) }
        }
        return [list, one]
    }

    /// The part of the requested interval that is analyzed.
    private func interval(of request: RouteRequest) throws -> Range<Int64> {
        let now = traffic.now
        let wanted = try request.interval(now: now, default: 300)
        let end = min(wanted.upperBound, now.nanoseconds + 1_000_000)
        let start = max(wanted.lowerBound, end - GPUJobMonitor.lengthMax)
        guard start <= now.nanoseconds else {
            throw HTTPProblem.invalidParameter("from", "the interval is in the future")
        }
        if start > wanted.lowerBound {
            request.warnings.add(.intervalShortened, "only the last hour of the interval was analyzed")
        }
        return start..<end
    }

    private func report(for request: RouteRequest) async throws -> JobReport {
        let interval: Range<Int64> = try interval(of: request)
        let isExact = try request.isSet("exact")
        let report = try await readingHistory {
            try await monitor.report(for: interval, isExact: isExact, traffic.queries(for: request))
        }
        if let warning = report.warning { request.warnings.add(warning) }
        return report
    }
}
