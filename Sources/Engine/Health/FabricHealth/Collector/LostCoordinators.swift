// Coordinators that have failed and left the leader without a standby. Nothing is missing yet, but the next failure is
// an outage.

internal import Bytes
internal import JSON
internal import NetworkModel

struct LostCoordinators: Sendable {
    /// Distinguishes the problem from the other ones of Weir itself.
    static let variant = "coordinators"
    /// A leader and a standby.
    private static let redundantCount = 2
    /// Kubernetes and systemd restart a crashed process in less time.
    private static let delay = 30 * second
    private static let namesMax = 5

    private var lost: Set<String> = []
    private var lostSince: Int64 = 0
    /// Whether the loss has outlasted the delay. It then remains after the cluster has dropped their registration,
    /// which restores no redundancy. Before that, they may only have been slow to deregister.
    private var isConfirmed = false
    /// Those whose incident an operator has closed.
    private var retired: Set<String> = []
    /// nil while fewer than `redundantCount` are known to be up.
    private var redundantSince: Int64?
    /// False while a new leader waits for the others to connect.
    private var areAllKnown = false

    /// - Parameter coordinators: see `CollectorStatus.coordinators`.
    mutating func update(_ coordinators: [String: CollectorStatus.CoordinatorState], at now: Int64) {
        let up = Set(coordinators.filter { $0.value == .up }.keys)
        let gone = Set(coordinators.filter { $0.value == .gone }.keys)
        areAllKnown = !up.isEmpty && !coordinators.values.contains(.unknown)
        if areAllKnown { retired.formIntersection(gone) }
        guard up.count < LostCoordinators.redundantCount else {
            (lost, isConfirmed) = ([], false)
            redundantSince = redundantSince ?? now
            return
        }
        redundantSince = nil
        if lost.isEmpty { lostSince = now }
        let failed = gone.subtracting(retired)
        if !failed.isEmpty || !isConfirmed { lost = failed }
        if !lost.isEmpty, now - lostSince >= LostCoordinators.delay { isConfirmed = true }
    }

    /// Accepts that the cluster has a single coordinator.
    mutating func retire() {
        retired.formUnion(lost)
        (lost, isConfirmed) = ([], false)
    }

    var result: CheckResult {
        if let redundantSince { return .healthy(since: redundantSince) }
        guard areAllKnown, isConfirmed else { return .unknown }
        let names = lost.ordered().prefix(LostCoordinators.namesMax).joined(separator: ", ")
        let others = lost.count > LostCoordinators.namesMax ? " and others" : ""
        let subject = lost.count == 1 ? "The coordinator \(names) is" : "The coordinators \(names)\(others) are"
        let problem = FabricProblem(
            .collectorDown, .warning, at: .collector, variant: LostCoordinators.variant, start: lostSince,
            "\(subject) down; the leader has no standby")
        return .failing(problem)
    }

    // MARK: Storing

    /// For the next leader; nil if there is nothing to remember.
    var record: JSONValue? {
        guard isConfirmed || !retired.isEmpty else { return nil }
        return .members([
            "lost": isConfirmed ? .array(lost.ordered().map(JSONValue.string)) : nil,
            "retired": .array(retired.ordered().map(JSONValue.string)),
        ])
    }

    mutating func restore(_ record: JSONValue?, at now: Int64) {
        func names(_ member: String) -> Set<String> {
            Set((record?.object?[member]?.elements ?? []).compactMap(\.text))
        }
        lost = names("lost")
        isConfirmed = !lost.isEmpty
        retired = names("retired")
        lostSince = now
    }
}

extension FabricProblem {
    /// Whether it says that the leader has no standby.
    package var isOfCoordinators: Bool { kind == .collectorDown && id.hasSuffix(":\(LostCoordinators.variant)") }
}
