// Decides from which sources the usage of one shard is read in the hours in which its ownership changes.
//
// A poll belongs to the source that is read at the time of its arrival, but it counts for the slots before that. The
// stored rates of two sources therefore do not fit together. If one source has all polls of an hour, it is read for the
// entire hour. Otherwise the hour is *split*: each source adds up the polls that belong to it, and the coordinator
// merges those sums.
//
// The same applies where a replica lacks datagrams, and others are read for a part of the hour.
//
// Releases up to 0.6 have retained no polls. Their hours remain divided by time, so their figures do not change.

struct HourOwners {
    /// By source: the times at which it is read.
    private(set) var times: [Intervals]
    /// The hours in which each poll counts entirely, although it began before its source had the shard.
    private(set) var undividedHours = Intervals()
    /// The hours that remain divided by time, because a source lacks their single polls.
    private(set) var approximateHours = Intervals()
    private var splitHours = Intervals()
    private let surveys: Surveys
    /// In the order of preference.
    private let candidates: [ShardPreference.Candidate]

    /// When a worker gives up a shard, datagrams of the last moments may still be on their way to it.
    private static let inFlightMax: Int64 = 10 * second

    /// - Parameters:
    ///   - times: by source, as they are chosen for any other query.
    ///   - interval: that of the plan.
    init(_ times: [Intervals], candidates: [ShardPreference.Candidate], surveys: Surveys, in interval: Range<Int64>) {
        self.times = times
        self.candidates = candidates
        self.surveys = surveys
        let short: [Range<Int64>] = candidates.filter { $0.shortfall != .none }.map {
            max(0, $0.recorded.interval.lowerBound - HistorySnapshot.pollingMax)..<$0.recorded.interval.upperBound
        }
        let hours: Intervals = Set(candidates.map(\.source)).reduce(Intervals(union: short).clamped(to: interval)) {
            $0.union(surveys[$1].survey.hoursWithPolls.clamped(to: interval))
        }
        // The last polls of an hour arrive in the next one, so that is decided first.
        for hour in PortHour.hours(overlapping: hours).reversed() { assign(hour) }
        let divided = Intervals(union: PortHour.hours(overlapping: dividedSlots))
        approximateHours.formUnion(divided.subtracting(undividedHours))
    }

    /// The times that are read from one source, in slots of which another source has only the rest. Such a slot ranks
    /// by the rate of its larger part, or not at all.
    private var dividedSlots: Intervals {
        let readers: [Int] = times.indices.filter { !times[$0].isEmpty }
        guard readers.count > 1 else { return Intervals() }
        // Successive single servers also meet within a slot, but no shard has moved between them.
        guard readers.contains(where: { surveys[$0].survey.shardCount > 1 }) else { return Intervals() }
        let held = Intervals(union: times.flatMap(\.ranges))
        return readers.reduce(into: Intervals()) { divided, source in
            let slots = Intervals(union: times[source].ranges.map { PortHour.slots(overlapping: $0).interval })
            let recorded = Intervals(union: candidates.filter { $0.source == source }.map(\.recorded.interval))
            divided.formUnion(slots.subtracting(recorded).intersection(held))
        }
    }

    private mutating func assign(_ hour: Range<Int64>) {
        let arrivals: Range<Int64> = PortHour.arrivals(for: hour)
        let readers: [Int] = times.indices.filter { times[$0].overlaps(arrivals) }
        guard readers.count > 1 else { return }
        let held: Intervals = readers.reduce(Intervals()) { $0.union(times[$1].clamped(to: arrivals)) }
        let overlapping: [ShardPreference.Candidate] = candidates.filter { $0.recorded.interval.overlaps(arrivals) }
        let complete: [Int] = sources(withAll: held, among: overlapping)
        let hasAllPolls: Bool = readers.allSatisfy { complete.contains($0) || hasPolls($0, of: hour) }
        let hasAnyPolls: Bool = readers.contains { hasPolls($0, of: hour) }
        let shortfall: Shortfall = overlapping.map(\.shortfall).max() ?? .none
        if let owner = complete.first, shortfall != .none || hasAnyPolls && hasAllPolls {
            undividedHours.insert(hour)
            return give(held.clamped(to: hour), to: owner)
        }
        guard hasAnyPolls || shortfall.isKnown else { return }
        guard hasAllPolls else { return approximateHours.insert(hour) }

        let usable: [ShardPreference.Candidate] = overlapping.filter {
            hasPolls($0.source, of: hour) && !avoidedTimes(of: $0.source).overlaps(arrivals)
        }
        guard Set(readers).isSubset(of: usable.map(\.source)) else { return approximateHours.insert(hour) }
        divide(held.clamped(to: hour), among: usable)
        undividedHours.insert(hour)
        splitHours.insert(hour)
    }

    private func hasPolls(_ source: Int, of hour: Range<Int64>) -> Bool {
        surveys[source].survey.hoursWithPolls.contains(hour.lowerBound)
    }

    private func avoidedTimes(of source: Int) -> Intervals {
        let survey: Survey = surveys[source].survey
        return survey.withheld.union(survey.lastResort).union(survey.bypassed)
    }

    /// The sources that have recorded all these times, and lack nothing that another one has. The best comes first.
    private func sources(withAll held: Intervals, among candidates: [ShardPreference.Candidate]) -> [Int] {
        var owners: [Int] = []
        for source in candidates.map(\.source) where !owners.contains(source) { owners.append(source) }
        owners.removeAll { !has($0, all: held, among: candidates) }
        return [Shortfall.none, .suspected].flatMap { limit in
            let full: [ShardPreference.Candidate] = candidates.filter { $0.shortfall <= limit }
            let available = Intervals(union: candidates.filter { !$0.shortfall.isKnown }.map(\.recorded.interval))
            return owners.filter { has($0, all: held.intersection(available), among: full) }
        }
    }

    private func has(_ source: Int, all wanted: Intervals, among candidates: [ShardPreference.Candidate]) -> Bool {
        let recorded = Intervals(union: candidates.filter { $0.source == source }.map(\.recorded.interval))
        return wanted.subtracting(recorded.subtracting(avoidedTimes(of: source))).isEmpty
    }

    /// The last moments of an ownership interval are used only if no other source has them.
    private mutating func divide(_ wanted: Intervals, among candidates: [ShardPreference.Candidate]) {
        var left: Intervals = wanted
        let complete: [ShardPreference.Candidate] = candidates.filter { $0.shortfall == .none }
        for (margin, tried) in [(Self.inFlightMax, complete), (0, candidates)] {
            for candidate in tried {
                let interval: Range<Int64> = candidate.recorded.interval
                let trusted = Intervals(from: interval.lowerBound, to: interval.upperBound - margin)
                give(left.intersection(trusted), to: candidate.source)
                left = left.subtracting(trusted)
            }
        }
    }

    private mutating func give(_ given: Intervals, to owner: Int) {
        for range in given.ranges {
            for source in times.indices { times[source].remove(range) }
            times[owner].insert(range)
        }
    }

    /// The split hours of which a source has polls to add.
    func splitHours(of source: Int) -> Intervals {
        let hours: [Range<Int64>] = PortHour.hours(overlapping: splitHours)
        return Intervals(union: hours.filter { times[source].overlaps(PortHour.arrivals(for: $0)) })
    }
}
