// A query for the largest flows of a past interval, and its result.
//
// `error` is rough below about 30 samples. If a result is truncated, the listed totals are exact, but `other` may be
// far too low except with `sum`, `ports` and `dedup`. Downsampling makes `count:` an undercount. Totals have all
// samples, whereas rates and points that combine agents leave out the times at which a shard is missing, unless there
// are no others.

package import AgentCoverage
package import AgentRecords
internal import Bytes
package import FlowLanguage
package import PacketCounting
package import QueryScope

package struct HistoryFlowsQuery: Sendable {
    /// How a flow's totals at several data sources are combined; see `ActiveFlowsQuery.Mode`.
    package enum Mode: String, CaseIterable, Sendable {
        case max, min, sum, avg, edge, core, dedup
        /// The largest sum over the data sources of one agent.
        case agent
        /// Not combined: a flow is listed once for each data source.
        case ports
        /// The sum of the ingress samples or that of the egress samples, whichever is larger. Packets that a switch
        /// samples only on egress are part of the first.
        case direction

        /// Whether the sum of all flows follows from the samples without their keys.
        var isAdditive: Bool { self == .sum || self == .ports || self == .dedup }
    }

    /// Only the keys, the value, the filter, `dropped` and `fs` are used.
    package var definition: FlowDefinition
    package var agents: AgentSelector
    /// Arrival times. Unit: nanoseconds since the Unix epoch.
    package var interval: Range<Int64>
    package var mode = Mode.max
    /// For the modes `dedup` and `direction`.
    package var schedule = CountingSchedule()
    package var unsampled: UnsampledTraffic?
    /// A port through which selected traffic leaves without being sampled on its switch.
    package var unobservedExit: NetworkLocation?
    /// Restricts the query to one data source of the selected agents.
    package var source: SourceName?
    /// Whether keys, filters and results have the agent addresses and ifIndexes that the ports have now, as the network
    /// model does, instead of those that were sent.
    package var usesCurrentPorts = false
    /// Number of flows.
    package var count = 10
    /// nil for totals without points. Unit: nanoseconds.
    package var step: Int64?
    /// Whether all retained datagrams are read, however long that takes.
    package var isExact = false
    /// Whether a small share of the samples suffices, however rough the result is.
    package var isProbe = false
    /// For callers that report ``HistoryFlows/sources`` and ``HistoryFlows/upperBound``.
    package var allowsSummaries = false
    /// nil for the more precise one.
    package var preferredSource: FlowSources.Kind?
    /// If false, the step grows to the period of the summaries.
    package var isStepFixed = true

    /// The limit of `count`.
    package var countMax = HistoryFlowsQuery.countMax

    /// False saves the further scans that keep `other` exact with very many keys.
    package var needsOther = true
    /// False saves the scan with less downsampling for a value with `count:`, which is then a rougher lower bound.
    package var refinesDistinctCounts = true
    /// Set if the ranking and the older points may be those of an earlier query with this version of the definitions;
    /// see ``OpenCharts``.
    package var refreshableWithDefinitions: UInt64?
    /// Set for queries that share a scan, which must end at the same present.
    var handle: ScanHandle?
    var past: Range<Int64>?
    /// nil until the coordinator has added them.
    var rateCorrections: [RateCorrection]?

    package static let countMax = 10_000

    /// Whether it needs counting rules for what happens within a switch.
    package var countsOncePerSwitch: Bool {
        mode == .direction && source == nil && !definition.dropped && !definition.readsSamplingPoint
    }

    package init(_ definition: FlowDefinition, agents: AgentSelector, interval: Range<Int64>) {
        self.definition = definition
        self.agents = agents
        self.interval = interval
    }
}

/// What the sampling error of a step's rate follows from.
package struct StepAccuracy: Sendable {
    /// The recorded part of the step.
    package let seconds: Double
    /// What a sample stands for: the variance of the step's total, divided by that total. nil without samples.
    package let sampleSize: Double?
}

package struct HistoryFlow: Sendable {
    package var key = ""
    var packedKey: [UInt8] = []
    /// The data source that the values come from; nil if they come from several.
    package var place: Place?
    /// The sum of value × sampling rate. For a value with a function such as `avg:`, the result of that function.
    package var total = 0.0
    /// False for a percentile or another statistic that the samples do not support. Its total only ranks the flow.
    package var isTotalKnown = true
    /// What an unknown total is below, with 95 % confidence; nil if that is unknown too.
    package var upperBound: Double?
    /// The total per second of recorded time; nil for a value with a function.
    package var rate: Double?
    package var samples = 0
    /// The relative half-width of the total's 95 % confidence interval.
    package var error: Double?
    /// The bounds of the total, apart from that error. Only for rates in the mode `dedup`.
    package var range: ClosedRange<Double>?
    /// Unit: nanoseconds since the Unix epoch.
    package var lastArrival: Int64 = 0
    /// The mean rate, or the function's result, of each step; nil where nothing is known.
    package var points: [Double?] = []
    /// The part of the total in each step. It is empty for a value with a function.
    package var stepTotals: [Double] = []
    /// Of each point. It is empty for a value with a function.
    package var stepAccuracies: [StepAccuracy] = []

    package var knownTotal: Double? { isTotalKnown ? total : nil }

    // Any bytes are valid values.
    package var components: [PackedKey.Component] { PackedKey.components(unsafe packedKey.span.bytes) }

    /// - Parameter packed: the last component of its key.
    package mutating func removeComponent(_ packed: [UInt8], separator: String) {
        packedKey = packedKey.dropLast(packed.count)
        key = components.map(\.description).joined(separator: separator)
    }
}

package struct HistoryFlows: Sendable {
    /// Largest first, equal ones by key.
    package var flows: [HistoryFlow] = []
    /// The sum of all other flows; nil for a value with a function.
    package var other: HistoryFlow?
    /// nil for other modes than `dedup`.
    package var uncertainty: CountingUncertainty?
    /// The bounds of the sum of all flows; see ``HistoryFlow/range``.
    package var range: ClosedRange<Double>?
    /// For `dedup`: the mean number of ports that sample a packet.
    var samplesPerPacket = 1.0
    /// Whether any matching sample is at a port where its packet does not count.
    package var hasRepeats = false
    /// Whether samples match, but none at the port where its packet counts.
    package var matchesOnlyRepeats = false
    /// The coarsest downsampling of the datagrams that were read.
    package var oneIn = 1
    /// Whether all retained datagrams were read, so that a query of fewer agents would find no more.
    package var isFinest = false
    /// Whether there were too many keys to count them all. The listed totals are exact, but a larger flow may be
    /// missing.
    package var isTruncated = false
    package var gaps: [HistoryGap] = []
    /// The part of the interval for which anything was recorded.
    package var seconds = 0.0
    /// Whether some of the gaps were recorded, but without the payload that the definition reads.
    package var lacksPayload = false
    package var sources = FlowSources()
    /// The gaps that are due to damage.
    var unreadable = Intervals()
    /// The step of the points. Unit: nanoseconds.
    package var step: Int64?
    /// A flow with a smaller total in a summary's period may be missing there; 0 if none was left out.
    package var summaryThreshold = 0.0
    /// If the result ``isInconclusive``: what the total is below, with 95 % confidence; nil if that is unknown.
    package var upperBound: Double?
    /// What the selected agents did not deliver while the history was recording.
    package var coverage = CoverageSummary()
    /// The unsampled traffic that has raised the upper bounds.
    package var unsampled: [UnsampledTraffic.Cause] = []

    /// The estimated share of the selected agents' traffic that the samples lack, from 0 to 1; nil if unknown.
    package var lostShare: Double? { coverage.isPartial && coverage.lostShare == 0 ? nil : coverage.lostShare }
}
