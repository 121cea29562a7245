// The state of something that supplies the names of workloads, and the rule for its failure.

internal import Alerts
internal import Bytes
internal import Definitions
package import Supervision

package struct WorkloadSource: Sendable {
    package let name: String
    /// Of its latest attempt; nil before the first one.
    private let outcome: Result<Void, JobError>?

    static let kind = "workload_source_down"
    private static let label = "workloadSource"
    /// A restart of an API server is no incident. Unit: nanoseconds.
    private static let failureDurationMin: Int64 = 30_000_000_000

    package init(_ name: String, outcome: Result<Void, JobError>?) {
        self.name = name
        self.outcome = outcome
    }

    package init(_ name: String, job: JobStatus?) {
        let outcome: Result<Void, JobError> = job?.error.map { .failure(JobError($0)) } ?? .success(())
        self.init(name, outcome: (job?.runs ?? 0) > 0 ? outcome : nil)
    }

    /// nil if that is not known yet.
    package var isUp: Bool? { outcome.map { _ in condition == nil } }

    private var condition: AlertCondition? {
        guard case .failure(let error) = outcome else { return nil }
        var condition = AlertCondition(id: name, scope: name, severity: .warning, labels: [Self.label: name])
        condition.summary = "Failed to update workload names from \(name): \(error)".shortened(to: 1024)
        return condition
    }

    static func rule(for sources: [WorkloadSource], in set: DefinitionSet) -> AlertRule {
        let destinations = set.notifications.dictionary.compactMapValues(\.problems)
        var rule = AlertRule(.problem, name: kind, destinations: destinations)
        rule.conditions = sources.compactMap(\.condition)
        rule.duration = failureDurationMin
        return rule
    }

    static func recovery(of symptom: Symptom, among sources: [WorkloadSource], at now: Int64) -> Recovery? {
        guard let source = sources.first(where: { $0.name == symptom.condition.labels[label] }) else {
            return Recovery(at: now, because: "the source was disabled")
        }
        return source.isUp == true ? Recovery(at: now) : nil
    }
}
