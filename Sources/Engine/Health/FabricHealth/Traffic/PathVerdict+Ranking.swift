// Orders the findings of a verdict: causes before their effects, and then by what they have cost its traffic.

internal import AgentRecords
internal import Bytes

extension PathVerdict {
    /// The lowest is the most likely cause of harm to the traffic.
    private typealias Rank = (isEffect: Int, ownCost: Double, cost: Double, isMild: Int, isOfOthers: Int)

    /// Ranks the single occurrences, so that the worst ones can be examined further.
    package mutating func rank() {
        let causes: [FabricProblem] = Array(findings.filter { Self.rule(ofCause: $0) != nil }.prefix(Self.findingsMax))
        for (index, finding) in findings.enumerated() {
            findings[index].isSymptom = isStray(finding) || causes.contains { explains(finding, by: $0) }
        }
        sort()
    }

    /// Call it after the last check.
    package mutating func conclude() {
        // A burst adds nothing to the drops that it has caused, unless it is a collision.
        let others = Dictionary(grouping: findings.filter { !$0.isBurst }, by: \.congestedPort)
        findings.removeAll { burst in
            guard burst.isBurst, burst.kind == .saturation else { return false }
            return others[burst.congestedPort, default: []].contains { $0.period.overlaps(burst.period) }
        }
        rank()
        var repeats = Dictionary(grouping: findings, by: \.fault)
        findings = findings.compactMap { repeats.removeValue(forKey: $0.fault).map(FabricProblem.init(merging:)) }
        // The traffic's own drops are a part of their queue's discards.
        let criticalQueues: Set<Port> = Set(findings.filter { $0.severity == .critical }.compactMap(\.congestedPort))
        for (index, finding) in findings.enumerated() where finding.kind == .drops {
            if finding.congestedPort.map(criticalQueues.contains) == true { findings[index].severity = .critical }
        }
        sort()
        guard findings.count > Self.findingsMax else { return }
        unchecked.append("Only the first \(Self.findingsMax) of \(findings.count) findings are listed")
        findings.removeLast(findings.count - Self.findingsMax)
    }

    /// Whether its first finding is another fault than those of the opposite direction, and a worse one.
    package func isWorse(than other: PathVerdict) -> Bool {
        guard let own = findings.first else { return false }
        guard other.findings.first?.fault != own.fault else { return false }
        return other.ranks.first.map { ranks[0] < $0 } ?? true
    }

    private mutating func sort() {
        let ranks: [Rank] = ranks
        findings = findings.indices.ordered { ranks[$0] == ranks[$1] ? $0 < $1 : ranks[$0] < ranks[$1] }
            .map { findings[$0] }
    }

    private var ranks: [Rank] {
        let costs: [(own: Double, all: Double)] = findings.map { finding in
            let cost: Double = finding.cost(in: finding.seconds)
            return (cost.isFinite ? cost * ownShare(of: finding) : cost, cost)
        }
        let counted = zip(findings, costs).filter { $0.0.kind == .discards }.map { ($0.0.port, $0.1) }
        let discards = Dictionary(counted) { $0 < $1 ? $1 : $0 }
        return zip(findings, costs).map { finding, cost in
            // The traffic's own drops say more than the counter that includes them, and agents limit their reports.
            let isDrop: Bool = finding.kind == .drops
            let counter: (own: Double, all: Double) = isDrop ? discards[finding.port] ?? cost : cost
            return (
                finding.isSymptom ? 1 : 0, -max(cost.own, counter.own), -max(cost.all, counter.all),
                finding.severity == .critical || isDrop ? 0 : 1, isDrop ? 0 : 1
            )
        }
    }

    /// The largest part that the traffic can have in the harm at a port.
    private func ownShare(of finding: FabricProblem) -> Double {
        guard let bitsPerSecond, finding.kind != .drops else { return 1 }
        let all: Double = 8 * timelines(at: finding).compactMap { $0.mean(.octets) }.reduce(0, +)
        return all > bitsPerSecond ? bitsPerSecond / all : 1
    }

    /// A few drops are rarely the cause, and bridges drop flooded copies without a reason.
    private func isStray(_ finding: FabricProblem) -> Bool {
        guard finding.kind == .drops, finding.congestedPort == nil else { return false }
        return finding.severity < .critical || finding.reason == Drop.unknownReason && deadEnd == nil
    }

    private static func rule(ofCause cause: FabricProblem) -> CauseRule? {
        [CauseRule.ownCable, .storm, .routingLoop, .blackHole].first { $0.causes.contains(cause.kind) }
    }

    private func explains(_ effect: FabricProblem, by cause: FabricProblem) -> Bool {
        guard !effect.isOutage, !effect.isFlood, let rule = Self.rule(ofCause: cause) else { return false }
        guard rule.explains(effect.kind == .drops ? .discards : effect.kind) else { return false }
        let ports: [NetworkLocation?] = [cause.location, cause.peer] + cause.involved
        let isAtItsPort = ports.contains {
            $0?.agent == effect.location.agent && $0?.ifIndex == effect.location.ifIndex
        }
        guard isAtItsPort || cause.isFlood else { return false }
        // The fault began at some time since the previous poll.
        let polling: Int64 = pollingInterval(at: cause.location)
        let time: ClosedRange<Int64> = cause.start - polling...cause.period.upperBound
        return rule.onset(ofEffectsOf: time, period: polling).overlaps(effect.period)
    }
}

extension FabricProblem {
    /// One finding for the repeats of a fault. It has the summary and the flows of the worst one.
    /// - Parameter repeats: the worst first; at least one.
    fileprivate init(merging repeats: [FabricProblem]) {
        self = repeats[0]
        guard repeats.count > 1 else { return }
        occurrences = repeats.ordered { $0.start < $1.start }
        start = occurrences[0].start
        end = repeats.map(\.period.upperBound).max()
        severity = repeats.map(\.severity).reduce(severity, max)
        incident = repeats.lazy.compactMap(\.incident).first
        flows = repeats.lazy.compactMap(\.flows).first
        let total: Double = seconds
        harm = repeats.reduce(Harm()) { $0 + $1.harm.scaled(by: $1.seconds / total) }
    }
}
