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
    package var startSecond = 60
    /// Nil if the fault is never repaired.
    package var durationSeconds: Int?
    /// Time from one start to the next; nil if the fault occurs once.
    package var periodSeconds: Int?
    /// Share of a link's frames that `errors` and `silentLoss` affect. Unit: parts per million.
    package var lossPPM: Int

    private static let secondsMax = 31_536_000

    package init(kind: Kind) {
        self.kind = kind
        // Counters polled every 20 seconds can prove a silent loss within two minutes only if it is large.
        lossPPM = kind == .errors ? 10_000 : 400_000
    }

    /// Parses `errors` or `errors:start=30:duration=60:every=300:percent=0.5`.
    package init(_ text: String) throws(SimulatedFaultError) {
        let words = text.split(separator: ":", omittingEmptySubsequences: false)
        guard let kind = Kind(rawValue: String(words[0])) else {
            throw SimulatedFaultError("expected one of " + Kind.allCases.map(\.rawValue).joined(separator: ", "))
        }
        self.init(kind: kind)
        for word in words.dropFirst() {
            let name = word.prefix { $0 != "=" }, value = word.dropFirst(name.count + 1)
            func seconds(from least: Int) throws(SimulatedFaultError) -> Int {
                if let number = Int(value), (least...SimulatedFault.secondsMax).contains(number) { return number }
                throw SimulatedFaultError("\(name) must be \(least) to \(SimulatedFault.secondsMax) seconds")
            }
            switch name {
            case "start": startSecond = try seconds(from: 0)
            case "duration": durationSeconds = try seconds(from: 1)
            case "every": periodSeconds = try seconds(from: 2)
            case "percent" where kind == .errors || kind == .silentLoss:
                guard let percent = Double(value), (0.0001...100).contains(percent) else {
                    throw SimulatedFaultError("percent must be 0.0001 to 100")
                }
                lossPPM = Int(percent * 10_000 + 0.5)
            default:
                throw SimulatedFaultError("unknown option '\(name)'; valid: start, duration, every, and percent for errors and silent-loss")
            }
        }
        if let periodSeconds, durationSeconds ?? .max >= periodSeconds { throw SimulatedFaultError("every requires a shorter duration") }
    }

    /// One fault after the other, each for two minutes and followed by two healthy ones.
    package static let demo: [SimulatedFault] = {
        let kinds: [Kind] = [
            .silentLoss, .linkDown, .saturation, .errors, .pfc, .linkFlap, .ecmpImbalance, .discards, .darkLane, .switchSilent,
        ]
        return kinds.enumerated().map { index, kind in
            var fault = SimulatedFault(kind: kind)
            fault.startSecond = 120 + 240 * index
            fault.durationSeconds = 120
            fault.periodSeconds = 240 * kinds.count
            return fault
        }
    }()

    /// Ticks since the current occurrence began; nil between occurrences.
    func age(at tick: UInt64) -> Int? {
        let second = FabricSimulator.ticksPerSecond
        var age = Int(tick) - startSecond * second
        guard age >= 0 else { return nil }
        if let periodSeconds { age %= periodSeconds * second }
        if let durationSeconds, age >= durationSeconds * second { return nil }
        return age
    }

    /// The occurrences that began before `end`, cut off there. Unit: seconds.
    func occurrences(before end: Int) -> [Range<Int>] {
        stride(from: startSecond, to: end, by: periodSeconds ?? max(end, 1)).map { $0..<min(end, $0 + (durationSeconds ?? end)) }
    }
}

package struct SimulatedFaultError: Error, Hashable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
