// A fault of the simulated fabric as `--fault` describes it: what goes wrong, and when. The seed decides where.

package struct SimulatedFault: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case linkDown = "link-down"
        case linkFlap = "link-flap"
        case switchSilent = "switch-silent"
        case switchDown = "switch-down"
        case saturation, errors, discards, pfc
        case darkLane = "dark-lane"
        case silentLoss = "silent-loss"
        case ecmpImbalance = "ecmp-imbalance"
        case lagImbalance = "lag-imbalance"
    }

    package let kind: Kind
    var schedule = FaultSchedule()
    /// Share of a link's frames that `errors` and `silentLoss` affect. Unit: parts per million.
    package var lossPPM: Int

    package init(kind: Kind) {
        self.kind = kind
        // Counters polled every 20 seconds can prove a silent loss within two minutes only if it is large.
        lossPPM = kind == .errors ? 10_000 : 400_000
    }

    /// Parses `errors` or `errors:start=30:duration=60:every=300:percent=0.5`.
    package init(_ text: String) throws(SimulatedFaultError) {
        let parsed = try Specification<Kind>(text, otherKinds: CampusEvent.Kind.allCases.map(\.rawValue))
        self.init(kind: parsed.kind)
        for (name, value) in parsed.options where try !schedule.set(name, to: value) {
            guard name == "percent", kind == .errors || kind == .silentLoss else {
                throw SimulatedFaultError(
                    "unknown option '\(name)'; valid: start, duration, every, and percent for errors and silent-loss")
            }
            guard let percent = Double(value), (0.0001...100).contains(percent) else {
                throw SimulatedFaultError("percent must be 0.0001 to 100")
            }
            lossPPM = Int(percent * 10_000 + 0.5)
        }
        try schedule.validate()
    }

    /// One fault after the other, each for two minutes and followed by two healthy ones.
    package static let demo: [SimulatedFault] = {
        let kinds: [Kind] = [
            .silentLoss, .linkDown, .saturation, .errors, .pfc, .linkFlap, .ecmpImbalance, .discards, .darkLane,
            .switchSilent,
        ]
        return kinds.enumerated().map { index, kind in
            var fault = SimulatedFault(kind: kind)
            fault.schedule = FaultSchedule(
                startSecond: 120 + 240 * index, durationSeconds: 120, periodSeconds: 240 * kinds.count)
            return fault
        }
    }()
}

package struct SimulatedFaultError: Error, Hashable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
