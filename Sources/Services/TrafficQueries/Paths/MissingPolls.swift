// The times at which ports lack counters. They are evidence neither of health nor of a fault that was seen before.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History

struct MissingPolls {
    private let interval: Range<Int64>
    private var gaps: [SwitchPort: Intervals] = [:]
    /// The total of each port's gaps, including those that are shorter than a step.
    private(set) var durations: [SwitchPort: Int64] = [:]
    /// Whether the interval begins before the first poll of an agent.
    private(set) var precedesRecording: Bool = false

    init(
        at ports: [PathVerdict.Port], during requested: Range<Int64>, _ timelines: CounterTimelines,
        _ report: FabricReport
    ) {
        interval = requested.clamped(to: 0..<max(0, report.time))
        for port in ports {
            let key: SwitchPort = SwitchPort(port.agent, port.ifIndex)
            guard let due = report.timeWithPollsDue(at: key) else { continue }
            let polled = timelines.coverage(of: port)
            if interval.lowerBound < due.lowerBound, !polled.times.contains(interval.lowerBound) {
                precedesRecording = true
            }
            var expected: Intervals = Intervals(due).clamped(to: interval)
            // The time since the last poll counts only once the next one is overdue.
            if let end = expected.bounds?.upperBound, polled.times.bounds?.upperBound ?? 0 < end {
                expected.insert(end..<interval.upperBound)
            }
            // A very recent interval has no poll that is due, although the polls may have stopped long ago.
            if interval.lowerBound >= due.upperBound, polled.times.isEmpty, !report.survey.hasCounters(at: key) {
                expected.insert(interval)
            }
            let missing: Intervals = expected.subtracting(polled.times)
            gaps[key] = missing
            // Many interfaces of servers are never polled, and the switch counts the same packets.
            if polled.times.isEmpty, report.survey.isServer(port.agent) { continue }
            durations[key] = max(missing.duration, expected.duration - polled.duration)
        }
    }

    /// The part of a stored problem that polls can have shown; nil if the interval has it only in a gap.
    func observedPart(of problem: FabricProblem) -> FabricProblem? {
        var missing: Intervals = gaps(at: problem.location)
        // Either end shows that a link is down.
        if [.linkDown, .linkFlapping].contains(problem.kind), let peer = problem.peer {
            missing = missing.intersection(gaps(at: peer))
        }
        // The end of a problem is inclusive.
        let end: Int64 = min(problem.end ?? .max, interval.upperBound) + 1
        let claimed: Intervals = Intervals(from: problem.start, to: end).clamped(to: interval)
        guard !claimed.intersection(missing).isEmpty else { return problem }
        // The start of a problem was observed, even if the history no longer has that poll.
        let beginsInInterval: Bool = interval.contains(problem.start)
        guard let observed = claimed.subtracting(missing).bounds else { return beginsInInterval ? problem : nil }
        var part: FabricProblem = problem
        if !beginsInInterval { part.start = observed.lowerBound }
        part.end = observed.upperBound
        return part
    }

    private func gaps(at location: NetworkLocation) -> Intervals {
        guard let agent = location.agent, let ifIndex = location.ifIndex else { return Intervals() }
        return gaps[SwitchPort(agent, ifIndex)] ?? Intervals()
    }
}
