// The recorded counters of a verdict's ports over time, and when polls are missing.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
internal import QueryScope

struct CounterTimelines {
    private typealias Metric = PortTimeline.Metric

    private let interval: Range<Int64>
    private let step: Int64
    private var series: [PathVerdict.Port: [Metric: PortSeries]] = [:]

    /// Many ports get fewer steps, so that their points fit into one query.
    private static let stepsMax: Int = 300, stepsOfAllPortsMax: Int = 10_000

    init(
        of ports: [PathVerdict.Port], during interval: Range<Int64>, step: Int64? = nil, in history: HistoryCoordinator
    ) async throws {
        let listed = ports.prefix(HistoryMetricsQuery.countMax)
        let stepCount: Int = max(1, min(Self.stepsMax, Self.stepsOfAllPortsMax / max(1, listed.count)))
        self.interval = interval
        self.step = step ?? (Int64((interval.count - 1) / stepCount) / second + 1) * second
        let agents = Set(Set(listed.map(\.agent)).ordered().prefix(QueryLimits.agentsMax))
        guard !agents.isEmpty else { return }
        let terms = [false, true].flatMap { isOutput in Metric.allCases.map { (isOutput: isOutput, metric: $0) } }
        var query = HistoryMetricsQuery(
            try terms.map { try HistoryMetricsQuery.Term(($0.isOutput ? "ifout" : "ifin") + $0.metric.rawValue) },
            agents: .listed(addresses: agents, names: []), interval: interval, step: self.step)
        query.count = 0
        for (index, term) in terms.enumerated() {
            query.extraPorts[index] = listed.filter { $0.isOutput == term.isOutput }.map { ($0.agent, $0.ifIndex) }
        }
        for one in try await history.metrics(query).series {
            guard let (agent, ifIndex) = one.port else { continue }
            let port = PathVerdict.Port(agent: agent, ifIndex: ifIndex, isOutput: terms[one.term].isOutput)
            series[port, default: [:]][terms[one.term].metric] = one
        }
    }

    subscript(port: PathVerdict.Port) -> PortTimeline {
        var timeline: PortTimeline = PortTimeline(during: interval, step: step)
        timeline.means = series[port]?.mapValues(\.points) ?? [:]
        timeline.maxima = series[port]?.mapValues(\.maxima) ?? [:]
        return timeline
    }

    /// The times that the polls of a port cover, in entire steps, and their exact duration.
    func coverage(of port: PathVerdict.Port) -> (times: Intervals, duration: Int64) {
        let all: [PortSeries] = Metric.allCases.compactMap { series[port]?[$0] }
        guard let longest = all.max(by: { $0.seconds < $1.seconds }) else { return (Intervals(), 0) }
        let timeline: PortTimeline = PortTimeline(during: interval, step: step)
        let runs: [Range<Int64>] = longest.maxima.split { $0 == nil }.map { timeline.period(of: $0.indices) }
        return (Intervals(union: runs), Int64(min(longest.seconds * 1e9, Double(interval.count))))
    }
}
