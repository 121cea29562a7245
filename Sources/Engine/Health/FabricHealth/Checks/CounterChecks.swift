// Checks the counters of a port for an interval: the latest polls, or recorded ones. Both apply the shards' limits.

internal import AgentRecords
internal import Bytes

extension FabricReport {
    /// The number of polls that prove a port healthy although its rates are missing or near a limit.
    private static let inconclusivePollsMax: Int64 = 10
    /// A checkpoint leaves a job's links idle for this long, and an idle link has no errors.
    private static let checkpointTime: Int64 = 60 * second
    /// Cached counters make a saturated port seem this much less utilized at some polls.
    private static let saturationMargin: Double = 0.15

    /// The latest polls of a port, or of the members of a LAG.
    func polls(at end: Endpoint) -> [PortPoll] {
        survey.inventory.physicalPorts(end).compactMap(survey.inventory.counters)
    }

    /// - Parameter judge: is called if the polls of the first end could have shown the problem, with their start.
    func checkPolls(_ check: Check, at ends: [Endpoint], judge: (Int64) -> CheckResult) -> CheckResult {
        let agent: IPAddress = survey.inventory.devices[ends[0].device].agent
        let polls: [PortPoll] = polls(at: ends[0])
        guard let polled = polls.map(\.polled).max(), polled > check.since else { return .unknown }
        if ends.contains(where: { survey.inventory.counters($0)?.status == .disabled }) {
            return .healthy(since: polled, reason: "the port was shut down")
        }
        let up: [PortPoll] = polls.filter { $0.status == .up }
        guard !up.isEmpty else { return .unknown }
        let interval: Int64 = liveness.pollingInterval(agent)
        let longWait: Int64 = Self.inconclusivePollsMax * interval
        // Time in which the agent did not report proves nothing.
        let observedSince: Int64 = max(check.since, liveness.heard(agent)?.lowerBound ?? time)
        let hasTwoRates: Bool = up.allSatisfy { poll in
            guard !poll.outputRate.isNaN, !poll.previousOutputRate.isNaN else { return false }
            return poll.polled - poll.statusSince > liveness.pollingCycle(agent)
        }
        let hasWaited: Bool = up.allSatisfy { $0.polled - max($0.statusSince, observedSince) > longWait }
        guard hasTwoRates || interval > 0 && hasWaited else { return .unknown }
        let mayBeIdle: Bool = survey.hasRDMA && polled - observedSince < Self.checkpointTime
        if mayBeIdle, [.errors, .discards, .pfcPause].contains(check.kind) { return .unknown }
        let nearlyFull: Float = Float(CounterLimits.saturation.lowerBound - Self.saturationMargin)
        let isNearlyFull: Bool = up.contains {
            max(($0.outputRate + $0.previousOutputRate) / 2, $0.inputRate) > nearlyFull * $0.speed
        }
        if check.kind == .saturation, isNearlyFull, polled - observedSince < longWait { return .unknown }
        return judge(polled - 2 * interval)
    }
}

extension FabricSurvey {
    func checkCounters(of port: PathVerdict.Port, during interval: Range<Int64>, _ peaks: PathVerdict.Peaks)
        -> [(FabricProblem.Kind, CheckResult)]
    {
        let location: NetworkLocation = inventory.location(agent: port.agent, ifIndex: port.ifIndex)
        let direction: String = port.isOutput ? "output" : "input"
        let start: Int64 = interval.lowerBound
        func failing(_ kind: FabricProblem.Kind, _ summary: String, rate: Double = .nan) -> CheckResult {
            .failing(
                FabricProblem(
                    kind, .warning, at: location, variant: port.isOutput ? "out" : "in", start: start, summary,
                    evidence: ["packetsPerSecond": rate]))
        }
        func loss(_ kind: FabricProblem.Kind, _ rate: Double?, _ limit: CounterLimits.Loss) -> CheckResult {
            let countsLoss: Bool = inventory.indexOfAgent[port.agent].map(inventory.countsCapturedPackets) != true
            guard let rate, countsLoss else { return .unknown }
            guard limit.isReached(by: rate, of: peaks.packets ?? 0) else { return .healthy(since: start) }
            let summary: String = "Up to \(rate.brief) \(direction) \(kind.rawValue) per second at \(location)"
            return failing(kind, summary, rate: rate)
        }
        func saturation() -> CheckResult {
            let load: Double = (peaks.utilization ?? .infinity) / 100
            guard load <= CounterLimits.saturation.upperBound else { return .unknown }
            guard load >= CounterLimits.saturation.lowerBound else { return .healthy(since: start) }
            if inventory.endpoint(port.agent, port.ifIndex).map(carriesRDMA) == true {
                return .healthy(since: start, reason: "\(location) ran at line rate, which is normal for RDMA")
            }
            return failing(.saturation, "Congestion at \(location): up to \(load.percent) \(direction) utilization")
        }
        return [
            (.discards, loss(.discards, peaks.discards, CounterLimits.discards)),
            (.errors, loss(.errors, peaks.errors, CounterLimits.errors)),
            (.saturation, saturation()),
        ]
    }
}
