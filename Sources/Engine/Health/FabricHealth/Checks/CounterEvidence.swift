// The rule for errors, discards and saturation. Its evidence is the latest poll of a port, or the recorded polls.

internal import AgentRecords

struct CounterEvidence {
    let kind: FabricProblem.Kind
    let isOutput: Bool
    /// The lost and all packets per second; or the load and the speed, which a peak states in percent.
    let value: Double, reference: Double
    /// Whether the value is the highest of a past period.
    var isPeak: Bool = false
    /// Whether it is more than a burst. Only a loss that continues is critical.
    let isSustained: Bool

    static let kinds: [FabricProblem.Kind] = [.discards, .errors, .saturation]
    private static let criticalShares: [FabricProblem.Kind: Double] = [.errors: 0.001, .discards: 0.01]
    /// Unit: packets per second.
    private static let criticalRate: Double = 10

    func problem(at location: NetworkLocation, start: Int64) -> FabricProblem {
        let share: Double = value / reference
        let direction: String = isOutput ? "output" : "input"
        let (verb, upTo) = isPeak ? ("had", "up to ") : ("has", "")
        let variant: String = isOutput ? "out" : "in"
        guard let criticalShare = Self.criticalShares[kind] else {
            return FabricProblem(
                kind, .warning, at: location, variant: variant, start: start,
                "\(location) \(verb) an \(direction) utilization of \(upTo)\(share.percent)",
                evidence: isPeak
                    ? ["utilization": value] : ["utilization": 100 * share, "bitsPerSecond": value, "speed": reference])
        }
        let isCritical: Bool = isSustained && share >= criticalShare && value >= Self.criticalRate
        var problem = FabricProblem(
            kind, isCritical ? .critical : .warning, at: location, variant: variant, start: start,
            """
            \(location) \(verb) \(upTo)\(value.brief) \(direction) \(kind.rawValue) per second, \(share.percent) of \
            its packets
            """,
            evidence: ["packetsPerSecond": value, "percent": 100 * share])
        problem.harm = Harm(lostPerSecond: value)
        return problem
    }
}
