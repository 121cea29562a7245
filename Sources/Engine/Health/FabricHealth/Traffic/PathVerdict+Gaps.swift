// The times of a verdict that were not observed: outages of Weir, missing polls, and the time between two polls.

package import AgentRecords
internal import Bytes
internal import NetworkModel

extension PathVerdict {
    /// The share of a long interval that may be unobserved in a healthy verdict.
    private static let missedShareMax: Double = 0.05
    /// The unobserved time that rules out a healthy verdict, however long the interval is.
    private static let missedTimeMax: Int64 = 300 * second

    /// - Parameter outages: the times in which Weir did not receive all datagrams.
    package mutating func add(collectorOutages outages: [Range<Int64>], during interval: Range<Int64>) {
        let missed: Int = min(interval.count, outages.reduce(0) { $0 + $1.clamped(to: interval).count })
        guard missed > 0 else { return }
        add(missed: missed, of: interval, "Weir did not receive all sFlow for")
    }

    /// - Parameter times: how long each port lacks counters that were due. Unit: nanoseconds.
    package mutating func add(timesWithoutCounters times: [SwitchPort: Int64], during interval: Range<Int64>) {
        // Less is the rounding of the polls' durations.
        let gaps: [SwitchPort: Int64] = times.filter { $0.value >= second }
        guard let longest = gaps.values.max() else { return }
        let names: [String] = gaps.keys.map {
            survey.inventory.location(agent: $0.agent, ifIndex: $0.ifIndex).description
        }
        let text: String = "The counters of \(Self.list(names)) are missing for\(gaps.count > 1 ? " up to" : "")"
        add(missed: Int(longest), of: interval, text)
    }

    private mutating func add(missed: Int, of interval: Range<Int64>, _ cause: String) {
        let text: String = "\(cause) \((Double(missed) / 1e9).rounded(.up).brief) s of this interval"
        unchecked.append(text)
        // A restart is tolerated, unless it takes most of the interval.
        let restart: Int = min(Int(CollectorHealth.delay), interval.count / 2)
        let tolerated: Int = min(Int(Self.missedShareMax * Double(interval.count)), Int(Self.missedTimeMax))
        guard missed >= max(restart, tolerated) else { return }
        silence = "\(text), so the path cannot be checked"
    }

    /// Adds the outages that the first poll after the interval has shown. The recorded status is down from the poll
    /// before that one, because the link may have failed at any time between them.
    package mutating func add(outagesAfter interval: Range<Int64>, among problems: [FabricProblem]) {
        let later = problems.filter { $0.isOutage && $0.start >= interval.upperBound }
        let backdated: [FabricProblem] = later.map { outage in
            var problem: FabricProblem = outage
            problem.start -= pollingInterval(at: outage.location)
            problem.severity = min(outage.severity, .warning)
            problem.summary = "The link at \(outage.location) went down in this interval or before the next poll"
            return problem
        }
        add(backdated, during: interval)
    }

    package func pollingInterval(at location: NetworkLocation) -> Int64 {
        let device: Int? = location.agent.flatMap { survey.inventory.indexOfAgent[$0] }
        return device.map { survey.inventory.devices[$0].pollingInterval } ?? 0
    }
}

extension FabricReport {
    /// The time by which a poll may be late.
    private static let pollDelayMax: Int64 = 5 * second

    /// The time that a port's polls should cover by now; nil if its agent has not polled for long enough.
    package func timeWithPollsDue(at port: SwitchPort) -> Range<Int64>? {
        guard let index = survey.inventory.indexOfAgent[port.agent] else { return nil }
        let device: DeviceState = survey.inventory.devices[index]
        // The stored record outlasts the agent's shard.
        let stored = liveness.inventory.switches[port.agent]
        let polling: Int64 = max(device.pollingInterval, stored?.pollingInterval ?? 0)
        guard polling > 0 else { return nil }
        let wait: Int64 = polling + Self.pollDelayMax
        let start: Int64 = (stored?.firstSeen ?? device.firstArrival) + wait
        return start < time - wait ? start..<time - wait : nil
    }
}

extension FabricSurvey {
    /// Whether the port has been polled, and that poll has not expired.
    package func hasCounters(at port: SwitchPort) -> Bool {
        guard let end = inventory.endpoint(port.agent, port.ifIndex), let poll = inventory.counters(end) else {
            return false
        }
        return poll.status != .unknown
    }
}
