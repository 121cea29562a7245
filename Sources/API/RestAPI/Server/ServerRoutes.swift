// Routes for the server itself: version, status, statistics.

internal import Daemon
internal import HTTPRouter
internal import Ingest
internal import JSON
internal import Queries
internal import QueryDistribution
internal import Transport

enum ServerRoutes {
    static func routes(_ context: APIContext) -> [Route] { [version(context), status(context), license(context), analyzer(context)] }

    private static func version(_ context: APIContext) -> Route {
        Route(
            .get, "/version", needs: .noCredentials, group: "Server", summary: "Version", details: "`<major>.<minor>-<build>`",
            answer: .text(example: context.version)
        ) { _ in
            return .text(context.version + "\n")
        }
    }

    private static func status(_ context: APIContext) -> Route {
        Route(
            .get, "/status", needs: .noCredentials, group: "Server", summary: "Check server health",
            details: "Returns `OK` if the server is processing datagrams and requests and no application script has failed.",
            answer: .text(example: "OK"), problems: [503: "a script has failed; see /scripts/json"]
        ) { _ in
            var response = HTTPResponse.text(context.scriptsAreHealthy() ? "OK\n" : "UNAVAILABLE\n")
            if !context.scriptsAreHealthy() { response.status = 503 }
            return response
        }
    }

    private static func license(_ context: APIContext) -> Route {
        Route(
            .get, "/license/json", needs: .read, group: "Server", summary: "Get the license status",
            details:
                "For sFlow-RT clients that check the license. Weir needs no license key, so the members that describe one are omitted.",
            answer: .json(schema: #"{"type":"object","properties":{"license":{"type":"object","additionalProperties":true}}}"#)
        ) { _ in
            return .json(indent: context.indent) { json in
                json.object { json in
                    json.member("license") {
                        $0.object { json in
                            json.member("type", "production")
                            for limit in ["host_ok", "max_bps_ok", "expires_ok"] { json.member(limit, true) }
                        }
                    }
                }
            }
        }
    }

    private static func analyzer(_ context: APIContext) -> Route {
        let process = ProcessStatistics(started: context.started)
        return Route(
            .get, "/analyzer/json", needs: .read, group: "Server", summary: "Get server statistics",
            details:
                """
                In addition to the flat members of sFlow-RT, `stages` holds the counters of each pipeline stage: received = forwarded + \
                rejected (by reason) + queued. In a cluster the values are totals, except those that describe the responding process \
                (HTTP, memory, CPU time); `nodes` lists the members by name, as in `/cluster/json`. `forwarding` has the `state` of \
                each forwarding definition and tenant. `jobs` has the last run, duration and error of each background job.
                """,
            answer: .json(schema: #"{"type":"object","additionalProperties":true}"#)
        ) { _ in
            let books = try await context.queries.gather(ShardStatisticsQuery(), at: context.queries.now)
            let dropped = try await context.queries.gather(DropQuery(), at: context.queries.now)
            let snapshot = AnalyzerSnapshot(
                books: books, dropped: dropped, events: context.events, ingest: context.ingest(), http: context.http(),
                process: process.sample(), version: context.version)
            let nodes = context.cluster.map { ClusterStatus($0).members }
            return .json(indent: context.indent) { snapshot.write(&$0, nodes: nodes, forwarding: context.forwarding, jobs: context.jobs()) }
        }
    }
}
