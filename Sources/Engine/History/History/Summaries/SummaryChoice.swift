// Decides for which times of a query a source reads hourly summaries, daily ones, or samples. It does so once, in the
// survey, so that all scans of the query read the same.

internal import Bytes
package import Wire

/// What a query that can read summaries requires of them.
package struct SummaryNeeds: Sendable {
    package enum Purpose: UInt8, Sendable, WireCodable {
        case overview
        /// A small part of the traffic, for which it pays to read more.
        case subset
        /// The same for addresses, which a scan finds in samples at little cost.
        case search
        case exact
        /// The coarsest summaries that suit the step, even if the samples are complete.
        case speed
        /// Counting rules, for which samples are always better.
        case evidence
    }

    package let purpose: Purpose
    /// The coarsest tier that suits its step; nil if that is shorter than an hour.
    var tierMax: SummaryTier? = .daily
    /// The number of sources, which share the query's budget for samples.
    var sourceCount = 1
    var damaged = SummaryTimes()
    var damagedSamples = Intervals()

    package init(
        purpose: Purpose, tierMax: SummaryTier? = .daily, sourceCount: Int = 1, damaged: SummaryTimes = SummaryTimes(),
        damagedSamples: Intervals = Intervals()
    ) {
        self.purpose = purpose
        self.tierMax = tierMax
        self.sourceCount = sourceCount
        self.damaged = damaged
        self.damagedSamples = damagedSamples
    }

    /// - Returns: whether another source may have these times intact.
    mutating func avoid(_ unreadable: Intervals, of plan: ScanPlan) -> Bool {
        let summaries = plan.summaries(at: unreadable)
        let samples = unreadable.subtracting(summaries.all).subtracting(damagedSamples)
        for tier in SummaryTier.allCases { damaged[tier].formUnion(summaries[tier]) }
        damagedSamples.formUnion(samples)
        return !summaries.all.isEmpty || !samples.isEmpty
    }
}

extension SummaryNeeds: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(purpose)
        writer.write(tierMax)
        writer.write(sourceCount)
        writer.write(damaged)
        writer.write(damagedSamples)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(purpose: try reader.value(), tierMax: try reader.value(SummaryTier?.self))
        sourceCount = try reader.integer(in: 1...Int.max)
        damaged = try reader.value()
        damagedSamples = try reader.value()
    }
}

struct SummaryChoice {
    private let snapshot: HistorySnapshot
    private let needs: SummaryNeeds
    private let interval: Range<Int64>
    private let agents: Set<IPAddress>?
    private var available = SummaryTimes()

    /// With this many samples for each row of the summaries, the samples are about as precise.
    private static let preferredSamplesPerRow = 64.0
    /// With fewer, the mean of an hour is a better estimate for a part of it.
    private static let usableSamplesPerRow = 1.0 / 8
    /// Multiples of `ScanPlan.costMax`. With full summaries they allow the hours of about 2, 7 and 15 days.
    private static let overviewCostFactor = 3
    private static let subsetCostFactor = 10
    private static let hourlyStepCostFactor = 24

    /// - Parameter agents: nil for all.
    init(_ snapshot: HistorySnapshot, _ needs: SummaryNeeds, in interval: Range<Int64>, agents: Set<IPAddress>?) {
        self.snapshot = snapshot
        self.needs = needs
        self.interval = interval.clamped(to: 0..<historyTimeMax)
        self.agents = agents
        let retained = snapshot.retainedSummaries
        for tier in SummaryTier.allCases {
            available[tier] = retained[tier].clamped(to: interval).subtracting(needs.damaged[tier])
        }
    }

    var times: SummaryTimes {
        guard !available.all.isEmpty else { return SummaryTimes() }
        guard needs.purpose != .evidence else { return timesWithoutSamples }
        let samples = sampleQuality(at: Intervals(interval))
        let sampled = needs.tierMax == nil ? samples.usable.union(pinnedHours) : samples.preferred
        let wanted = Intervals(interval).subtracting(needs.purpose == .speed ? Intervals() : sampled).union(damaged)
        // Where samples and a summary shared an hour, a spike among those samples would count in both.
        let candidates = SummaryTier.hourly.periods(overlapping: wanted).clamped(to: interval)
        var chosen = entirePeriods(within: candidates)
        addPartialPeriods(at: candidates.subtracting(chosen.all), to: &chosen)
        return chosen
    }

    /// The times that summaries must cover to replace the damaged samples.
    private var damaged: Intervals {
        let hourly = needs.damagedSamples.intersection(available[.hourly])
        guard needs.tierMax == .daily else { return hourly }
        let daily = needs.damagedSamples.intersection(available[.daily]).subtracting(hourly)
        return hourly.union(SummaryTier.daily.periods(overlapping: daily))
    }

    private func entirePeriods(within candidates: Intervals) -> SummaryTimes {
        var chosen = SummaryTimes()
        let hours = SummaryTier.hourly.periods(within: candidates).intersection(available[.hourly])
        let onlyDaily = SummaryTier.daily.periods(overlapping: available[.daily].subtracting(available[.hourly]))
        let days = SummaryTier.daily.periods(within: candidates).intersection(available[.daily])
        chosen[.daily] = isAffordable(hours) ? days.intersection(onlyDaily) : days
        chosen[.hourly] = hours.subtracting(chosen[.daily])
        return chosen
    }

    /// The ends of the interval cut through periods.
    private func addPartialPeriods(at ends: Intervals, to chosen: inout SummaryTimes) {
        let prorated = ends.subtracting(sampleQuality(at: ends).usable).subtracting(isShort ? pinnedHours : Intervals())
        chosen[.hourly].formUnion(prorated.intersection(available[.hourly]))
        chosen[.daily].formUnion(prorated.intersection(available[.daily]).subtracting(available[.hourly]))
    }

    private var timesWithoutSamples: SummaryTimes {
        let sampled = Intervals(snapshot.levels(in: interval, for: .frames))
        var chosen = SummaryTimes()
        chosen[.daily] = available[.daily].subtracting(sampled)
        chosen[.hourly] = available[.hourly].subtracting(sampled).subtracting(chosen[.daily])
        return chosen
    }

    private var sampleCostMax: Int {
        switch needs.purpose {
        case .exact: .max
        case .search: ScanPlan.selectiveCostMax
        default: ScanPlan.costMax
        }
    }

    private var isShort: Bool { interval.count < SummaryTier.hourly.period }

    private var pinnedHours: Intervals {
        var times = Intervals()
        for (agent, pinned) in snapshot.pins(.compact) where agents?.contains(agent) ?? true { times.formUnion(pinned) }
        let readable = Intervals(snapshot.levels(in: interval, for: .frames))
        return SummaryTier.hourly.periods(overlapping: times.clamped(to: interval)).intersection(readable)
    }

    private func isAffordable(_ hours: Intervals) -> Bool {
        if needs.purpose == .speed, needs.tierMax == .daily { return false }
        var factor = needs.purpose == .overview ? Self.overviewCostFactor : Self.subsetCostFactor
        if needs.tierMax != .daily { factor = Self.hourlyStepCostFactor }
        return needs.purpose == .exact || cost(of: .hourly, at: hours) <= factor * ScanPlan.costMax
    }

    private func cost(of tier: SummaryTier, at times: Intervals) -> Int {
        var costs = ScanCosts(snapshot, agents: nil)
        return costs.cost(of: times.ranges.map { HistorySnapshot.Part(layer: tier.layer, interval: $0) })
    }

    /// How the samples that a scan of these times would read compare with the summaries.
    private func sampleQuality(at times: Intervals) -> (usable: Intervals, preferred: Intervals) {
        let levels = times.ranges.flatMap { snapshot.levels(in: $0, for: .frames) }
        let readers = max(1, min(needs.sourceCount, agents?.count ?? .max))
        let finest = snapshot.finestLevel(of: levels, agents: agents, costMax: sampleCostMax / readers)
        var quality = (usable: Intervals(), preferred: Intervals())
        for one in levels {
            let samplesPerRow = samplesPerRow(of: one, level: max(one.level, finest))
            if samplesPerRow >= Self.usableSamplesPerRow { quality.usable.insert(one.interval) }
            if samplesPerRow >= Self.preferredSamplesPerRow { quality.preferred.insert(one.interval) }
        }
        return quality
    }

    /// Infinite if the samples are complete.
    private func samplesPerRow(of times: HistorySnapshot.Level, level: Int) -> Double {
        guard snapshot.oneIn(level: level, in: times.interval) > 1 else { return .infinity }
        func bytes(of layer: Int) -> Double { snapshot.entryBytes(of: layer, in: times.interval) }
        let rows = SummaryTier.allCases.reduce(1) { max($0, bytes(of: $1.layer)) }
        return times.form.layers.dropFirst(level).reduce(0) { $0 + bytes(of: $1) } / rows
    }
}

extension HistorySnapshot {
    /// The times of the summaries that have nothing from beyond the retention period.
    var retainedSummaries: SummaryTimes {
        SummaryTier.allCases.reduce(into: SummaryTimes()) { times, tier in
            times[tier] = summarized(tier).subtracting(tier.periods(overlapping: expired))
        }
    }

    /// The coarsest one if none is cheap enough.
    func finestLevel(of levels: [Level], agents: Set<IPAddress>?, costMax: Int) -> Int {
        var costs = ScanCosts(self, agents: agents)
        return Layer.ranks.first { costs.cost(of: parts(of: levels, level: $0)) <= costMax } ?? Layer.ranks.count - 1
    }

    /// An estimate, from the extents.
    fileprivate func entryBytes(of layer: Int, in interval: Range<Int64>) -> Double {
        var bytes = 0.0
        for piece in pieces(of: [Part(layer: layer, interval: interval)]) {
            for extent in disk?.extents(of: layer) ?? [] {
                bytes += Double(extent.bytes) * extent.share(in: piece.older)
            }
            for chunk in chunks(of: piece) { bytes += Double(chunk.extent.bytes) * chunk.extent.share(in: piece.newer) }
        }
        return bytes
    }
}

extension Intervals {
    init(_ levels: [HistorySnapshot.Level]) { self = levels.reduce(into: Intervals()) { $0.insert($1.interval) } }
}
