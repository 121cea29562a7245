// An attack: its target and kind, its rates, and the actions taken against it.

package import Bytes
package import Packets

/// Identifies an attack.
package struct AttackKey: Hashable, Sendable {
    package enum Scope: String, CaseIterable, Sendable {
        /// Traffic to the target.
        case target
        /// Traffic to all prefixes of the group whose first prefix is the target.
        case group
        /// Traffic from the target, a protected host, to the outside.
        case outgoing
    }

    package let target: AddressPrefix
    package let kind: FloodKind
    package let scope: Scope

    package init(_ target: AddressPrefix, _ kind: FloodKind, _ scope: Scope = .target) {
        self.target = target
        self.kind = kind
        self.scope = scope
    }

    /// Every sample is looked up by its key, and the synthesized function would hash the name of the scope.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(target.address)
        hasher.combine(UInt32(truncatingIfNeeded: target.length))
        hasher.combine(kind)
    }

    /// Such as `ntp_203.0.113.7`; valid as part of a definition's name.
    package var name: String { "\(kind.name)_\(target.namePart)\(scope == .target ? "" : "_\(scope.rawValue)")" }

    package init?(name: String) {
        var parts = name.split(separator: "_").map(String.init)
        let scope = parts.last.flatMap { Scope(rawValue: $0) }
        if scope != nil { parts.removeLast() }
        guard let kind = parts.first.flatMap({ FloodKind(name: $0) }),
            let target = AddressPrefix(String(parts.dropFirst().joined(separator: "/").map { $0 == "-" ? ":" : $0 }))
        else { return nil }
        self.init(target, kind, scope ?? .target)
    }
}

extension AddressPrefix {
    /// The prefix in characters that names of definitions may have.
    var namePart: String { String(description.lowercased().map { $0 == ":" ? "-" : $0 == "/" ? "_" : $0 }) }
}

package struct Attack: Sendable {
    /// What an operator has decided.
    package enum Decision: Sendable { case none, mitigate, ignore }

    /// The rate at a time, for charts.
    package struct Moment: Hashable, Sendable {
        /// Unit: seconds since the Unix epoch, as are all times.
        package let time: Double
        package let packets: Double
        package let bits: Double
    }

    /// An action that was taken from a time on.
    package struct Step: Hashable, Sendable {
        package let time: Double
        /// nil: the mitigation was withdrawn.
        package let action: Policy.Action?
        /// The BGP neighbors that were sent its rules or routes.
        package internal(set) var routers: Set<String> = []
    }

    package let key: AttackKey
    package internal(set) var group: String
    package internal(set) var thresholds: Thresholds
    package let began: Double
    /// When the rate was last above the thresholds.
    package internal(set) var seen: Double
    package internal(set) var ended: Double?
    private(set) var current: RateEstimate
    /// It falls when a more precise estimate replaces one that was too high.
    private(set) var highest: RateEstimate
    /// The highest rate over about ten seconds. The estimate that proves the most over a few seconds is an early one
    /// as often as a high one, so `highest` alone can be below the attack's mean.
    private var sustained = RateEstimate()
    /// Traffic of the same kind before the attack, which a rule drops as well. nil if unknown.
    package internal(set) var usual: Load?
    /// One for each second, starting before the attack.
    package private(set) var moments: [Moment] = []
    package internal(set) var decision = Decision.none
    package private(set) var steps: [Step] = []

    /// The tunnel inside which it was last proven.
    package internal(set) var tunnel: Tunnel?
    /// Whether only the inner headers of learned tunnels prove it. A patient attacker can forge such a tunnel.
    var isUnverified = false
    /// Whether only a sum over inferred entry ports proves it. A wrong inference must not trigger a mitigation.
    var isInferred: Bool = false
    /// For an attack on an endpoint: the tunnel whose outer addresses most of it has.
    var resembledTunnel: Tunnel?
    /// For a flood of tunnel packets: whether it has too many outer sources to be a real tunnel.
    var hasManySources = false
    /// Why its mitigation could cut off a tunnel that is not declared.
    var tunnelRisk: TunnelRisk?
    /// The tunnels whose packets a filter for its target and kind would match too.
    var exposedTunnels: [Tunnel] = []
    /// The detector's `suspension`, if the attack needs approval because of it.
    var suspension: String?
    /// Whether it is proven only with samples whose sampling rate is suspected.
    var isRateUncertain = false

    /// What limits its mitigation, for the operator.
    package var warning: String? {
        let suspended: String? = suspension.map { "automatic mitigation is suspended, so it needs approval: \($0)" }
        let warnings: [String] = [rateWarning, tunnelWarning, inferenceWarning, suspended].compactMap(\.self)
        return warnings.isEmpty ? nil : warnings.joined(separator: "; ")
    }

    var focus = Focus()
    /// The share of the thresholds at which traffic outside the focus widens the rule.
    var leakShare = 0.5
    /// Once widened, a rule is never narrowed again.
    var isWidened = false
    /// Whether another process detected it, and this one has not seen it yet.
    var isUnseen = false
    /// See ``FloodKind/omittedUDPPorts``.
    var usesOmittedPorts = false
    /// Whether an agent has reported that it dropped packets of the attack.
    var hasDiscardedSamples = false
    var escalation = Escalation()
    /// Since when this process knows that it is real; earlier attacks get their rules first. nil for one that is known
    /// only from the event log, where a user's threshold can put similar events.
    var confirmed: Double?
    /// Whether an event has reported it, and the excess of its peak at the latest one.
    package internal(set) var isReported = false
    var reportedExcess = 0.0
    /// Whether `maxRules` leaves no room for its rules.
    package internal(set) var isOverBudget = false
    /// Whether it stands for all attacks of its kind inside its target.
    var coversTarget = false
    /// The link through which it arrives: before the attack, and now.
    private var linkBefore: LinkUse?
    private var link: LinkUse?

    /// Ten minutes.
    private static let momentsMax = 600
    private static let stepsMax = 100

    init(_ key: AttackKey, group: String, thresholds: Thresholds, estimate: RateEstimate, began: Double) {
        self.key = key
        self.group = group
        self.thresholds = thresholds
        self.began = began
        current = estimate
        highest = estimate
        seen = began
        reportedExcess = thresholds.excess(of: estimate.rate)
    }

    package var load: Load { current.rate }
    package var peak: Load { highest.rate.joined(with: sustained.rate).joined(with: load) }
    /// The relative half-widths of their 95 % confidence intervals; nil if unknown.
    package var loadError: Double? { current.error }
    package var peakError: Double? { peakEstimate.error }
    /// Whether the attack is so new that its rates may be much higher.
    package var isRateMinimum: Bool { peakEstimate.isMinimum }
    private var peakEstimate: RateEstimate {
        let past = sustained.rate.packets > highest.rate.packets ? sustained : highest
        return load.packets > past.rate.packets ? current : past
    }

    /// The current rate as a multiple of the thresholds. The number of sources is an estimate that thresholds do not
    /// apply to.
    var excess: Double { thresholds.excess(of: Load(packets: load.packets, bits: load.bits)) }

    /// What the samples cannot show while routers apply a mitigation.
    package var mitigationWarning: String? {
        guard action != nil, !hasDiscardedSamples else { return nil }
        if excess < 1 {
            return "the attack may continue unseen if all agents sample behind the filter"
        }
        guard escalation.level > 0 else { return nil }
        return "the escalation may be unnecessary if all agents sample in front of the filter, "
            + "because none marks packets as discarded"
    }

    /// The current action.
    package var action: Policy.Action? { steps.last?.action }

    /// The multiple of the thresholds below which the rate must provably be for the attack to end.
    var endLevel: Double {
        let peak = thresholds.excess(of: Load(packets: peak.packets, bits: peak.bits))
        let levels = CalmEvidence.levels
        return isUnseen ? levels.upperBound : min(levels.upperBound, max(levels.lowerBound, peak / 2))
    }

    /// Whether its samples are left out when wider targets are tested.
    var explainsItsTraffic: Bool { confirmed != nil && !isOverBudget }

    mutating func record(_ action: Policy.Action?, at now: Double) {
        if steps.count >= Attack.stepsMax { steps.removeFirst() }
        steps.append(Step(time: now, action: action))
    }

    mutating func recordProof(of estimate: RateEstimate) {
        if isUnseen { (isUnseen, highest) = (false, highest.joined(with: estimate)) }
    }

    mutating func record(_ estimate: RateEstimate) {
        current = estimate
        // The estimate that began the attack lacks the rest of that poll's samples.
        highest = isReported ? highest.joined(with: estimate) : estimate
    }

    /// The current rate of a sparsely sampled attack covers too long a time to show a pulse.
    mutating func record(pulse: RateEstimate) { highest = highest.joined(with: pulse) }

    mutating func record(sustained estimate: RateEstimate) { sustained = sustained.joined(with: estimate) }

    mutating func record(routers: Set<String>) {
        if action != nil { steps[steps.count - 1].routers.formUnion(routers) }
    }

    mutating func record(_ link: LinkUse) {
        if link.end <= began { linkBefore = link }
        self.link = link
    }

    mutating func record(_ moment: Moment) {
        if moments.count >= Attack.momentsMax { moments.removeFirst() }
        moments.append(moment)
    }

    /// The link, if it had spare capacity before the attack and would have again without it.
    var saturatedLink: LinkUse? {
        guard let link, let linkBefore, !linkBefore.isFull, link.isFreed(by: peak.bits) else { return nil }
        return link
    }
}
