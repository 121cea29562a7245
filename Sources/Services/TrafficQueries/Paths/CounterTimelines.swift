// The recorded counters of a verdict's ports over time: their peaks, when those were, and when polls are missing.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
internal import QueryScope

struct CounterTimelines {
    enum Metric: String, CaseIterable { case pkts, discards, errors, utilization }

    private let interval: Range<Int64>
    private let step: Int64
    private var series: [PathVerdict.Port: [Metric: PortSeries]] = [:]

    /// Many ports get fewer steps, so that their points fit into one query.
    private static let stepsMax: Int = 300, stepsOfAllPortsMax: Int = 10_000

    init(of ports: [PathVerdict.Port], during interval: Range<Int64>, in history: HistoryCoordinator) async throws {
        let listed = ports.prefix(HistoryMetricsQuery.countMax)
        let stepCount: Int = max(1, min(Self.stepsMax, Self.stepsOfAllPortsMax / max(1, listed.count)))
        self.interval = interval
        step = (Int64((interval.count - 1) / stepCount) / second + 1) * second
        let agents = Set(Set(listed.map(\.agent)).ordered().prefix(QueryLimits.agentsMax))
        guard !agents.isEmpty else { return }
        let terms = [false, true].flatMap { isOutput in Metric.allCases.map { (isOutput: isOutput, metric: $0) } }
        var query = HistoryMetricsQuery(
            try terms.map { try HistoryMetricsQuery.Term(($0.isOutput ? "ifout" : "ifin") + $0.metric.rawValue) },
            agents: .listed(addresses: agents, names: []), interval: interval, step: step)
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

    func peaks(at port: PathVerdict.Port) -> PathVerdict.Peaks {
        let found: [Metric: PortSeries] = series[port] ?? [:]
        return (found[.pkts]?.maximum, found[.discards]?.maximum, found[.errors]?.maximum, found[.utilization]?.maximum)
    }

    /// The time from the first to the last poll in which the counter of a finding has more than half of its peak.
    func period(of finding: PathVerdict.Finding) -> Range<Int64>? {
        let metric: Metric? = finding.kind == "saturation" ? .utilization : Metric(rawValue: finding.kind)
        guard let metric, let port = finding.port, let one = series[port]?[metric], let peak = one.maximum else {
            return nil
        }
        return times(of: one) { $0 > peak / 2 }.bounds
    }

    /// The times that the polls of a port cover, in entire steps, and their exact duration.
    func coverage(of port: PathVerdict.Port) -> (times: Intervals, duration: Int64) {
        let all: [PortSeries] = Metric.allCases.compactMap { series[port]?[$0] }
        guard let longest = all.max(by: { $0.seconds < $1.seconds }) else { return (Intervals(), 0) }
        return (times(of: longest) { _ in true }, Int64(min(longest.seconds * 1e9, Double(interval.count))))
    }

    private func times(of series: PortSeries, where matches: (Double) -> Bool) -> Intervals {
        let runs = series.maxima.split { $0.map(matches) != true }
        return Intervals(union: runs.map { time($0.startIndex)..<time($0.endIndex) })
    }

    private func time(_ index: Int) -> Int64 { min(interval.lowerBound + Int64(index) * step, interval.upperBound) }
}
