// Reads the findings of the past back from the incidents that have stored them.

internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth

extension Incident {
    func problems(in survey: FabricSurvey) -> [FabricProblem] {
        func location(_ stored: AlertLocation) -> FabricProblem.Location? {
            guard let agent = stored.agent else { return nil }
            return survey.inventory.location(agent: agent, ifIndex: stored.ifIndex)
        }
        return allSymptoms.compactMap { symptom -> FabricProblem? in
            let condition: AlertCondition = symptom.condition
            guard let kind = FabricProblem.Kind(rawValue: symptom.rule.name),
                let severity = FabricProblem.Severity(rawValue: condition.severity.rawValue),
                let port = location(condition.location)
            else { return nil }
            let magnitude: Magnitude? = Magnitude(of: kind, number: condition.magnitude)
            var problem = FabricProblem(
                kind, severity, at: port, variant: condition.labels["direction"], start: condition.since ?? start,
                symptom.summary, evidence: magnitude?.pathEvidence ?? [:])
            problem.peer = condition.peer.flatMap(location)
            problem.restoreInvolved(from: condition.subjects, floodedAgents: condition.floodedAgents, in: survey)
            problem.forwardingRate = condition.value
            problem.end = symptom.end ?? end
            // An incident stays open without evidence, but a finding does not.
            if problem.end == nil, symptom.state == .unknown { problem.end = max(problem.start, symptom.lastFailing) }
            problem.incident = id
            return problem
        }
    }
}
