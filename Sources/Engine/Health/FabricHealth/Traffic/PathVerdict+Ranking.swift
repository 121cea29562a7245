// Orders the findings of a verdict: causes before their effects, and then by what they have cost its traffic.

internal import AgentRecords
internal import Bytes

extension PathVerdict {
    /// The lowest is the most likely cause of harm to the traffic.
    private typealias Rank = (isEffect: Int, ownCost: Double, cost: Double, isMild: Int, isOfOthers: Int)

    /// The share of an outage's packets that is taken to be lost while routing or a LAG moves them to another link.
    private static let reroutingLoss: Double = 0.01
    /// Stray drops are fewer than this. Those without a reason are also stray below a share of the traffic.
    private static let strayPacketsMax: Double = 1_000
    private static let strayShareMax: Double = 0.05
    private static let fullPacketBits: Double = 8 * 1_500
    /// Flooding explains harm up to this multiple of its own packet rate.
    private static let floodingFactorMax: Double = 10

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
        joinDiscardsWithDrops()
        rank()
        // Loops and black holes make bridges flood, and the copies that others discard say nothing new.
        let forwarding: [FabricProblem] = Array(findings.filter(\.kind.isOfForwarding).prefix(Self.findingsMax))
        findings = findings.filter { finding in
            !finding.mayBeFloodedCopies || !forwarding.contains { explains(finding, by: $0) }
        }
        var repeats = Dictionary(grouping: findings, by: \.fault)
        findings = findings.compactMap { repeats.removeValue(forKey: $0.fault).map(FabricProblem.init(merging:)) }
        // The traffic's own drops are a part of their queue's discards, and have their severity.
        let queues = Dictionary(grouping: withPortDiscards.filter { $0.kind != .drops }, by: \.congestedPort)
        for (index, finding) in findings.enumerated() where finding.kind == .drops {
            guard let port = finding.congestedPort else { continue }
            let counted: [FabricProblem] = queues[port, default: []].filter {
                $0.kind == .discards || $0.severity == .critical
            }
            findings[index].severity = counted.map(\.severity).max() ?? finding.severity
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

    /// The findings, followed by the discards that they include.
    private var withPortDiscards: [FabricProblem] { findings + findings.flatMap(\.portDiscards) }

    private var ranks: [Rank] {
        let all: [FabricProblem] = withPortDiscards
        let sampled: [FabricProblem] = findings.filter { $0.isSampled && !$0.isSymptom }
        let sampledCosts = Dictionary(sampled.map { ($0.port, $0.cost(in: $0.seconds)) }, uniquingKeysWith: +)
        let costs: [(own: Double, all: Double)] = all.map { finding in
            let cost: Double = finding.cost(in: finding.seconds)
            // Samples measure the traffic's part in a port's discards.
            if finding.kind == .discards, let own = sampledCosts[finding.port] { return (own, cost) }
            return (cost.isFinite ? cost * ownShare(of: finding) : cost, cost)
        }
        let counted = zip(all, costs).filter { $0.0.kind == .discards }.map { ($0.0.port, $0.1) }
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
        let share: Double = all > bitsPerSecond ? bitsPerSecond / all : 1
        return finding.isOutage && hasDetour(around: finding) ? Self.reroutingLoss * share : share
    }

    /// Whether the traffic also leaves or enters a switch of a failed link by another link.
    private func hasDetour(around outage: FabricProblem) -> Bool {
        guard let peer = outage.peer else { return false }
        return [outage.location, peer].contains { end in
            let atSwitch: [Port] = ports.filter { $0.agent == end.agent }
            guard let failed = atSwitch.first(where: { $0.ifIndex == end.ifIndex }) else { return false }
            return atSwitch.contains { other in
                let isLinked: Bool = survey.neighbor(of: other.agent, other.ifIndex) != nil
                return isLinked && other != failed && other.isOutput == failed.isOutput
            }
        }
    }

    /// A few drops are rarely the cause, and bridges drop flooded copies without a reason.
    private func isStray(_ finding: FabricProblem) -> Bool {
        guard finding.kind == .drops, finding.congestedPort == nil else { return false }
        let isFew: Bool = finding.cost(in: finding.seconds) < Self.strayPacketsMax
        guard finding.mayBeFloodedCopies, deadEnd == nil else { return isFew && finding.severity < .critical }
        let trafficRate: Double = (bitsPerSecond ?? 0) / Self.fullPacketBits
        return isFew || (finding.harm.lostPerSecond ?? 0) < Self.strayShareMax * trafficRate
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
        guard isAtItsPort && !cause.isFlood || isFlooding(of: cause, enoughFor: effect) else { return false }
        // The fault began at some time since the previous poll.
        let polling: Int64 = pollingInterval(at: cause.location)
        let time: ClosedRange<Int64> = cause.start - polling...cause.period.upperBound
        return rule.onset(ofEffectsOf: time, period: polling).overlaps(effect.period)
    }

    /// Flooding fills queues and leaves copies to be dropped anywhere, but it causes no drops by an ACL or an MTU.
    private func isFlooding(of cause: FabricProblem, enoughFor effect: FabricProblem) -> Bool {
        let mayBeCongestion: Bool = effect.isOfFullQueue || (effect.reason ?? Drop.unknownReason) == Drop.unknownReason
        let isPlausible: Bool = cause.isFlood ? mayBeCongestion : cause.kind == .blackHole && effect.mayBeFloodedCopies
        guard isPlausible else { return false }
        guard let flooded = cause.harm.packetsPerSecond, let harmed = effect.harm.packetsPerSecond else { return true }
        return harmed <= Self.floodingFactorMax * flooded
    }
}

extension FabricProblem {
    fileprivate var mayBeFloodedCopies: Bool { kind == .drops && reason == Drop.unknownReason }

    /// Whether packet samples show these drops. Notifications give only a lower bound.
    fileprivate var isSampled: Bool { kind == .drops && evidence.contains { $0.name == "sampled" && $0.value > 0 } }

    /// One finding for the repeats of a fault. It has the flows of the worst one, and the highest rate of any.
    /// - Parameter repeats: the worst first; at least one.
    fileprivate init(merging repeats: [FabricProblem]) {
        self = repeats[0]
        guard repeats.count > 1 else { return }
        let highest: FabricProblem = repeats.reduce(self) { $1.level ?? 0 > $0.level ?? 0 ? $1 : $0 }
        if kind == .errors || kind == .discards { adoptRate(of: highest) }
        occurrences = repeats.ordered { $0.start < $1.start }
        start = occurrences[0].start
        end = repeats.map(\.period.upperBound).max()
        severity = repeats.map(\.severity).reduce(severity, max)
        incident = repeats.lazy.compactMap(\.incident).first
        flows = repeats.lazy.compactMap(\.flows).first
        portDiscards = repeats.flatMap(\.portDiscards)
        let total: Double = seconds
        harm = repeats.reduce(Harm()) { $0 + $1.harm.scaled(by: $1.seconds / total) }
    }

    /// A summary says "up to", so it must not state a lower rate than that of a shorter repeat.
    private mutating func adoptRate(of other: FabricProblem) {
        let worst: FabricProblem = self
        self = other
        isSymptom = worst.isSymptom
        guard reason == nil, let known = worst.reason else { return }
        reason = known
        summary += ": \(Drop.cause(known))"
    }
}
