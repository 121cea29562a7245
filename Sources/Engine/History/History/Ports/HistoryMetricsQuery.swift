// A query for the port counters of a past interval, and its result.

package import AgentCoverage
internal import AgentRecords
package import Bytes
package import QueryScope

package struct HistoryMetricsQuery: Sendable {
    package enum Aggregation: String, CaseIterable, Sendable { case max, min, sum, avg }

    package struct Term: Sendable {
        /// The term as the client wrote it.
        package let text: String
        /// nil for a series per port.
        package let aggregation: Aggregation?
        package let ifIndex: UInt32?
        let metric: Int

        package var metricName: String { PortReading.metrics[metric] }

        /// Parses `[aggregation:][ifIndex.]metric`.
        /// - Parameter canonical: resolves aliases of metrics.
        package init(_ text: String, canonical: (String) -> String = { $0 }) throws(QueryError) {
            self.text = text
            let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            aggregation = parts.count == 2 ? Aggregation(rawValue: String(parts[0])) : nil
            guard parts.count == 1 || aggregation != nil else {
                throw QueryError(
                    "unknown aggregation '\(parts[0]):' in '\(text)'; the history supports max:, min:, sum: and avg:")
            }
            let names = parts[parts.count - 1].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
            ifIndex = names.count == 2 ? UInt32(names[0]) : nil
            guard names.count == 1 || ifIndex != nil else {
                throw QueryError("invalid ifIndex '\(names[0])' in '\(text)'")
            }
            let name = canonical(String(names[names.count - 1]))
            guard let metric = PortReading.metrics.firstIndex(of: name) else {
                throw QueryError(
                    "metric '\(name)' has no history; valid metrics: \(PortReading.metrics.joined(separator: ", "))")
            }
            self.metric = metric
        }
    }

    package var terms: [Term]
    package var agents: AgentSelector
    /// Unit: nanoseconds since the Unix epoch.
    package var interval: Range<Int64>
    /// Unit: nanoseconds.
    package var step: Int64
    /// Number of ports for each term without an aggregation.
    package var count = 100
    package var ranking = Ranking.mean
    /// By term: ports that are listed even if they do not rank among the first `count`.
    package var extraPorts: [Int: [(agent: IPAddress, ifIndex: UInt32)]] = [:]
    package var isExact = false
    package var filter = PortFilter.none

    /// Which ports are listed first: those with the largest mean, the largest maximum or the smallest minimum. Ties go
    /// to the larger mean, so that a port that went down ranks before one that was never up.
    package enum Ranking: String, CaseIterable, Sendable { case mean, max, min }

    package static let termsMax = 32, countMax = 10_000

    package init(_ terms: [Term], agents: AgentSelector, interval: Range<Int64>, step: Int64) {
        self.terms = terms
        self.agents = agents
        self.interval = interval
        self.step = step
    }
}

package struct PortSeries: Sendable {
    /// Index into the query's terms.
    package let term: Int
    /// nil for an aggregation.
    package var port: (agent: IPAddress, ifIndex: UInt32)?
    package var interfaceName: String?
    /// Over the whole interval.
    package var mean: Double?, maximum: Double?, minimum: Double?
    /// The time that the mean of a port covers.
    package var seconds = 0.0
    /// The mean of each step, or its aggregate; nil where nothing is known.
    package var points: [Double?] = []
    /// The largest poll of each step; empty for an aggregation.
    package var maxima: [Double?] = []

    package init(term: Int, port: (agent: IPAddress, ifIndex: UInt32)? = nil, stepCount: Int = 0) {
        self.term = term
        self.port = port
        points = Array(repeating: nil, count: stepCount)
        if port != nil { maxima = points }
    }

    /// Computes the mean and the maximum from the points.
    mutating func summarize() {
        let known = points.compactMap(\.self)
        (mean, maximum) = (
            known.isEmpty ? nil : known.reduce(0, +) / Double(known.count), (known + maxima.compactMap(\.self)).max()
        )
    }

    /// Larger ones are listed first.
    fileprivate func rank(by ranking: HistoryMetricsQuery.Ranking) -> (Double, Double) {
        let value = ranking == .min ? minimum.map { -$0 } : ranking == .max ? maximum : mean
        return (value ?? -.infinity, mean ?? 0)
    }
}

package struct HistoryMetrics: Sendable {
    /// By term, then by rank.
    package var series: [PortSeries] = []
    /// The longest step of the rollups that were read; 0 if only single polls were. Unit: nanoseconds.
    package var resolution: Int64 = 0
    /// Whether there were too many ports to rank them all.
    package var isTruncated = false
    package var gaps: [HistoryGap] = []
    /// The times at which selected agents sent no counters.
    package var agentGaps: [CoverageGap] = []
    /// The first gap that is not just an outage, in which some datagrams may have been recorded.
    package var firstUnrecorded: HistoryGap?
    /// The time up to which the series come from another source. Unit: nanoseconds since the Unix epoch.
    package private(set) var externalUntil: Int64?

    /// Takes series that were filled from another source, and ranks the ports again.
    /// - Parameter times: for which that source had data; they are no longer gaps.
    package mutating func replace(
        _ filled: [PortSeries], at times: Intervals, until: Int64, _ query: HistoryMetricsQuery
    ) {
        var all = filled
        for index in all.indices { all[index].summarize() }
        series = Dictionary(grouping: all, by: \.term).ordered { $0.key < $1.key }.flatMap { term, ofTerm in
            ofTerm.ordered { $0.rank(by: query.ranking) > $1.rank(by: query.ranking) }
                .prefix(query.terms[term].aggregation == nil ? query.count : 1)
        }
        gaps = gaps.flatMap { gap in
            Intervals(gap.interval).subtracting(times).ranges.map {
                HistoryGap(interval: $0, shardCount: gap.shardCount, neededCount: gap.neededCount, reason: gap.reason)
            }
        }
        externalUntil = until
    }
}
