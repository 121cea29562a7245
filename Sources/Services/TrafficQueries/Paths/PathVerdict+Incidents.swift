// Adds the faults of the past to a verdict.

internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth

extension PathVerdict {
    mutating func add(_ incident: Incident, during interval: Range<Int64>) {
        for symptom in incident.allSymptoms
        where symptom.condition.since ?? .min < interval.upperBound && symptom.end ?? .max >= interval.lowerBound {
            let condition = symptom.condition
            guard let kind = FabricProblem.Kind(rawValue: symptom.rule.name),
                let severity = FabricProblem.Severity(rawValue: condition.severity.rawValue)
            else { continue }
            let ends = [condition.location, condition.peer].compactMap { end -> (agent: IPAddress, ifIndex: UInt32?)? in
                guard let end, let agent = end.agent.flatMap({ IPAddress($0) }) else { return nil }
                return (agent, end.ifIndex.flatMap { UInt32($0) })
            }
            add(
                kind, severity, at: ends, isOutput: condition.labels["direction"] == "out",
                summary: symptom.summary,
                incident: incident.id)
        }
    }
}
