// While a switch sends no samples, the ports after it are the first ones. Those times need rules of their own, or their
// uncertainty would spread to the whole window.

internal import Bytes
package import PacketCounting

/// The time slots of the evidence. Unit: nanoseconds since the Unix epoch.
package struct TimeSlots: Sendable {
    package let interval: Range<Int64>
    package let length: Int64
    fileprivate let numbers: ClosedRange<Int64>

    /// Observations have their slot's number modulo this.
    package static let countMax: Int64 = 128

    /// Between 16 and 32 slots, and long enough for the delay of datagrams: at least 17 seconds.
    package init(covering interval: Range<Int64>) {
        self.interval = interval
        length = 1 << max(34, 59 - interval.count.leadingZeroBitCount)
        numbers = interval.lowerBound / length...interval.upperBound / length
    }
}

package struct CountingPhases: Sendable {
    private enum Phase { case steady, changing, interrupted }

    /// In order. Together they are the window.
    package private(set) var periods: [CountingPeriod]
    /// The rules for the window as a whole.
    package let overall: CountingRules

    /// Rules with a narrower range than this share of the total are good enough for the whole window.
    private static let uncertainShareMax = 0.02
    /// An agent with this many samples due is not absent by chance.
    private static let dueSamplesMin = 12.0

    package init(of window: Range<Int64>, _ evidence: CountingEvidence, _ slots: TimeSlots, _ known: KnownPorts) {
        let rules = CountingRules(inferredFrom: evidence, known)
        periods = [CountingPeriod(window, rules)]
        overall = rules
        let phases = Self.phases(of: evidence, slots)
        guard Set(phases).count > 1, !evidence.isOverLimit, Self.isUncertain(rules, evidence) else { return }

        var rulesOfPhase: [Phase: CountingRules] = [:]
        for phase in Set(phases) {
            let numbers = zip(slots.numbers, phases).filter { $1 == phase }.map { UInt32($0.0 % TimeSlots.countMax) }
            var part = evidence.restricted(toSlots: Set(numbers))
            part.isNearInterruption = phase == .changing
            rulesOfPhase[phase] = part.count > 0 ? CountingRules(inferredFrom: part, known) : rules
        }
        periods = []
        var start = window.lowerBound
        for (index, number) in slots.numbers.enumerated() {
            let isLast = index == phases.count - 1
            let end = isLast ? window.upperBound : min(window.upperBound, (number + 1) * slots.length)
            guard isLast || phases[index + 1] != phases[index], start < end else { continue }
            periods.append(CountingPeriod(start..<end, rulesOfPhase[phases[index]] ?? rules))
            start = end
        }
    }

    private static func isUncertain(_ rules: CountingRules, _ evidence: CountingEvidence) -> Bool {
        let mixes = rules.verdicts(at: evidence)
        return mixes.reduce(0) { $0 + $1.high } > (1 + uncertainShareMax) * mixes.reduce(0) { $0 + $1.low }
    }

    /// By slot.
    private static func phases(of evidence: CountingEvidence, _ slots: TimeSlots) -> [Phase] {
        let none = Array(repeating: 0.0, count: slots.numbers.count)
        var all = none
        var byAgent: [IPAddress: [Double]] = [:]
        for (observation, amount) in evidence.observations {
            let index = Int((Int64(observation.slot) - slots.numbers.lowerBound) & (TimeSlots.countMax - 1))
            guard index < all.count else { continue }
            all[index] += Double(amount.samples)
            byAgent[evidence.agent(of: observation), default: none][index] += Double(amount.samples)
        }
        var absent = none
        for own in byAgent.values {
            let share = own.reduce(0, +) / max(1, zip(own, all).reduce(0) { $0 + ($1.0 > 0 ? $1.1 : 0) })
            for index in own.indices where own[index] == 0 && share * all[index] >= dueSamplesMin {
                absent[index] += (share * all[index]).rounded()
            }
        }
        let isInterrupted = zip(absent, all).map { $0 > uncertainShareMax / 2 * $1 }
        return isInterrupted.indices.map { index in
            if isInterrupted[index] { return .interrupted }
            return isInterrupted[(index - 1..<index + 2).clamped(to: all.indices)].contains(true) ? .changing : .steady
        }
    }
}
