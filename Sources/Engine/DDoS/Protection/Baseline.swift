// The baseline: the peak rate to one host and to one /24 or /48 of each group, for each hour of the last week.

package import Packets

package struct Baseline: Hashable, Sendable {
    /// What is learned together.
    package struct Series: Hashable, Sendable {
        package let group: String
        package let kind: FloodKind
        /// Single addresses, or prefixes.
        package let isOfHosts: Bool

        package init(group: String, kind: FloodKind, isOfHosts: Bool) {
            self.group = group
            self.kind = kind
            self.isOfHosts = isOfHosts
        }
    }

    package struct Hour: Hashable, Sendable {
        /// Groups that were monitored. Their series without a load were negligible.
        package var groups: Set<String> = []
        package var loads: [Series: Load] = [:]

        package init() {}
    }

    /// By their numbers since the Unix epoch.
    package private(set) var hours: [Int: Hour] = [:]

    private static let secondsPerHour = 3600.0, hoursPerDay = 24, days = 7
    /// Daily patterns are not exact to the hour, and clocks change twice a year.
    private static let neighbors = -1...1

    package init() {}

    package init(hours: [Int: Hour]) { self.hours = hours }

    package static func hour(at now: Double) -> Int { Int(now / secondsPerHour) }

    package var isEmpty: Bool { hours.isEmpty }

    // MARK: Learning

    mutating func note(group: String, at now: Double) {
        let hour = Baseline.hour(at: now)
        if hours[hour] == nil { hours = hours.filter { Baseline.past(of: hour).contains($0.key) } }
        hours[hour, default: Hour()].groups.insert(group)
    }

    mutating func note(_ load: Load, of series: Series, at now: Double) {
        let hour = Baseline.hour(at: now)
        let known = hours[hour]?.loads[series] ?? Load()
        let most = known.joined(with: load.rounded)
        if most != known { hours[hour, default: Hour()].loads[series] = most }
    }

    /// The hours of which an hour may learn.
    private static func past(of hour: Int) -> Range<Int> { hour - days * hoursPerDay + neighbors.lowerBound..<hour }

    // MARK: Expecting

    /// The baseline for an hour.
    package struct Expectation: Hashable, Sendable {
        /// The peak at this time of day.
        package var now = Load()
        /// The peak at any time.
        package var ever = Load()
    }

    /// The baseline for an hour by series, and the groups that have been monitored at this time of day.
    func expectations(at hour: Int) -> (groups: Set<String>, loads: [Series: Expectation]) {
        var groups: Set<String> = []
        var loads: [Series: Expectation] = [:]
        let alike = Set(
            (1...Baseline.days).flatMap { day in Baseline.neighbors.map { hour - day * Baseline.hoursPerDay + $0 } })
        for (number, learned) in hours where Baseline.past(of: hour).contains(number) {
            if alike.contains(number) { groups.formUnion(learned.groups) }
            for (series, load) in learned.loads {
                var expectation = loads[series] ?? Expectation()
                expectation.ever = expectation.ever.joined(with: load)
                if alike.contains(number) { expectation.now = expectation.now.joined(with: load) }
                loads[series] = expectation
            }
        }
        return (groups, loads)
    }
}

extension Load {
    fileprivate var rounded: Load {
        Load(packets: packets.rounded(.up), bits: bits.rounded(.up), sources: sources.rounded(.up))
    }
}

extension Thresholds {
    /// Thresholds derived from the baseline, for the components that have a configured one.
    /// - Parameters:
    ///   - factor: the multiple of the peak at this time of day. No threshold is below the peak of the week.
    ///   - floor: the minimum, as a share of the configured threshold.
    func learned(from usual: Baseline.Expectation, factor: Double, floor: Double) -> Thresholds {
        func limit(_ given: Double?, _ load: (Load) -> Double) -> Double? {
            given.map { max($0 * floor, load(usual.now) * factor, load(usual.ever)) }
        }
        return Thresholds(
            packets: limit(packets, \.packets), bits: limit(bits, \.bits), sources: limit(sources, \.sources))
    }
}
