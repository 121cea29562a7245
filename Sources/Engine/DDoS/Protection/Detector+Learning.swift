// The thresholds that apply now: as configured, or learned from the last week's baseline.

private import func Glibc.pow
internal import Bytes
internal import FloodSampling
package import Packets

extension Detector {
    /// The baseline for the current hour.
    struct Expectations {
        var hour = Int.min
        var groups: Set<String> = []
        var loads: [Baseline.Series: Baseline.Expectation] = [:]
    }

    /// Rates are learned as the mean over some seconds that ended a while ago, so that the onset of an attack is not
    /// among them.
    private static let learningWindow = (seconds: 10, age: 4)

    /// Continues with a stored baseline.
    package func restore(_ baseline: Baseline) { (self.baseline, expectations) = (baseline, Expectations()) }

    /// - Returns: whether thresholds may have changed.
    func updateExpectations() -> Bool {
        let hour = Baseline.hour(at: now)
        guard expectations.hour != hour else { return false }
        let (groups, loads) = baseline.expectations(at: hour)
        expectations = Expectations(hour: hour, groups: groups, loads: loads)
        return true
    }

    func thresholds(of key: AttackKey, in group: Policy.Group) -> Thresholds {
        let configured = policy.thresholds(of: key.kind, in: group)
        let steps = Double(key.target.blockLength - key.target.length) / 4
        switch key.scope {
        case .group: return group.groupThresholds[key.kind.name] ?? Thresholds()
        case .outgoing: return configured.scaled(by: policy.outgoingFactor)
        case .target where steps <= 0: return thresholds(of: key.kind, isOfHosts: key.target.isHost, in: group)
        case .target:
            // The baseline is that of the busiest /24, and every /24 of a wider prefix may be as busy.
            guard isLearned(group) else {
                return configured.scaled(by: policy.prefixFactor * pow(policy.widePrefixFactor, steps))
            }
            return thresholds(of: key.kind, isOfHosts: false, in: group).scaled(by: pow(16, steps))
        }
    }

    /// The current thresholds of each host, or of each /24 or /48.
    package func thresholds(of kind: FloodKind, isOfHosts: Bool, in group: Policy.Group) -> Thresholds {
        let configured = policy.thresholds(of: kind, in: group).scaled(by: isOfHosts ? 1 : policy.prefixFactor)
        guard let factor = policy.learningFactor(of: group), isLearned(group) else { return configured }
        let usual = expectations.loads[.init(group: group.name, kind: kind, isOfHosts: isOfHosts)] ?? .init()
        return configured.learned(from: usual, factor: factor, floor: policy.floor)
    }

    func isLearned(_ group: Policy.Group) -> Bool {
        policy.learningFactor(of: group) != nil && expectations.groups.contains(group.name)
    }

    /// Learns from traffic that is no attack, or that an operator has chosen to ignore. Called once per second.
    func learn() {
        let groups = policy.groups.filter { policy.learningFactor(of: $0) != nil }
        for group in groups { baseline.note(group: group.name, at: now) }
        let end = second - Detector.learningWindow.age
        let start = end - Detector.learningWindow.seconds
        guard !groups.isEmpty, Double(start) + phase >= first ?? now else { return }
        // An attack with a short `hold` may have ended and still be in the window.
        let excluded = (attacks + past.filter { $0.seen + 1 >= Double(start) + phase }).filter {
            $0.decision != .ignore && $0.key.scope != .outgoing
        }
        for track in tracks where !track.series.isEmpty {
            let key = track.key
            guard key.scope == .target, key.target.length >= key.target.blockLength else { continue }
            let group = policy.groups[track.group]
            let load = track.rate(from: start, until: Double(end))
            guard let factor = policy.learningFactor(of: group),
                // Rates too small to raise a threshold above the floor need not be stored.
                load.packets > 0, policy.thresholds(of: key.kind, in: group).excess(of: load) >= policy.floor / factor,
                !excluded.contains(where: {
                    $0.key.scope == .group ? $0.group == group.name : $0.key.target.overlaps(key.target)
                })
            else { continue }
            baseline.note(load, of: .init(group: group.name, kind: key.kind, isOfHosts: key.target.isHost), at: now)
        }
    }
}
