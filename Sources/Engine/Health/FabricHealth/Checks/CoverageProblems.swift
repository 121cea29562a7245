// Reports the parts of a switch that have stopped while the rest is heard: a sub-agent, or packet sampling.

internal import AgentCoverage
internal import Bytes
internal import NetworkModel

struct CoverageProblems: Sendable {
    private let statuses: [SubAgentID: SubAgentStatus]
    private let faults: [SubAgentStatus]

    init(_ statuses: [SubAgentStatus] = []) {
        self.statuses = Dictionary(statuses.map { ($0.subAgentID, $0) }) { $0.since >= $1.since ? $0 : $1 }
        faults = self.statuses.values.filter { $0.state == .silent || $0.state == .unsampled }
    }

    func problems(in report: FabricReport) -> [FabricProblem] {
        [.subAgentSilent, .samplingStopped].flatMap { kind in faults.compactMap { check(kind, $0, in: report).problem }
        }
    }

    func check(_ check: Check, at agent: IPAddress, in report: FabricReport) -> CheckResult {
        guard case .subAgent(let number) = check.magnitude,
            let status = statuses[SubAgentID(agent: agent, subAgent: number)]
        else { return .unknown }
        return self.check(check.kind, status, in: report)
    }

    private func check(_ kind: FabricProblem.Kind, _ status: SubAgentStatus, in report: FabricReport) -> CheckResult {
        let (agent, subAgent) = (status.subAgentID.agent, status.subAgentID.subAgent)
        let location = report.location(agent: agent, ifIndex: nil)
        func failing(_ severity: FabricProblem.Severity, _ text: String) -> CheckResult {
            // The sub-agents of a server come and go with its applications.
            guard report.liveness.inventory.switches[agent]?.isSilent == false else { return .unknown }
            var problem = FabricProblem(
                kind, severity, at: location, variant: "\(subAgent)", start: status.since, text,
                evidence: ["subAgent": Double(subAgent)])
            // The sub-agents of a switch that fail in the same way have one cause.
            problem.subjects = [Subject.subAgents(kind, of: agent)]
            return .failing(problem)
        }
        return switch (status.state, kind) {
        case (.retired, _): .healthy(since: report.time, reason: "the sub-agent was retired or replaced")
        case (.sampling, _), (.heard, .subAgentSilent): .healthy(since: status.since)
        case (.unsampled, .subAgentSilent): .healthy(since: report.time)
        case (.unsampled, _):
            failing(.warning, "\(location) has stopped sending packet samples, although its counters show traffic")
        // Sub-agents may send to different ingest nodes.
        case (.silent, .subAgentSilent) where report.listeningSince != nil:
            failing(
                status.hasSampled ? .critical : .warning,
                "Sub-agent \(subAgent) of \(location) has stopped sending sFlow: a stack member or line card may be down"
            )
        case (.silent, _), (.heard, _): .unknown
        }
    }
}
