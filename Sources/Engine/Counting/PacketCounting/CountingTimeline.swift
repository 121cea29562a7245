// The counting rules over time. Which rules apply to a sample depends on its time and never on a query's interval, so
// the total of an interval is the sum of its parts. All times are nanoseconds since the Unix epoch.

package import AgentCoverage
package import Bytes
package import Wire

package struct CountingPeriod: Equatable, Sendable {
    package var interval: Range<Int64>
    package let rules: CountingRules

    package init(_ interval: Range<Int64>, _ rules: CountingRules) {
        self.interval = interval
        self.rules = rules
    }
}

/// The rules that were inferred while the history still had their samples. A period lasts until the network changes.
package struct CountingTimeline: Sendable {
    /// In order, and without overlaps.
    package private(set) var periods: [CountingPeriod] = []

    /// Rules are inferred for this much time at once.
    package static let epoch: Int64 = 300_000_000_000
    /// Older epochs are not added.
    private static let recentEpochCount: Int64 = 3
    /// The size limit of the encoded rules. Times that do not fit are inferred from the history when they are
    /// requested.
    private static let bytesMax = 768 << 10
    private static let periodBytesMax = 256 << 10

    /// - Parameter stored: in any order. After a crash they may overlap.
    package init(stored: [CountingPeriod] = []) {
        for period in stored.ordered(by: { $0.interval.lowerBound < $1.interval.lowerBound }) {
            forget(from: period.interval.lowerBound)
            periods.append(period)
        }
    }

    /// A division of all time, the latest first. The first window has the last five to ten minutes and the future, and
    /// each further one is about four times as long, so any interval needs few of them.
    package static func windows(at now: Int64) -> [Range<Int64>] {
        var windows: [Range<Int64>] = []
        var end = Int64.max
        var length = epoch
        while true {
            let start = max(0, now / length - 1) * length
            windows.append(start..<end)
            guard start > 0 else { return windows }
            end = start
            length = min(length, .max / 4) * 4
        }
    }

    /// The last ones before the first window, in order.
    package static func recentEpochs(at now: Int64) -> [Range<Int64>] {
        let end = windows(at: now)[0].lowerBound
        return stride(from: max(0, end - recentEpochCount * epoch), to: end, by: Int(epoch)).map { $0..<$0 + epoch }
    }

    package func covers(_ interval: Range<Int64>) -> Bool {
        periods.reduce(0) { $0 + $1.interval.clamped(to: interval).count } == interval.count
    }

    package func rules(endingAt time: Int64) -> CountingRules? {
        periods.last { $0.interval.upperBound == time }?.rules
    }

    /// Does nothing if the time has rules.
    package mutating func add(_ period: CountingPeriod) {
        guard !periods.contains(where: { $0.interval.overlaps(period.interval) }) else { return }
        let index = periods.count { $0.interval.lowerBound < period.interval.lowerBound }
        if rules(endingAt: period.interval.lowerBound) == period.rules {
            periods[index - 1].interval = periods[index - 1].interval.lowerBound..<period.interval.upperBound
            return
        }
        guard period.encoded(.tagged).count <= Self.periodBytesMax else { return }
        periods.insert(period, at: index)
        var bytes = periods.encoded(.tagged).count
        while bytes > Self.bytesMax { bytes -= periods.removeFirst().encoded(.tagged).count }
    }

    package mutating func forget(from time: Int64) {
        while let last = periods.last, last.interval.lowerBound >= time { periods.removeLast() }
        guard let last = periods.indices.last else { return }
        periods[last].interval = periods[last].interval.lowerBound..<min(time, periods[last].interval.upperBound)
    }
}

/// The part of the model that a worker needs for one query.
package struct CountingSchedule: Sendable {
    /// The periods of the timeline, in order.
    package var periods: [CountingPeriod] = []
    /// For the other times.
    package var windows: [CountingPeriod] = []
    /// See `CoverageSummary.excessLoss`.
    package var excessLoss: [IPAddress: Double] = [:]
    /// nil if all rows of the query have the same rules.
    package var rows: RowRules?

    package init() {}

    package init(always rules: CountingRules) { windows = [CountingPeriod(0..<Int64.max, rules)] }

    /// The rules of a time, with an interval around it in which they apply.
    package func period(at time: Int64) -> CountingPeriod {
        var low = 0
        var high = periods.count
        while low < high {
            let middle = (low + high) / 2
            if periods[middle].interval.upperBound <= time { low = middle + 1 } else { high = middle }
        }
        if low < periods.count, periods[low].interval.contains(time) { return periods[low] }
        guard let window = windows.first(where: { $0.interval.contains(time) }) else {
            return CountingPeriod(time..<time, .unknown)
        }
        let start = low > 0 ? periods[low - 1].interval.upperBound : 0
        let end = low < periods.count ? periods[low].interval.lowerBound : .max
        return CountingPeriod(window.interval.clamped(to: start..<end), window.rules)
    }
}

extension CountingPeriod: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(interval.lowerBound)
        writer.write(interval.upperBound)
        writer.write(rules)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let start = try reader.signed()
        let end = try reader.signed()
        guard start >= 0, start < end else { throw reader.fault(.badValue) }
        self.init(start..<end, try reader.value())
    }
}

extension CountingSchedule: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(periods)
        writer.write(windows)
        writer.write(excessLoss)
        writer.write(rows)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        periods = try reader.value()
        windows = try reader.value()
        excessLoss = try reader.value()
        rows = try reader.value(RowRules?.self)
        guard excessLoss.values.allSatisfy({ $0 >= 0 && $0 <= SubAgentCoverage.amountMax }) else {
            throw reader.fault(.badValue)
        }
    }
}

/// Rules are inferred and applied with the current addresses, but stored with those at the end of their period, which
/// later moves do not change.
extension CountingPeriod {
    package func withCurrentAddresses(_ identities: IdentityHistory) -> CountingPeriod {
        CountingPeriod(interval, rules.readdressed(identities.currentAddresses(at: interval.upperBound - 1)))
    }

    package func withAddressesOfItsEnd(_ identities: IdentityHistory) -> CountingPeriod {
        let pairs = identities.currentAddresses(at: interval.upperBound - 1).map { ($1, $0) }
        return CountingPeriod(interval, rules.readdressed(Dictionary(pairs, uniquingKeysWith: min)))
    }
}
