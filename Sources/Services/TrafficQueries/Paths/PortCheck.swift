// Checks ports for an interval. Paths and links share it, so that their pages cannot contradict each other.

internal import AgentRecords
package import Alerts
internal import Bytes
package import FabricHealth
internal import FlowLanguage
internal import History
internal import Monitors
internal import QueryScope

package struct PortCheck {
    /// The faults of the interval.
    package var problems: [FabricProblem] { report.problems.filter { $0.start < interval.upperBound } }
    /// The incidents of `incidentInterval`.
    package var known: (incidents: [Incident], isComplete: Bool) = ([], false)
    let service: TrafficService
    private let report: FabricReport
    let survey: FabricSurvey
    let interval: Range<Int64>

    /// Number of findings whose flows are listed. Each takes some short scans.
    private static let explainedMax = 8
    private static let second: Int64 = 1_000_000_000, stepsMax: Int64 = 3_600
    /// Agents delay samples and notifications differently.
    private static let delayMax = second
    /// The longest polling interval that the history supports.
    private static let pollingMax: Int64 = 300 * second
    /// A port without a poll in this time before the interval counts as never polled.
    private static let pollSearchTime: Int64 = 86_400 * second

    package init(_ service: TrafficService, _ report: FabricReport, _ survey: FabricSurvey, in interval: Range<Int64>) {
        self.service = service
        self.report = report
        self.survey = survey
        self.interval = interval
    }

    /// The interval and the next poll, which may be the first to show a fault.
    package var incidentInterval: Range<Int64> {
        interval.lowerBound..<min(interval.upperBound, .max - Self.pollingMax) + Self.pollingMax
    }

    package func verdict(on link: LinkDetails) async throws -> PathVerdict {
        var verdict = PathVerdict(link, survey)
        try await run(on: &verdict, filter: nil)
        return verdict
    }

    /// - Parameter filter: selects the traffic whose drops the verdict has.
    func run(on verdict: inout PathVerdict, filter: String?) async throws {
        let timelines = try await CounterTimelines(of: verdict.ports, during: interval, in: service.history)
        try await RecordedCounters(history: service.history, interval: interval).check(&verdict, timelines, survey)
        let polled = try await portsWithPolls(among: verdict.ports, timelines)
        let missing = MissingPolls(at: polled, during: interval, timelines, report)
        verdict.add(timesWithoutCounters: missing.durations, during: interval)
        if missing.precedesRecording {
            verdict.unchecked.append("This interval begins before the first recorded counters")
        }
        try await addFaults(to: &verdict, missing)
        try await addBursts(to: &verdict)
        verdict.rank()
        for index in indicesToExplain(verdict.findings) {
            try await explain(&verdict.findings[index], filter: filter)
        }
        verdict.removeExplainedBursts()
        try await date(&verdict.findings, timelines, filter: filter)
        // Their times now show which findings an outage explains.
        verdict.rank()
    }

    /// Samples also name interfaces that are never polled, such as those of VLANs and tunnels. They have no gaps.
    private func portsWithPolls(among ports: [PathVerdict.Port], _ timelines: CounterTimelines) async throws
        -> [PathVerdict.Port]
    {
        let unpolled = ports.filter {
            timelines.coverage(of: $0).times.isEmpty && !survey.isServer($0.agent)
                && !survey.hasCounters(at: SwitchPort($0.agent, $0.ifIndex))
        }
        let longer = max(0, interval.lowerBound - Self.pollSearchTime)..<interval.upperBound
        let earlier = try await CounterTimelines(of: unpolled, during: longer, in: service.history)
        let neverPolled = Set(unpolled.filter { earlier.coverage(of: $0).times.isEmpty })
        return ports.filter { !neverPolled.contains($0) }
    }

    /// The first finding of each port and the bursts; then its saturation or its drops, whose times can differ.
    private func indicesToExplain(_ findings: [PathVerdict.Finding]) -> ArraySlice<Int> {
        var ports: Set<PathVerdict.Port> = []
        var dropping: Set<PathVerdict.Port> = []
        var first: [Int] = []
        var further: [Int] = []
        for (index, finding) in findings.enumerated() {
            guard let port = finding.congested?.port else { continue }
            let isFirstDrop: Bool = ["drops", "discards"].contains(finding.kind) && dropping.insert(port).inserted
            if ports.insert(port).inserted || finding.period != nil {
                first.append(index)
            } else if isFirstDrop || finding.kind == "saturation" {
                further.append(index)
            }
        }
        return (first + further).prefix(Self.explainedMax)
    }

    private func addFaults(to verdict: inout PathVerdict, _ missing: MissingPolls) async throws {
        let incidents = known.incidents.filter { $0.rule.source == .problem }
        let stored = incidents.flatMap { $0.problems(in: survey) }
        let all = problems + stored
        verdict.add(problems + stored.compactMap(missing.observedPart), during: interval)
        verdict.add(outagesAfter: interval, among: report.problems + stored)
        verdict.add(collectorOutages: Intervals(union: incidents.compactMap(\.outage)).ranges, during: interval)
        let links = verdict.comparableLinks(despite: all, during: interval)
        let measured = try await RecordedLoss.measure(
            links, during: interval, in: service.history, now: survey.graph.time)
        verdict.add(measured: measured, during: interval)
        if let large = incidents.first(where: { $0.lacksSymptoms && $0.start < interval.upperBound }) {
            verdict.unchecked.append("Not all locations of the incident \(large.id) were retained")
        }
        if !known.isComplete {
            verdict.unchecked.append(
                "Some incidents are not available, so past outages, PFC and optics are not known")
        }
    }

    private func addBursts(to verdict: inout PathVerdict) async throws {
        let outputs = verdict.ports.compactMap(\.output)
        let recorded = RecordedBursts(history: service.history, covering: interval, portCount: outputs.count)
        let bursts = try await recorded.contention(at: outputs, survey)
        for port in verdict.ports { verdict.add(port.output.flatMap { bursts[$0] } ?? [], at: port) }
        if outputs.count > RecordedBursts.portsMax {
            verdict.unchecked.append(
                "Only \(RecordedBursts.portsMax) of \(outputs.count) ports were checked for bursts")
        }
        let shortestSeconds = 2 * recorded.step / Self.second
        if !outputs.isEmpty, Double(shortestSeconds) > Burst.secondsMin {
            verdict.unchecked.append("Bursts of less than \(shortestSeconds) s show only in a shorter interval")
        }
    }

    // MARK: Causes

    /// Only the flows at the time of a fault can have caused it, however busy the port was at other times.
    private func explain(_ finding: inout PathVerdict.Finding, filter: String?) async throws {
        guard let (port, ifIndexes) = finding.congested else { return }
        if finding.period == nil, let filter, let reason = finding.reason {
            // Most agents name no output port for a drop.
            let ports = (ifIndexes.map(String.init) + ["0", "discard"]).joined(separator: ",")
            let atPort = "null:\(port.isOutput ? "output" : "input")ifindex:0=\(ports)"
            finding.period = try await peakOfDrops(of: filter, among: "reason=\(reason)&\(atPort)", at: port.agent)
        }
        var faulty = finding.period
        if faulty == nil {
            faulty = try await peakOfCounter(
                ["drops", "discards"].contains(finding.kind) ? "discards" : "octets", at: port)
            finding.period = try await burst(at: port, during: faulty ?? interval) ?? faulty
            // A port without a peak was full throughout.
            if finding.period == nil, finding.kind == "saturation" { finding.period = interval }
        }
        var traffic = await RecordedTraffic(service, finding.period ?? interval)
        finding.flows = try await traffic.largeFlows(at: port.agent, ifIndexes, isOutput: port.isOutput, count: 5)
        guard finding.lacksReason else { return }
        traffic = await RecordedTraffic(service, faulty ?? interval)
        finding.explain(by: try await traffic.drops(filter: nil, agents: .listed(addresses: [port.agent], names: [])))
    }

    /// Dates the findings that have no time yet. Those without a peak get the entire interval.
    private func date(_ findings: inout [PathVerdict.Finding], _ timelines: CounterTimelines, filter: String?)
        async throws
    {
        for (index, finding) in findings.enumerated() where finding.period == nil {
            var period: Range<Int64>? = timelines.period(of: finding)
            if period == nil, index < Self.explainedMax, let filter, let reason = finding.reason,
                let agent = finding.agent
            {
                period = try await peakOfDrops(of: filter, among: "reason=\(reason)", at: agent)
            }
            findings[index].period = period ?? interval
        }
    }

    /// Steps begin at multiples of their length, so that a finding has the same time and flows in each interval.
    private var aligned: Range<Int64> { interval.lowerBound / step * step..<interval.upperBound }
    private var step: Int64 { ((Int64(interval.count) - 1) / (Self.stepsMax * Self.second) + 1) * Self.second }

    /// Agents limit the rate of notifications, so those of one flow may cover only a moment of the congestion. Their
    /// peak is therefore extended for as long as the port continued to drop.
    private func peakOfDrops(of filter: String, among all: String, at agent: IPAddress) async throws -> Range<Int64>? {
        let traffic = await RecordedTraffic(service, aligned)
        for areNotifications in [true, false] {
            func rates(_ filter: String) async throws -> [Double?] {
                let definition = FlowDefinition(keys: [], value: "frames", filter: filter, dropped: areNotifications)
                var query = traffic.query(definition, agents: .listed(addresses: [agent], names: []))
                query.mode = .sum
                query.step = step
                return try await traffic.run(query)?.flows.first?.points ?? []
            }
            guard let own = peak(of: try await rates("(\(filter))&\(all)")) else { continue }
            let period = period(of: plateau(of: try await rates(all).map { $0 ?? 0 }, around: own))
            let found = interval.clamped(to: period.lowerBound - Self.delayMax..<period.upperBound + Self.delayMax)
            // A long step also has the flows before and after a burst.
            let closer = PortCheck(service, report, survey, in: found)
            guard 2 * closer.step <= step, !found.isEmpty else { return found }
            return try await closer.peakOfDrops(of: filter, among: all, at: agent) ?? found
        }
        return nil
    }

    /// Adds the adjacent steps that have a quarter of the mean of these, since ports share the rate limit.
    private func plateau(of values: [Double], around steps: Range<Int>) -> Range<Int> {
        guard steps.upperBound <= values.count else { return steps }
        let level = values[steps].reduce(0, +) / Double(steps.count) / 4
        let before = values[..<steps.lowerBound].lastIndex { $0 < level } ?? -1
        return before + 1..<(values[steps.upperBound...].firstIndex { $0 < level } ?? values.count)
    }

    private func peakOfCounter(_ name: String, at port: PathVerdict.Port) async throws -> Range<Int64>? {
        let term = try HistoryMetricsQuery.Term("\(port.ifIndex).if\(port.isOutput ? "out" : "in")\(name)")
        var query = HistoryMetricsQuery(
            [term], agents: .listed(addresses: [port.agent], names: []), interval: aligned, step: step)
        query.count = 1
        return peak(of: try await service.history.metrics(query).series.first?.points ?? []).map(period)
    }

    /// Counters average a burst over their polling interval.
    private func burst(at port: PathVerdict.Port, during polls: Range<Int64>) async throws -> Range<Int64>? {
        guard let output = port.output else { return nil }
        return try await RecordedBursts(history: service.history, interval: polls).read(at: [output], survey)?[output]?
            .period
    }

    /// The steps that most exceed the middle between the lowest and the highest point.
    private func peak(of points: [Double?]) -> Range<Int>? {
        let values = points.map { $0 ?? 0 }
        let known = points.compactMap(\.self)
        let steps = Burst.largestExcess(of: values[...], over: ((known.min() ?? 0) + (known.max() ?? 0)) / 2)
        return steps.isEmpty ? nil : steps
    }

    private func period(of steps: Range<Int>) -> Range<Int64> {
        let start = aligned.lowerBound + Int64(steps.lowerBound) * step
        return interval.clamped(to: start..<start + Int64(steps.count) * step)
    }
}
