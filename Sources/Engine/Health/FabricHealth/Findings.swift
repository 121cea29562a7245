// What checks return, and which of their findings affect a port. Verdicts, the port page and the suspects of GPU jobs
// all select their findings here.

package import AgentRecords
package import Alerts
package import Bytes
internal import NetworkModel

/// The result of checking one object for one interval.
package enum CheckResult: Equatable, Sendable {
    indirect case failing(FabricProblem)
    /// - Parameter reason: why the check does not apply, if the object has not simply passed it.
    case healthy(since: Int64, reason: String? = nil)
    case unknown

    /// The finding of a check that fails.
    package var problem: FabricProblem? { if case .failing(let problem) = self { problem } else { nil } }
    package var isHealthy: Bool { if case .healthy = self { true } else { false } }

    /// The result with the start of an earlier finding, for checks whose evidence shows only the present.
    package func continuing(_ earlier: CheckResult?) -> CheckResult {
        guard var problem, let known = earlier?.problem, known.id == problem.id else { return self }
        problem.start = known.start
        return .failing(problem)
    }
}

package struct Findings: Sendable {
    private let problems: [FabricProblem]
    /// Indices in `problems`. A switch has the ifIndex 0.
    private var atPort: [SwitchPort: [Int]] = [:]

    package init(_ problems: [FabricProblem], during interval: Range<Int64>? = nil, _ survey: FabricSurvey) {
        self.problems = problems.filter { interval.map($0.overlaps) ?? true }
        for (index, problem) in self.problems.enumerated() {
            let peer: NetworkLocation? = problem.kind.affectsBothEnds ? problem.peer : nil
            for case let location? in [problem.location, peer] + problem.involved {
                guard let agent = location.agent else { continue }
                let port: SwitchPort = SwitchPort(agent, location.ifIndex ?? 0)
                for affected in Set([port] + survey.members(of: port)) { atPort[affected, default: []].append(index) }
            }
        }
    }

    package var isEmpty: Bool { problems.isEmpty }

    /// The problems that affect traffic through these ports, in their original order.
    package func affecting(inputs: Set<SwitchPort>, outputs: Set<SwitchPort>) -> [FabricProblem] {
        var found: Set<Int> = []
        for (ports, isOutput) in [(inputs, false), (outputs, true)] {
            for port in ports {
                found.formUnion(atPort[SwitchPort(port.agent, 0)] ?? [])
                found.formUnion((atPort[port] ?? []).filter { problems[$0].affectsOutput != !isOutput })
            }
        }
        return found.ordered().map { problems[$0] }
    }
}

extension FabricProblem.Kind {
    fileprivate var affectsBothEnds: Bool {
        [.linkDown, .linkFlapping, .opticalPower, .pfcPause, .blackHole].contains(self)
    }
}

extension FabricProblem {
    package var isFlood: Bool { CauseRule.storm.causes.contains(kind) }

    /// The agents that a loop or a storm has flooded, as its incident stores them.
    package var floodedAgents: [IPAddress] { involved.filter { $0.ifIndex == nil }.compactMap(\.agent) }

    /// The packets per second that a loop, a storm or a black hole affects, as its incident stores them.
    package var forwardingRate: Double? {
        get { kind.isOfForwarding ? harm.packetsPerSecond : nil }
        set {
            guard kind.isOfForwarding else { return }
            harm = isFlood ? Harm(endangeredPerSecond: newValue) : Harm(lostPerSecond: newValue)
        }
    }

    /// Takes the ports of a loop, or the switches of a storm, from what its incident has stored.
    package mutating func restoreInvolved(
        from subjects: [AlertSubject], floodedAgents: [IPAddress] = [], in survey: FabricSurvey
    ) {
        guard kind.isOfForwarding else { return }
        involved = subjects.compactMap(\.port).map {
            survey.inventory.location(agent: $0.agent, ifIndex: isFlood ? nil : $0.ifIndex)
        }
        involved += floodedAgents.map { survey.inventory.location(agent: $0, ifIndex: nil) }
    }

    /// Whether the problem affects the output of its port rather than the input; nil if it affects both.
    var affectsOutput: Bool? {
        switch kind {
        case .silentLoss, .errors, .discards, .drops, .saturation: id.hasSuffix(":out")
        case .hashCollision: true
        default: nil
        }
    }

    fileprivate func overlaps(_ interval: Range<Int64>) -> Bool {
        start < interval.upperBound && end ?? .max >= interval.lowerBound
    }
}
