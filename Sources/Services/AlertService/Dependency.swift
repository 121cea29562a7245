// The state of something outside Weir that a feature needs, and the rule for its failure.

internal import Alerts
internal import Bytes
internal import Definitions
internal import History
package import Supervision

package struct Dependency: Sendable {
    /// By the kind of its incidents.
    package enum Kind: String, CaseIterable, Sendable {
        case workloadSource = "workload_source_down"
        case historyStorage = "history_storage_failing"
        case netBox = "netbox_failing"

        fileprivate var label: String {
            switch self {
            case .workloadSource: "workloadSource"
            case .historyStorage: "storage"
            case .netBox: "netbox"
            }
        }

        fileprivate func failure(of name: String) -> String {
            switch self {
            case .workloadSource: "Failed to update workload names from \(name)"
            case .historyStorage where name == StorageKind.usage.rawValue: "The history has too little room for bills"
            case .historyStorage where name == HistoryStorageMonitor.facts: "The dated facts are near their size limit"
            case .historyStorage: "The history's \(name) is failing"
            case .netBox: "Failed to import from NetBox at \(name)"
            }
        }
    }

    package let kind: Kind
    package let name: String
    /// Of its latest attempt; nil if that is unknown.
    private let outcome: Result<Void, JobError>?

    /// A restart of a server is no incident. Unit: nanoseconds.
    private static let failureDurationMin: Int64 = 30_000_000_000

    package init(_ kind: Kind, _ name: String, outcome: Result<Void, JobError>?) {
        self.kind = kind
        self.name = name
        self.outcome = outcome
    }

    package init(_ kind: Kind, _ name: String, job: JobStatus?) {
        let outcome: Result<Void, JobError> = job?.error.map { .failure(JobError($0)) } ?? .success(())
        self.init(kind, name, outcome: (job?.runs ?? 0) > 0 ? outcome : nil)
    }

    /// nil if that is not known yet.
    package var isUp: Bool? { outcome.map { _ in condition == nil } }

    private var condition: AlertCondition? {
        guard case .failure(let error) = outcome else { return nil }
        var condition = AlertCondition(id: name, scope: name, severity: .warning, labels: [kind.label: name])
        condition.summary = "\(kind.failure(of: name)): \(error)".shortened(to: 1024)
        return condition
    }

    static func rules(for dependencies: [Dependency], in set: DefinitionSet) -> [AlertRule] {
        let destinations = set.notifications.dictionary.compactMapValues(\.problems)
        return Kind.allCases.map { kind in
            var rule = AlertRule(.problem, name: kind.rawValue, destinations: destinations)
            rule.conditions = dependencies.filter { $0.kind == kind }.compactMap(\.condition)
            rule.duration = failureDurationMin
            return rule
        }
    }

    static func recovery(of symptom: Symptom, among dependencies: [Dependency], at now: Int64) -> Recovery? {
        guard let dependency = dependencies.first(where: { $0.name == symptom.condition.labels[$0.kind.label] }) else {
            return Recovery(at: now, because: "it is no longer in use")
        }
        return dependency.isUp == true ? Recovery(at: now) : nil
    }
}
