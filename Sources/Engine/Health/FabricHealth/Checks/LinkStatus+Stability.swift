// Checks a cable: whether it has failed, or has stayed up. Also decides whether a port is gone.

internal import AgentRecords
internal import Bytes

extension LinkStatus {
    /// A flapping link must be stable for this long.
    fileprivate static let stableTime: Int64 = 300 * second
    /// A port that its agent omits for this long has been deleted, or its breakout has changed.
    fileprivate static let removalTime: Int64 = 600 * second

    /// The near end, and the far end if it is a single port.
    var ends: [Endpoint] { [near.end] + (far.count == 1 ? [far[0].end] : []) }

    /// The finding of a verdict, before its impact is weighed; nil if the cable is up or its verdict is pending.
    func problem(of verdict: Verdict) -> FabricProblem? {
        let severity: FabricProblem.Severity = link == nil ? .warning : .critical
        return switch verdict {
        case .up, .pending: nil
        case .shutDown: problem(.info, "is administratively down")
        case .down, .explained: problem(severity, "is down")
        case .flapping(let flaps):
            problem(severity, "has gone down or up \(flaps.count) times in 10 minutes", flaps: flaps)
        }
    }

    private func problem(_ severity: FabricProblem.Severity, _ text: String, flaps: [Int64] = []) -> FabricProblem {
        let inventory: Inventory = report.survey.inventory
        let location: NetworkLocation = inventory.location(near.end)
        let peer = (ends.dropFirst().first ?? report.survey.link(at: near.end)?.peer).map(inventory.location)
        let subject: String = peer.map { "The link between \(location) and \($0)" } ?? location.description
        var problem = FabricProblem(
            flaps.isEmpty ? .linkDown : .linkFlapping, severity, at: location,
            start: flaps.first ?? since ?? report.time, "\(subject) \(text)",
            evidence: ["transitions": flaps.isEmpty ? .nan : Double(flaps.count), "endsDown": Double(down.count)])
        problem.link = link?.name
        problem.peer = peer
        return problem
    }
}

extension FabricReport {
    func isRemoved(_ end: Endpoint, since: Int64) -> Bool {
        let agent: IPAddress = survey.inventory.devices[end.device].agent
        guard polls(at: end).allSatisfy({ $0.polled <= since }) else { return false }
        guard wouldHavePolled(agent, since: since), let heard = liveness.heard(agent) else { return false }
        return heard.upperBound - max(heard.lowerBound, since) > LinkStatus.removalTime
    }

    /// A cable that is down without a problem is unknown: its verdict is pending.
    func checkCable(_ check: Check, at ends: [Endpoint]) -> CheckResult {
        let wasFlapping: Bool = check.kind == .linkFlapping
        let agents = ends.map { survey.inventory.devices[$0.device].agent }
        let polls = zip(ends, agents).map { end, agent in (agent: agent, poll: port(end)?.counters ?? PortPoll.unknown)
        }
        let current = polls.filter { $0.poll.status != .unknown && liveness.isReporting($0.agent, at: time) }.map(
            \.poll)
        if !check.isShutdown, let shut = current.first(where: { $0.status == .disabled }) {
            return .healthy(since: shut.statusSince, reason: "the port was shut down")
        }
        let cable: LinkStatus? = cables(at: ends[0]).first { $0.near.end == ends[0] }
        if let cable, let problem = cable.problem(of: cable.verdict), problem.kind == check.kind {
            return .failing(problem)
        }
        if current.contains(where: { $0.status != .up }) { return .unknown }
        if ends.contains(where: survey.inventory.isBlockedByLACP) { return .unknown }
        // A link that flaps is up at some polls.
        let peer = survey.link(at: ends[0])?.peer.map { survey.inventory.devices[$0.device].agent }
        let interval = max(liveness.pollingInterval(agents[0]), peer.map(liveness.pollingInterval) ?? 0)
        // Four more polls, so that a slow flap continues the incident of its first outage.
        let hold = wasFlapping ? LinkStatus.stableTime : interval / 2 * 7
        let isUp = polls.allSatisfy { agent, poll in
            if poll.status == .unknown { return wouldHavePolled(agent, since: check.since) }
            // It may have been down while its agent was not heard.
            let watched = max(poll.statusSince, liveness.heard(agent)?.lowerBound ?? .max)
            return poll.status == .up && poll.polled > check.since && poll.polled - watched > hold
        }
        // Which member of a LAG is at the other end is unknown, so only as many may have changed lately there as here.
        func unstableMembers(of lag: Endpoint?) -> Int {
            (lag.map(survey.inventory.physicalPorts) ?? []).compactMap { port($0)?.counters }.count {
                $0.hasChanged && $0.polled - $0.statusSince <= interval / 2 * 3
            }
        }
        let farLAG = ends.count == 1 ? survey.link(at: ends[0])?.peer : nil
        let isFarStable = unstableMembers(of: farLAG) <= unstableMembers(of: farLAG.flatMap { survey.peers[$0] })
        guard isUp, isFarStable, hold > 0, let since = current.map(\.statusSince).max() else { return .unknown }
        // A LAG member that LACP had blocked was up all the time.
        let hasChangedSince = wasFlapping || since > check.since - hold
        return .healthy(since: hasChangedSince ? since : check.since)
    }
}
