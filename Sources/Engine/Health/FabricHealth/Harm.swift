// What a fault does to traffic. Findings of different kinds are compared by it.

internal import AgentRecords
internal import Bytes
internal import JSON
internal import NetworkModel

package struct Harm: Hashable, Sendable {
    /// The mean rate of packets that did not arrive; nil if unknown.
    package var lostPerSecond: Double?
    /// The mean rate of packets that were exposed to the fault, such as those of a full port; nil if unknown.
    package var endangeredPerSecond: Double?

    package init(lostPerSecond: Double? = nil, endangeredPerSecond: Double? = nil) {
        self.lostPerSecond = lostPerSecond.flatMap { $0.isFinite ? max(0, $0) : nil }
        self.endangeredPerSecond = endangeredPerSecond.flatMap { $0.isFinite ? max(0, $0) : nil }
    }

    var isKnown: Bool { lostPerSecond != nil || endangeredPerSecond != nil }
    /// The lost packets if they are known, and otherwise the exposed ones.
    var packetsPerSecond: Double? { lostPerSecond ?? endangeredPerSecond }

    package func scaled(by factor: Double) -> Harm {
        Harm(
            lostPerSecond: lostPerSecond.map { factor * $0 },
            endangeredPerSecond: endangeredPerSecond.map { factor * $0 })
    }

    static func + (a: Harm, b: Harm) -> Harm {
        func sum(_ x: Double?, _ y: Double?) -> Double? { x.map { $0 + (y ?? 0) } ?? y }
        return Harm(
            lostPerSecond: sum(a.lostPerSecond, b.lostPerSecond),
            endangeredPerSecond: sum(a.endangeredPerSecond, b.endangeredPerSecond))
    }
}

extension FabricProblem {
    /// The share of the packets that a mere warning is taken to cost. A larger loss would be a finding of its own.
    private static let warningRisk: Double = 1e-4

    /// The time that a finding covers. It is empty for a problem that lasts.
    package var period: Range<Int64> { start..<max(start, end ?? start) }

    /// How long a finding has lasted, without the pauses between its occurrences.
    var seconds: Double { occurrences.isEmpty ? Double(period.count) / 1e9 : occurrences.reduce(0) { $0 + $1.seconds } }

    var isOutage: Bool { CauseRule.ownCable.causes.contains(kind) }

    /// The packets that it costs in so many seconds. A severe fault whose harm is unknown may have cost any number.
    func cost(in seconds: Double) -> Double {
        let isSevere: Bool = severity == .critical || isOutage
        guard harm.isKnown else { return isSevere ? .infinity : 0 }
        let risk: Double = isSevere ? 1 : Self.warningRisk
        return ((harm.lostPerSecond ?? 0) + risk * (harm.endangeredPerSecond ?? 0)) * seconds
    }

    /// Moves the same harm into a more precise period.
    package mutating func narrow(to period: Range<Int64>) {
        guard !period.isEmpty else { return }
        harm = harm.scaled(by: Double(self.period.count) / Double(period.count))
        (start, end) = (period.lowerBound, period.upperBound)
    }

    /// The rates of a problem that lasts, and the totals of a finding; nil if the harm is unknown.
    var harmJSON: JSONValue? {
        guard harm.isKnown else { return nil }
        guard end != nil else {
            return .members([
                "lostPerSecond": .known(harm.lostPerSecond), "endangeredPerSecond": .known(harm.endangeredPerSecond),
            ])
        }
        return .members([
            "lostPackets": .known(harm.lostPerSecond.map { ($0 * seconds).rounded() }),
            "endangeredPackets": .known(harm.endangeredPerSecond.map { ($0 * seconds).rounded() }),
            "seconds": .number((1_000 * seconds).rounded() / 1_000),
        ])
    }
}

extension [FabricProblem] {
    /// The most severe first, then by the packets that they have cost so far. Equal ones retain their order.
    package func rankedByHarm(at now: Int64) -> [FabricProblem] {
        let costs: [Double] = map { $0.cost(in: Swift.max(1, Double(now - $0.start) / 1e9)) }
        return indices.ordered { (self[$1].severity, costs[$1], $0) < (self[$0].severity, costs[$0], $1) }
            .map { self[$0] }
    }
}
