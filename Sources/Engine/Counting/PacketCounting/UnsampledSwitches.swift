// Switches that send counters but no packet samples. A packet that enters the network at one of them, and reaches no
// sampling port, is in no total.

package import Bytes

package struct UnsampledSwitches: Sendable {
    /// The time before a switch's first sample.
    package struct Period: Equatable, Sendable {
        let interval: Range<Int64>
        let hasEnded: Bool
        /// The most that it has received in that time. Unit: bits per second.
        let rateMax: Double

        package init(interval: Range<Int64>, hasEnded: Bool, rateMax: Double) {
            self.interval = interval
            self.hasEnded = hasEnded
            self.rateMax = rateMax
        }
    }

    package typealias Switch = (agent: IPAddress, period: Period, hidden: Double, received: Double)

    /// The switches that hide traffic, the most first. Its share follows from the current rates.
    private var switches: [Switch]

    package init(_ switches: [Switch]) {
        self.switches = switches.ordered {
            (min($1.hidden, $1.period.rateMax), $0.agent) < (min($0.hidden, $0.period.rateMax), $1.agent)
        }
    }

    func filter(_ isIncluded: (Period) -> Bool) -> UnsampledSwitches {
        var part = self
        part.switches.removeAll { !isIncluded($0.period) }
        return part
    }

    package var agents: [IPAddress] { switches.map(\.agent) }

    /// The interval from the first to the last time at which any of the switches was without samples.
    package var interval: Range<Int64> {
        (switches.map(\.period.interval.lowerBound).min() ?? 0)..<(switches.map(\.period.interval.upperBound).max() ?? 0)
    }

    /// The hidden traffic, as a share of what all their ports receive.
    /// - Parameter octets: what their counters show for these times, which includes traffic after a first sample.
    package func hiddenShare(of octets: Double, during times: Range<Int64>) -> Double {
        let received = switches.reduce(0) { $0 + $1.received * Double(times.count) }
        let hidden = switches.reduce(0) { $0 + $1.hidden * Double($1.period.interval.clamped(to: times).count) }
        let share = received > 0 ? hidden / received : 1
        guard octets > 0, octets.isFinite else { return share }
        return min(share, octetsMax(during: times) / octets)
    }

    private func octetsMax(during times: Range<Int64>) -> Double {
        let periods = switches.map(\.period).filter { $0.interval.overlaps(times) }
        return periods.reduce(0) { $0 + $1.rateMax / 8 * Double($1.interval.clamped(to: times).count) / 1e9 }
    }
}
