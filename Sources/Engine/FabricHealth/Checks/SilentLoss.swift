// Judges silent loss: when it is a problem, how severe, and when it is over. The evidence is a difference between the
// packet counts of a link's ends, a dead link, a black hole, or a switch that is cut off.

internal import Bytes
internal import ShardEngine

package struct SilentLoss: Sendable {
    /// A sign that a port loses most of its traffic, where packet counts cannot measure that.
    struct Sign {
        let port: NetworkLocation, peer: NetworkLocation?
        let link: String?
        /// The end of the problem's ID.
        let variant: String
        /// The first and the latest observation.
        let start: Int64, last: Int64
        let pollingInterval: Int64
        let summary: String
    }

    package internal(set) var blackHoles: BlackHoles = BlackHoles()
    package internal(set) var cutOff: CutOffSwitches = CutOffSwitches()
    private var deadLinks: DeadLinks = DeadLinks()

    fileprivate static let criticalShare: Double = 0.01

    mutating func note(read devices: Set<Int>, in survey: FabricSurvey) {
        blackHoles.note(read: devices, in: survey)
        cutOff.note(read: devices, in: survey)
        deadLinks.note(read: devices, in: survey)
    }

    /// The losses besides the measured ones, which the survey retains for each link.
    func problems(in report: FabricReport) -> [FabricProblem] {
        let measured = Set(report.survey.problems.filter { $0.kind == .silentLoss }.map(\.location))
        let dead: [Sign] = deadLinks.signs(in: report.survey).filter { !measured.contains($0.port) }
        return (blackHoles.signs(in: report) + dead + cutOff.signs(in: report)).compactMap { sign in
            // Samples follow a change of the traffic within their window, and counters within two polls.
            let confirmationTime: Int64 = max(BlackHoles.window - second, silenceLimit(sign.pollingInterval))
            guard sign.last - sign.start >= confirmationTime else { return nil }
            var problem = FabricProblem(
                .silentLoss, .critical, at: sign.port, variant: sign.variant, start: sign.start, sign.summary)
            problem.peer = sign.peer
            problem.link = sign.link
            problem.findSubjects()
            return problem
        }
    }

    func check(_ check: Check, at end: Endpoint, polledSince start: Int64, in survey: FabricSurvey) -> CheckResult {
        let windows: [LossWindow] = survey.lossWindows[end] ?? []
        if let percent = check.magnitude {
            guard windows.showsRecovery(from: percent / 100) else { return .unknown }
            return .healthy(since: survey.lastLoss(towards: end) ?? start)
        }
        // One fault can give several signs in turn, so none may remain.
        let inventory: Inventory = survey.inventory
        if let latest = windows.first, latest.lost > latest.detectable { return .unknown }
        let isSentTo: Bool = survey.peers[end].map { inventory.counters($0)?.outputRate != 0 } ?? false
        if isSentTo, inventory.counters(end)?.inputRate == 0 { return .unknown }
        if cutOff.contains(inventory.devices[end.device].agent) { return .unknown }
        return blackHoles.isForwarding(end, in: survey) ? .healthy(since: start) : .unknown
    }
}

extension Inventory {
    func lossProblem(_ window: LossWindow, from sender: Endpoint, to receiver: Endpoint, link: String) -> FabricProblem
    {
        let share = window.lost / window.sent
        let (from, to) = (location(sender), location(receiver))
        var problem = FabricProblem(
            .silentLoss, share >= SilentLoss.criticalShare ? .critical : .warning, at: to,
            start: window.lossyPeriod.lowerBound,
            "\(share.percent) of the packets that \(from) sends do not arrive at \(to)",
            evidence: [
                "lossPercent": 100 * share, "detectablePercent": 100 * window.detectable / window.sent,
                "seconds": window.seconds,
                "sentPackets": window.sent.rounded(), "lostPackets": window.lost.rounded(),
            ])
        (problem.peer, problem.link) = (from, link)
        problem.findSubjects()
        return problem
    }
}
