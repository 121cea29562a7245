// A holder of shards that answers queries: the executors of this process, or a worker behind a connection. Queries do not
// distinguish them.

package import ExactStatistics
package import QueryScope
package import ShardEngine

package protocol ShardHost: Sendable {
    /// Number of shards for which the host answers.
    var shardCount: Int { get }
    /// Hosts that can answer for some of these shards when this one does not.
    var alternatives: [any ShardHost] { get }
    /// What its process has dropped lately to save memory, and answers lack; nil for nothing.
    var recentlyDropped: Dropped? { get }

    /// The same host, which notes there what its responses say that they lack.
    func reporting(to completeness: Completeness?) -> any ShardHost

    func measure(_ query: MetricQuery, at instant: Instant) async throws -> any Measurement
    func rows(_ query: RowQuery, at instant: Instant) -> any RowSource
    func text(_ query: TextQuery, at instant: Instant) -> any TextSource
    /// nil when the host has no such definition.
    func flows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> (any FlowMeasurement)?
    func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer
}

extension ShardHost {
    package var alternatives: [any ShardHost] { [] }
    package var recentlyDropped: Dropped? { nil }
    package func reporting(to completeness: Completeness?) -> any ShardHost { self }
}

/// The hosts for a query, which together have all shards that are available.
package struct HostSet: Sendable {
    package let hosts: [any ShardHost]
    /// Number of all shards, whether available or not.
    package let shardCount: Int
    /// Number of shards that lost their state recently, and may not have all metrics yet.
    package var warmingCount = 0
    /// Number of ingest nodes whose time is not that of the others, so that ages and rates of their agents are wrong.
    package var wrongClockCount = 0
    /// Epoch of the shard map; 0 without one.
    package let epoch: UInt64

    package init(hosts: [any ShardHost], shardCount: Int, epoch: UInt64 = 0) {
        self.hosts = hosts
        self.shardCount = shardCount
        self.epoch = epoch
    }
}

/// A host's result for a metric query. It keeps the values as long as it exists, so that quartiles are computed from the same
/// values that were counted.
package protocol Measurement: Sendable {
    /// In the order of `MetricQuery.measured`.
    var partials: [MetricPartial] { get }
    /// The distribution of a measured metric's values in these gaps: one step of the search for quartiles.
    func outlines(ofMetric metric: Int, in gaps: [ImageGap]) async throws -> [Outline]
}

/// A host's result for a query of the largest flows. It keeps its ranking as long as it exists, so that all rounds of
/// `TopFlowSelection` use the same one. If a flow's largest rate determines its size, other flows are looked up on request,
/// with their state at that time.
package protocol FlowMeasurement: Sendable {
    /// The separator between the components of the definition's keys.
    var keySeparator: String { get }
    func answer(_ request: TopFlowRequest) async throws -> TopFlowPartial
}

/// A host's rows for a row query, as sorted pages; nil at the end.
package protocol RowSource: Sendable {
    func next() async throws -> [Row]?
}

/// A host's text for a text query, as pages, which may be empty; nil at the end.
package protocol TextSource: Sendable {
    func next() async throws -> TextPage?
}
