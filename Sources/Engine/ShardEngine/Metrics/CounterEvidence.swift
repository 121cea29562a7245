// Checks the counters of one record against each other. A port's speed proves little: tunnels, taps and software
// switches report far less than they carry, others a wrong unit, or 0. But octets arrive in frames, and frames consist
// of octets. When they disagree, either may be the broken one, so a counter that keeps its pace is believed regardless.

internal import MetricCatalogue

/// What the previous counters of the record have done, in the order of its fields: octets come before the frames of the
/// same direction.
struct CounterEvidence {
    /// Time since the last record. Unit: seconds.
    let seconds: Double
    /// Speed of the port in bits per second; 0 or NaN when unknown.
    let speed: Double

    /// Step of the octet counter of the current direction.
    private var octets = CounterStep.unsaid
    /// Whether a counter has fallen: then others in the same record have been reset and have not wrapped.
    private var hasFallen = false

    /// More than any port carries: 100 Tbit/s. Unit: octets per second.
    private static let octetsPerSecondMax = 1.25e13
    /// Limits for the octets of a frame. Hosts count segmentation offload as single frames: up to the limit of IP, or
    /// 512 KiB with Linux's BIG TCP.
    private static let frameOctets = (min: 20.0, max: 65_535.0, bigMax: 524_288.0)
    /// Tolerance: frames and octets are not read at the same instant.
    private static let framesBetween = 65_536.0

    init(seconds: Double?, speed: Double) {
        self.seconds = seconds ?? 0
        self.speed = speed
    }

    /// Whether the frames of the current direction are not believed, whatever they did.
    var warnsAboutFrames: Bool { if case .leap = octets { true } else { false } }

    /// Records the step of a counter.
    mutating func note(_ step: CounterStep, of kind: ColumnRule.Plausibility) {
        if case .octets = kind { octets = step }
        if case .fall = step { hasFallen = true }
    }

    /// Whether a counter can have grown by this much.
    /// - Parameters:
    ///   - isSteady: whether the counter has kept its pace.
    ///   - frames: growth of the frames of the same direction; nil when the agent does not count them.
    func believes(
        _ growth: UInt64, isWrap: Bool, isSteady: Bool, is32Bit: Bool, _ kind: ColumnRule.Plausibility,
        frames: () -> Double?
    ) -> Bool {
        let growth = Double(growth)
        if isSteady, CounterEvidence.isPossible(growth, isWrap: false, is32Bit: is32Bit, seconds: seconds) {
            return true
        }
        if isWrap, hasFallen { return false }
        switch kind {
        case .octets where !is32Bit:
            guard growth <= CounterEvidence.octetsPerSecondMax * seconds else { return false }
            let isWithinSpeed = growth <= 2 * speed / 8 * seconds
            if isWrap {
                // A reset of the port's counters looks the same, but then the growth does not fit the frames.
                guard isWithinSpeed else { return false }
                guard let counted = frames() else { return growth <= Double(CounterReading.growthMax32) }
                return growth <= CounterEvidence.frameOctets.max * counted && CounterEvidence.fit(counted, in: growth)
            }
            // More than the port's speed allows, or no speed: the growth must fit the frames.
            return isWithinSpeed || frames().map { growth <= CounterEvidence.frameOctets.bigMax * $0 } ?? true
        case .frames:
            switch octets {
            case .growth(let octets, _) where octets > 0: return CounterEvidence.fit(growth, in: Double(octets))
            case .leap: return false
            default: break
            }
        default: break
        }
        return CounterEvidence.isPossible(growth, isWrap: isWrap, is32Bit: is32Bit, seconds: seconds)
    }

    /// Whether so many frames can have had so few octets.
    private static func fit(_ frames: Double, in octets: Double) -> Bool {
        frames <= octets / frameOctets.min + framesBetween
    }

    /// Whether any counter can have grown by this much.
    static func isPossible(_ growth: Double, isWrap: Bool, is32Bit: Bool, seconds: Double) -> Bool {
        is32Bit ? growth <= Double(CounterReading.growthMax32) : !isWrap && growth <= octetsPerSecondMax * seconds
    }
}
