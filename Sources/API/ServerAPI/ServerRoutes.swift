// Routes for the server itself: version, status, statistics.

package import ClusterLeadership
internal import Daemon
package import HTTPRouter
internal import JSON
package import Supervision
internal import Transport

package struct ServerRoutes: Sendable {
    private let statistics: ServerStatistics
    private let indent: Int
    /// nil in a single process.
    package var cluster: ClusterView?
    package var jobs: @Sendable () -> [JobStatus] = { [] }
    /// Whether no script of an application has failed.
    package var scriptsAreHealthy: @Sendable () -> Bool = { true }

    package init(_ statistics: ServerStatistics, indent: Int) {
        self.statistics = statistics
        self.indent = indent
    }

    package var routes: [Route] { [version, status, license, analyzer] }

    private var version: Route {
        Route(
            .get, "/version", needs: .noCredentials, group: "Server", summary: "Version", details: "`<major>.<minor>-<build>`",
            answer: .text(example: statistics.version)
        ) { _ in
            return .text(statistics.version + "\n")
        }
    }

    private var status: Route {
        Route(
            .get, "/status", needs: .noCredentials, group: "Server", summary: "Check server health",
            details: "Returns `OK` if the server is processing datagrams and requests and no application script has failed.",
            answer: .text(example: "OK"), problems: [503: "a script has failed; see /scripts/json"]
        ) { _ in
            var response = HTTPResponse.text(scriptsAreHealthy() ? "OK\n" : "UNAVAILABLE\n")
            if !scriptsAreHealthy() { response.status = 503 }
            return response
        }
    }

    private var license: Route {
        Route(
            .get, "/license/json", needs: .read, group: "Server", summary: "Get the license status",
            details:
                "For sFlow-RT clients that check the license. Weir needs no license key, so the members that describe one are omitted.",
            answer: .json(schema: #"{"type":"object","properties":{"license":{"type":"object","additionalProperties":true}}}"#)
        ) { _ in
            return .json(indent: indent) { json in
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

    private var analyzer: Route {
        let process = ProcessStatistics(started: statistics.started)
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
        ) { request in
            let snapshot = try await statistics.snapshot(process, for: request)
            let nodes = cluster.map { ClusterStatus($0).members }
            return .json(indent: indent) { snapshot.write(&$0, nodes: nodes, forwarding: statistics.forwarding, jobs: jobs()) }
        }
    }
}
