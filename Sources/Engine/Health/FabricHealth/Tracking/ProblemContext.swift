// What incidents need to know about a problem beyond its location.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes

extension FabricReport {
    /// Names the LAG of a problem's port, alike at both ends. Open vSwitch and static bonds report none, so all cables
    /// between two switches count as one.
    package func bundle(of problem: FabricProblem) -> String? {
        guard let end = endpoint(problem.location) else { return nil }
        guard let peer = survey.link(at: end)?.peer else { return lag(of: problem.location)?.description }
        let cableCount = links(between: end, peer).reduce(0) { $0 + survey.inventory.physicalPorts($1.first).count }
        guard cableCount > 1, peer.device != end.device else { return nil }
        return [end, peer].map { survey.inventory.names[$0.device] }.ordered().joined(separator: " - ")
    }

    /// Whether all other cables between the two switches of a problem are down.
    package func isOnLastCable(_ problem: FabricProblem) -> Bool {
        guard let end = endpoint(problem.location), let peer = survey.link(at: end)?.peer else { return false }
        let nearEnds = links(between: end, peer).flatMap(\.ends).filter { $0.device == end.device }
        let others = nearEnds.flatMap(survey.inventory.physicalPorts).filter { $0 != end }
        return !others.contains { port($0)?.counters.status == .up }
    }

    private func links(between end: Endpoint, _ peer: Endpoint) -> [FabricLink] {
        survey.links.all(at: end.device).filter { $0.first.device == peer.device || $0.second?.device == peer.device }
    }

    /// Whether the port of a fault has missed its polls since, although its agent may be heard again.
    package func isOutdated(_ problem: FabricProblem) -> Bool {
        guard problem.episode != nil, let agent = problem.location.agent else { return false }
        guard let poll = endpoint(problem.location).flatMap(port)?.counters else { return false }
        let wasInterrupted = poll.polled < liveness.heard(agent)?.lowerBound ?? .min
        return wasInterrupted && time - poll.polled > silenceLimit(liveness.pollingInterval(agent))
    }
}
