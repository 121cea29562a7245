// Checks ports for an interval. Paths and links share it, so that their pages cannot contradict each other.

internal import AgentRecords
package import Alerts
internal import Bytes
package import FabricHealth
internal import FlowLanguage
internal import History
internal import Monitors

package struct PortCheck {
    /// The faults of the interval.
    package var problems: [FabricProblem] { report.problems.filter { $0.start < interval.upperBound } }
    /// The incidents of `incidentInterval`.
    package var known: (incidents: [Incident], isComplete: Bool) = ([], false)
    let reader: TrafficReader
    private let report: FabricReport
    let survey: FabricSurvey
    let interval: Range<Int64>

    /// The longest polling interval that the history supports.
    private static let pollingMax: Int64 = 300 * second
    /// A port without a poll in this time before the interval counts as never polled.
    private static let pollSearchTime: Int64 = 86_400 * second

    package init(_ reader: TrafficReader, _ report: FabricReport, _ survey: FabricSurvey, in interval: Range<Int64>) {
        self.reader = reader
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
    func run(on verdict: inout PathVerdict, filter: SampleFilter?) async throws {
        let timelines = try await CounterTimelines(of: verdict.ports, during: interval, in: reader.history)
        try await RecordedCounters(history: reader.history, interval: interval).check(&verdict, timelines, survey)
        let polled = try await portsWithPolls(among: verdict.ports, timelines)
        let missing = MissingPolls(at: polled, during: interval, timelines, report)
        verdict.add(timesWithoutCounters: missing.durations, during: interval)
        if missing.precedesRecording {
            verdict.unchecked.append("This interval begins before the first recorded counters")
        }
        try await addBursts(to: &verdict)
        try await addFaults(to: &verdict, missing)
        try await FindingDetails(reader: reader, survey: survey, interval: interval, filter: filter).add(to: &verdict)
        verdict.conclude()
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
        let earlier = try await CounterTimelines(of: unpolled, during: longer, in: reader.history)
        let neverPolled = Set(unpolled.filter { earlier.coverage(of: $0).times.isEmpty })
        return ports.filter { !neverPolled.contains($0) }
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
            links, during: interval, in: reader.history, now: survey.graph.time)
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
        let recorded = RecordedBursts(history: reader.history, covering: interval, portCount: outputs.count)
        let bursts = try await recorded.contention(at: outputs, survey)
        for port in verdict.ports { verdict.add(port.output.flatMap { bursts[$0] } ?? [], at: port) }
        if outputs.count > RecordedBursts.portsMax {
            verdict.unchecked.append(
                "Only \(RecordedBursts.portsMax) of \(outputs.count) ports were checked for bursts")
        }
        let shortestSeconds = 2 * recorded.step / second
        if !outputs.isEmpty, Double(shortestSeconds) > Burst.secondsMin {
            verdict.unchecked.append("Bursts of less than \(shortestSeconds) s show only in a shorter interval")
        }
    }
}
