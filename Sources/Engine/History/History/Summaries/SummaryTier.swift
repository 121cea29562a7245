// Summaries are sums of samples over an hour or a day. Each is one chunk of its tier's layer, with its period as the
// extent. Periods are aligned by the clock, in UTC.

package import Wire

package enum SummaryTier: UInt8, CaseIterable, Sendable, WireCodable {
    case hourly, daily

    var layer: Int { Layer.summaries.lowerBound + Int(rawValue) }
    var period: Int64 { self == .hourly ? 3_600 * second : 86_400 * second }

    init?(layer: Int) {
        guard Layer.summaries.contains(layer) else { return nil }
        self.init(rawValue: UInt8(layer - Layer.summaries.lowerBound))
    }

    /// The periods that these times of the clock fill completely.
    func periods(within times: Intervals) -> Intervals {
        times.ranges.reduce(into: Intervals()) {
            $0.formUnion(Intervals(from: start(of: $1.lowerBound + period - 1), to: start(of: $1.upperBound)))
        }
    }

    func periods(overlapping times: Intervals) -> Intervals {
        times.ranges.reduce(into: Intervals()) {
            $0.insert(start(of: $1.lowerBound)..<start(of: $1.upperBound + period - 1))
        }
    }

    /// The end of a stored time's period, which a step of the clock ends early.
    func end(ofStored time: Int64, in timeline: Timeline) -> Int64 {
        let span = timeline.span(at: time)
        return min(time + period - max(0, time - span.offset) % period, span.end)
    }

    private func start(of time: Int64) -> Int64 { time - time % period }
}

/// A set of times for each tier.
package struct SummaryTimes: Sendable {
    private var hourly = Intervals()
    private var daily = Intervals()

    init() {}

    subscript(tier: SummaryTier) -> Intervals {
        get { tier == .hourly ? hourly : daily }
        set { if tier == .hourly { hourly = newValue } else { daily = newValue } }
    }

    package var all: Intervals { hourly.union(daily) }

    var byFinestPeriod: [Int: Intervals] {
        let times = [Int(SummaryTier.hourly.period): hourly, Int(SummaryTier.daily.period): daily.subtracting(hourly)]
        return times.filter { !$0.value.isEmpty }
    }
}

extension SummaryTimes: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(hourly)
        writer.write(daily)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        hourly = try reader.value()
        daily = try reader.value()
        guard all.bounds?.upperBound ?? 0 <= historyTimeMax else { throw reader.fault(.badValue) }
    }
}

/// In stored time.
struct SummaryProgress: Sendable {
    /// Each tier has one range, from 0.
    private var attempted = SummaryTimes()
    /// The summarized times, without those whose samples or hourly summaries could not be read.
    private(set) var summarized = SummaryTimes()

    init() {}

    func end(of tier: SummaryTier) -> Int64 { attempted[tier].bounds?.upperBound ?? 0 }

    mutating func advance(_ tier: SummaryTier, to end: Int64, adding times: Intervals = Intervals()) {
        attempted[tier].insert(0..<end)
        summarized[tier].formUnion(times)
    }
}

extension SummaryProgress: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(attempted)
        writer.write(summarized)
    }

    init(from reader: inout WireReader) throws(WireError) {
        attempted = try reader.value()
        summarized = try reader.value()
    }
}

extension HistoryMetadata {
    /// The stored time before which a layer is deleted. A summary expires with its first sample.
    package func expiry(of layer: Int, at time: Int64) -> Int64 {
        guard time > 0, let tier = SummaryTier(layer: layer) else { return time }
        return tier.end(ofStored: time - 1, in: timeline)
    }

    /// What an earlier release has recorded is not summarized, so that its results stay the same.
    package mutating func beginSummaries(at time: Int64) {
        for tier in SummaryTier.allCases { summaries.advance(tier, to: time) }
    }
}
