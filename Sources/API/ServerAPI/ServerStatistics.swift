// The sources of the server's own statistics, which are served as JSON and to Prometheus.

internal import APISupport
package import Daemon
package import EventLogs
package import HTTPRouter
package import Ingest
package import Membership
internal import Queries
internal import QueryDistribution
internal import QueryScope
package import TrafficQueries
package import Transport

package struct ServerStatistics: Sendable {
    package let traffic: TrafficService
    private let events: EventLog
    /// `<major>.<minor>-<build>`
    let version: String
    /// When the process started. Unit: nanoseconds since the Unix epoch.
    package let started: Int64
    let ingest: @Sendable () -> IngestCounters.Snapshot
    package var http: @Sendable () -> HTTPServerCounters = { .none }
    /// The reports of all processes that forward datagrams.
    package var forwardingReports: @Sendable () -> [ForwardingStatistics] = { [] }

    package init(
        traffic: TrafficService, events: EventLog, version: String, started: Int64,
        ingest: @escaping @Sendable () -> IngestCounters.Snapshot
    ) {
        self.traffic = traffic
        self.events = events
        self.version = version
        self.started = started
        self.ingest = ingest
    }

    /// What has been forwarded to each collector and tenant.
    package var forwarding: [ForwardingStatistics] {
        traffic.definitions().forwardingStatistics(in: forwardingReports())
    }

    package func snapshot(_ process: ProcessStatistics, for request: RouteRequest) async throws -> AnalyzerSnapshot {
        let counters: ShardBooks = try await traffic.queries(for: request).gather(
            ShardStatisticsQuery(), at: traffic.now)
        let dropped: Dropped = try await traffic.queries(for: request).gather(DropQuery(), at: traffic.now)
        return AnalyzerSnapshot(
            books: counters, dropped: dropped, events: events, ingest: ingest(), http: http(),
            process: process.sample(), version: version)
    }
}
