// Decides from which source each shard is read at each time, and at which level. What no source holds is a gap, and so
// is an outage of the collector.

internal import AgentCoverage
package import Bytes
internal import Labels
internal import QueryScope

/// An interval for which datagrams of the selected agents are missing.
package struct HistoryGap: Hashable, Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    package let interval: Range<Int64>
    /// Number of shards that are missing, of those that the query needs.
    package let shardCount: Int, neededCount: Int
    /// Why data of the interval, or of a part of it, was not read or not stored; nil if none is known to exist.
    package var reason: String?
}

struct GapCause: Sendable {
    let times: Intervals
    let reason: String
}

/// What is known about the interval of a query.
package struct Coverage {
    package let gaps: [HistoryGap]
    /// The time for which anything was recorded.
    package let seconds: Double
    /// The same for each step, and whether it overlaps a gap.
    let steps: [(seconds: Double, hasGap: Bool)]

    /// For a series that was recorded only at these times.
    func limited(to times: Intervals, _ division: Steps) -> Coverage {
        func seconds(_ interval: Range<Int64>) -> Double { Double(times.clamped(to: interval).duration) / 1e9 }
        return Coverage(
            gaps: gaps, seconds: seconds(division.interval),
            steps: steps.indices.map { (seconds(division[$0]), steps[$0].hasGap) })
    }
}

package struct ScanPlan: Sendable {
    package typealias Part = (source: PlannedSource, selection: Selection)

    package private(set) var parts: [Part] = []
    /// The times that any source holds of any needed shard.
    package private(set) var held = Intervals()
    /// For each needed shard, the times that no source holds.
    private(set) var missing: [Int: Intervals] = [:]
    /// The times of which scans could not read some shards or agents, and the number of such scans.
    private(set) var excluded = Intervals(), exclusionCount = 0
    /// The times at which datagrams of any shard may have been lost before they reached a source. Those that did arrive
    /// are read.
    package private(set) var outages = Intervals()
    /// By needed shard: the times at which even its fullest replica is known to lack datagrams.
    private(set) var incomplete: [Int: Intervals] = [:]
    private let shardCount: Int
    private(set) var surveys: Surveys
    /// The sources of `parts`, by their index in `surveys`.
    private var plannedSources: [Int: PlannedSource] = [:]
    /// By shard; see ``HourOwners/undividedHours``.
    package internal(set) var undividedHours: [Int: Intervals] = [:]
    /// By shard; see ``HourOwners/approximateHours``.
    var approximateHours: [Int: Intervals] = [:]
    /// By shard; see ``hasInterruptedHour(of:in:)``.
    var interruptedHours: [Int: Intervals] = [:]
    /// By source, and then by shard; see ``Selection/splitHours``.
    var splitHours: [Int: [Int: Intervals]] = [:]
    private let agents: AgentSelector
    private let needed: Set<Int>
    let interval: Range<Int64>
    let identities: IdentityHistory
    private let facts: PastFacts?
    let context: QueryContext
    /// The work of the level that is read, and of each finer one.
    package private(set) var plannedCost = 0.0
    private var finerCosts: [Double] = []

    /// The work of one scan, as a number of bytes in memory. A query should take less than a second.
    package static let costMax = 96 << 20
    /// See ``HistoryFlowsQuery/isProbe``.
    static let probeCostMax = costMax / 8
    /// Passing over a sample costs a small part of evaluating it.
    static let selectiveCostMax = 32 * costMax
    /// For other filters, which are evaluated for every sample.
    static let filteredCostMax = 4 * costMax
    /// The budget for making the largest flows accurate: about 30 million samples, which take a few seconds.
    static let accurateCostMax = 64 * costMax
    private static let exclusionsMax = 8

    /// - Parameters:
    ///   - interval: ends at the present or earlier.
    ///   - costMax: nil to read the finest level.
    init(
        _ surveys: Surveys, agents: AgentSelector, interval: Range<Int64>,
        outages: [Range<Int64>], identities: IdentityHistory = IdentityHistory(), facts: PastFacts? = nil,
        context: QueryContext, costMax: Int?
    ) {
        // Sources differ if some have recorded this interval with another number of shards.
        let shardCount = surveys.reduce(1) { RecordedIntervals.commonShardCount($0, $1.survey.shardCount) ?? $0 }
        let surveys = surveys.filter { shardCount.isMultiple(of: $0.survey.shardCount) }
        self.shardCount = shardCount
        self.surveys = surveys
        self.interval = interval
        let stored = surveys.flatMap { $0.survey.outages.ranges + $0.survey.contested.ranges }
        self.outages = Intervals(union: outages + stored).clamped(to: interval)
        var agents = agents
        var needed = Set(0..<shardCount)
        if case .listed = agents.base {
            let addresses = Set(surveys.flatMap(\.survey.agents))
            agents = AgentSelector.listed(addresses: addresses, names: []).restricted(to: agents.restriction)
        }
        let identities = identities.filter { $0.concerns(agents) }
        if case .listed(let addresses, _) = agents.base, !addresses.isEmpty {
            needed = Set(identities.recordedAddresses(of: addresses).map { Selection.shard(of: $0, count: shardCount) })
        }
        self.agents = agents
        self.needed = needed
        self.identities = identities
        self.facts = facts
        self.context = context

        let (times, shares) = assignShards()
        func cost(_ level: Int) -> Double {
            zip(surveys, shares).reduce(0) { $0 + Double($1.0.survey.costs.prefix(level + 1).last ?? 0) * $1.1 }
        }
        let levels = 0..<min(max(1, surveys.map(\.survey.costs.count).max() ?? 1), Layer.ranks.count)
        let level = costMax.map { limit in levels.first { cost($0) <= Double(limit) } ?? levels.upperBound - 1 } ?? 0
        plannedCost = cost(level)
        finerCosts = (0..<level).map(cost)
        makeParts(times, level: level)
    }

    /// Sets `held` and `missing`.
    /// - Returns: for each source, the times of each shard to read there, and their share of what it has recorded.
    private mutating func assignShards() -> (times: [[Intervals]], shares: [Double]) {
        held = Intervals()
        let unread = Intervals(union: surveys.flatMap(\.survey.gapCauses).flatMap(\.times.ranges))
        var times = Array(repeating: Array(repeating: Intervals(), count: shardCount), count: surveys.count)
        var left = Array(repeating: Intervals(interval), count: shardCount)
        // The time that each source is read for and that it holds: a replica's costs are not incurred.
        var shares = Array(repeating: (read: 0.0, held: 0.0), count: surveys.count)
        let candidates = ShardPreference.candidates(in: surveys, shardCount: shardCount, needed: needed)
        for candidate in candidates {
            let (source, owned) = (candidate.source, candidate.recorded)
            let taken = left[owned.shard].clamped(to: owned.interval).subtracting(surveys[source].survey.withheld)
            times[source][owned.shard].formUnion(taken)
            held.formUnion(taken)
            if candidate.shortfall.isKnown, !taken.isEmpty {
                incomplete[owned.shard, default: Intervals()].formUnion(taken)
            }
            for range in taken.ranges { left[owned.shard].remove(range) }
            // A source without traffic is no substitute for an unreadable one that had some.
            if !unread.isEmpty {
                outages.formUnion(taken.intersection(surveys[source].survey.bypassed).intersection(unread))
            }
            shares[source].read += Double(taken.duration)
            shares[source].held += Double(owned.interval.clamped(to: interval).count)
        }
        for shard in needed { missing[shard] = left[shard] }
        assignHoursOfUsage(&times, among: candidates)
        return (times, shares.map { $0.read / max(1, $0.held) })
    }

    var timesWithLosses: Intervals { incomplete.values.reduce(outages) { $0.union($1) } }

    private mutating func makeParts(_ times: [[Intervals]], level: Int) {
        parts = []
        plannedSources = [:]
        for (index, one) in surveys.enumerated() where times[index].contains(where: { !$0.isEmpty }) {
            var selection = Selection(
                agents: agents, times: times[index], level: level, summaries: one.survey.summaries, facts: facts)
            selection.splitHours = splitHours[index] ?? [:]
            // The current source of an agent has seen its new ifIndexes itself.
            let open = one.survey.ownershipIntervals.filter(\.isOpen).divided(
                from: one.survey.shardCount, into: shardCount)
            let current = Set(open.map(\.shard))
            selection.identities = identities.filter { use in
                let shard = Selection.shard(of: use.address, count: shardCount)
                return !times[index][shard].isEmpty && !(use.isOnlyAddress && current.contains(shard))
            }
            let source = PlannedSource(one.source, reading: selection, knownDamage: one.survey.knownDamage)
            plannedSources[index] = source
            parts.append((source, selection))
        }
        let moved = parts.count > 1 ? Set(parts.flatMap(\.selection.shardsOfMovedSwitches)) : []
        let shared = (0..<shardCount).filter { shard in moved.contains(shard) || times.count { !$0[shard].isEmpty } > 1
        }
        for index in parts.indices { parts[index].selection.sharedShards = shared }
    }

    /// The sources that are recording now, each shard with one of them. A replica may lag, so primaries are preferred.
    var owners: [(source: any HistorySource, shards: Set<Int>, identities: IdentityHistory)] {
        var sourceOfShard: [Int: Int] = [:]
        for (index, one) in surveys.enumerated() {
            let open: [RecordedInterval] = one.survey.ownershipIntervals.filter(\.isOpen)
            for owned in open.divided(from: one.survey.shardCount, into: shardCount) {
                if owned.isPrimary || sourceOfShard[owned.shard] == nil { sourceOfShard[owned.shard] = index }
            }
        }
        return Dictionary(grouping: sourceOfShard, by: \.value).map { index, shards in
            (
                surveys[index].source, Set(shards.map(\.key)),
                plannedSources[index]?.selection.identities ?? IdentityHistory()
            )
        }
    }

    func shard(of agent: IPAddress) -> Int { Selection.shard(of: agent, count: shardCount) }

    var level: Int { finerCosts.count }
    var canBeRefined: Bool { !finerCosts.isEmpty }
    /// Whether all retained datagrams are read in a fraction of a second.
    var isSmall: Bool { finerCosts.first ?? plannedCost <= Double(Self.filteredCostMax) }

    /// The plan that reads up to so many levels more finely; nil if that costs too much or reads no more.
    package func refined(by levels: Int, costMax: Int) -> ScanPlan? {
        let affordable = finerCosts.indices.suffix(levels).first { finerCosts[$0] <= Double(costMax) }
        return affordable.map(reading)
    }

    /// The plan that reads a level, unless it reads a finer one already.
    func reading(level: Int) -> ScanPlan {
        guard level < self.level else { return self }
        var plan = self
        plan.plannedCost = finerCosts[level]
        plan.finerCosts.removeSubrange(level...)
        for index in parts.indices { plan.parts[index].selection.level = level }
        return plan
    }

    /// The plan for only those datagrams that arrived at these times.
    package func restricted(to times: Intervals) -> ScanPlan {
        var plan = self
        for index in parts.indices {
            plan.parts[index].selection.times = parts[index].selection.times.map { $0.intersection(times) }
        }
        plan.parts.removeAll { $0.selection.bounds == nil }
        return plan
    }

    /// The plan with which to run a query again if scans could not read some of their times. What is left of them on
    /// those sources is an unknown share of the traffic, so they are read from a replica, or count as not recorded.
    /// - Returns: nil if everything was readable.
    package func excluding(_ unreadable: Intervals) -> ScanPlan? {
        guard !held.intersection(unreadable).isEmpty else { return nil }
        var plan = self
        // The query must end even if each attempt finds more damage.
        for index in surveys.indices where exclusionCount == ScanPlan.exclusionsMax {
            plan.surveys[index].survey.withheld = Intervals(interval)
        }
        plan.reassign(addingUnreadableTimesTo: \.withheld)
        for (shard, times) in plan.missing { plan.excluded.formUnion(times.subtracting(missing[shard] ?? Intervals())) }
        if exclusionCount < ScanPlan.exclusionsMax { plan.readIntactAgents(of: plannedSources) }
        plan.exclusionCount += 1
        return plan
    }

    /// One damaged part of a merged segment must not cost all agents up to an hour. So what no replica has is read
    /// anyway, and is a lower bound like the traffic during an outage.
    private mutating func readIntactAgents(of damagedSources: [Int: PlannedSource]) {
        let damage = damagedSources.mapValues { $0.partlyReadable.intersection(excluded) }.filter { !$0.value.isEmpty }
        guard !damage.isEmpty else { return }
        for (index, times) in damage {
            surveys[index].survey.withheld = surveys[index].survey.withheld.subtracting(times)
            surveys[index].survey.lastResort.formUnion(times)
            surveys[index].survey.knownDamage.formUnion(times)
            outages.formUnion(times)
        }
        let times = assignShards().times
        makeParts(times, level: level)
    }

    /// The plan that reads damaged times from replicas where there are any; nil if that changes nothing.
    func preferringReplicas(at unreadable: Intervals) -> ScanPlan? {
        guard !unreadable.isEmpty, surveys.count > 1 else { return nil }
        var plan = self
        plan.reassign(addingUnreadableTimesTo: \.lastResort)
        return plan.plannedSources.mapValues(\.selection.times) == plannedSources.mapValues(\.selection.times)
            ? nil : plan
    }

    private mutating func reassign(addingUnreadableTimesTo avoided: WritableKeyPath<Survey, Intervals>) {
        for (index, source) in plannedSources {
            surveys[index].survey[keyPath: avoided].formUnion(source.unreadable)
            if let cause = source.gapCause { surveys[index].survey.gapCauses.append(cause) }
        }
        let times = assignShards().times
        makeParts(times, level: level)
    }

    /// By shard: the times that no source holds.
    package var unheld: [Intervals] { (0..<shardCount).map { missing[$0] ?? Intervals() } }

    /// The times at which an agent's shard is held.
    package func held(of agent: IPAddress) -> Intervals {
        held.subtracting(missing[Selection.shard(of: agent, count: shardCount)] ?? Intervals())
    }

    /// The times from which to combine several agents: those at which no needed shard is missing. If the interval has
    /// none, all that are held, which gives lower bounds.
    func combinable(in interval: Range<Int64>) -> Intervals {
        let complete = missing.values.reduce(held) { $0.subtracting($1) }
        return complete.overlaps(interval) ? complete : held
    }

    /// Sends a request to each source, and merges the results as they arrive.
    package func scan<Request: HistoryRequest, Result>(
        _ request: (Selection) -> Request, merge: (Result) throws -> Void
    ) async throws -> ScanReport where Request.Response == Scanned<Result> {
        try await withThrowingTaskGroup(of: Scanned<Result>.self) { group in
            for (source, selection) in parts {
                let request = request(selection)
                group.addTask { try await source.respond(to: request) }
            }
            var report = ScanReport()
            for try await response in group {
                report.merge(response.report)
                try merge(response.result)
            }
            return report
        }
    }

    /// The gaps in order of time.
    /// - Parameter unreadable: counts as a gap of all shards.
    package func gaps(in interval: Range<Int64>, unreadable: Intervals = Intervals()) -> [HistoryGap] {
        gaps(in: interval, ofAll: outages.union(unreadable), short: incomplete)
    }

    /// The same without outages and shortfalls: the times for which the history cannot be read.
    package func unrecorded(in interval: Range<Int64>, unreadable: Intervals) -> [HistoryGap] {
        gaps(in: interval, ofAll: unreadable, short: [:])
    }

    private func gaps(in interval: Range<Int64>, ofAll common: Intervals, short: [Int: Intervals]) -> [HistoryGap] {
        let byShard: [Intervals] = missing.map { shard, times in short[shard]?.union(times) ?? times }
        var changes: [Int64: Int] = [:]
        for (times, weight) in byShard.map({ ($0.subtracting(common), 1) }) + [(common, missing.count)] {
            for range in times.clamped(to: interval).ranges {
                changes[range.lowerBound, default: 0] += weight
                changes[range.upperBound, default: 0] -= weight
            }
        }
        var causes = parts.compactMap(\.source.gapCause) + surveys.flatMap(\.survey.gapCauses)
        let lacking: Intervals = short.values.reduce(into: Intervals()) { $0.formUnion($1) }
        causes.append(GapCause(times: lacking, reason: Shortfalls.reason))
        var gaps: [HistoryGap] = []
        var count = 0
        var start: Int64 = 0
        for (time, change) in changes.ordered(by: { $0.key < $1.key }) where change != 0 {
            if count > 0 {
                let reason = causes.first { $0.times.overlaps(start..<time) }?.reason
                gaps.append(
                    HistoryGap(interval: start..<time, shardCount: count, neededCount: missing.count, reason: reason))
            }
            (start, count) = (time, count + change)
        }
        return gaps
    }

    /// Also reports the shards that are missing while others are not, for the response's header.
    package func coverage(_ steps: Steps, unreadable: Intervals) -> Coverage {
        let gaps = gaps(in: steps.interval, unreadable: unreadable)
        let partial = gaps.filter { held.overlaps($0.interval) || excluded.overlaps($0.interval) }
        let all = partial.reduce(into: Intervals()) { $0.insert($1.interval) }
        context.completeness?.note(
            answered: shardCount - (partial.map(\.shardCount).max() ?? 0), of: shardCount, warming: 0)
        return Coverage(gaps: gaps, seconds: 0, steps: (0..<steps.count).map { (0, all.overlaps(steps[$0])) }).limited(
            to: held, steps)
    }
}

extension AddressUse {
    /// An address that no other agent has taken also selects its own data.
    fileprivate func concerns(_ agents: AgentSelector) -> Bool {
        agents.mayInclude(currentAddress) || isReused && agents.mayInclude(address)
    }
}
