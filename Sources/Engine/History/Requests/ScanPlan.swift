// Decides from which host each shard is read at each time, and at which level. What no host holds is a gap, and so
// is an outage of the collector.

internal import Bytes
internal import NetworkModel
internal import Queries

/// An interval for which datagrams of the selected agents are missing.
package struct HistoryGap: Hashable, Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    package let interval: Range<Int64>
    /// Number of shards that are missing, of those that the query needs.
    package let shardCount: Int, neededCount: Int
}

/// What is known about the interval of a query.
struct Coverage {
    let gaps: [HistoryGap]
    /// The time for which anything was recorded.
    let seconds: Double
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

struct ScanPlan: Sendable {
    typealias Part = (host: any HistoryHost, selection: Selection)

    private(set) var parts: [Part] = []
    /// The times that any host holds of any needed shard.
    private(set) var held = Intervals()
    /// For each needed shard, the times that no host holds.
    private var missing: [Int: Intervals] = [:]
    /// The times that are left out because scans could not read them, and the number of such scans.
    private(set) var excluded = Intervals(), exclusionCount = 0
    /// The times at which datagrams of any shard may have been lost before they reached a host. Those that did arrive
    /// are read.
    private(set) var outages = Intervals()
    private let shardCount: Int
    /// The work of the level that is read, and of each finer one.
    private(set) var plannedCost = 0.0
    private var finerCosts: [Double] = []

    /// The work of one scan, as a number of bytes in memory. A query should take less than a second.
    static let costMax = 96 << 20
    /// Passing over a sample costs a small part of evaluating it.
    static let selectiveCostMax = 32 * costMax
    /// For other filters, which are evaluated for every sample.
    static let filteredCostMax = 4 * costMax
    private static let exclusionsMax = 4

    /// - Parameters:
    ///   - interval: ends at the present or earlier.
    ///   - costMax: nil to read the finest level.
    init(
        _ surveys: [(host: any HistoryHost, survey: Survey)], agents: AgentSelector, interval: Range<Int64>,
        outages: [Range<Int64>], identities: IdentityHistory = IdentityHistory(),
        costMax: Int?
    ) {
        // Hosts differ if some have recorded this interval with another number of shards.
        let shardCount = surveys.reduce(1) { RecordedIntervals.commonShardCount($0, $1.survey.shardCount) ?? $0 }
        let surveys = surveys.filter { shardCount.isMultiple(of: $0.survey.shardCount) }
        let holdings = surveys.map { $0.survey.holdings.divided(from: $0.survey.shardCount, into: shardCount) }
        self.shardCount = shardCount
        for outage in outages { self.outages.insert(outage.clamped(to: interval)) }
        for one in surveys { self.outages.formUnion(one.survey.contested.clamped(to: interval)) }
        var agents = agents
        var needed = Set(0..<shardCount)
        if case .listed = agents.base {
            let addresses = Set(surveys.flatMap(\.survey.agents))
            agents = AgentSelector.listed(addresses: addresses, names: []).restricted(to: agents.restriction)
        }
        let identities = identities.filter { $0.concerns(agents) }
        func shard(of agent: IPAddress) -> Int { Selection.shard(of: agent, count: shardCount) }
        if case .listed(let addresses, _) = agents.base, !addresses.isEmpty {
            needed = Set(identities.recordedAddresses(of: addresses).map(shard))
        }

        var times = Array(repeating: Array(repeating: Intervals(), count: shardCount), count: surveys.count)
        var left = Array(repeating: Intervals(interval), count: shardCount)
        // The time that each host is read for and that it holds: a replica's costs are not incurred.
        var shares = Array(repeating: (read: 0.0, held: 0.0), count: surveys.count)
        let preferred = ScanPlan.postponing(surveys.map(\.survey.unwritten), in: ScanPlan.byPreference(holdings))
        for (host, holding) in preferred where needed.contains(holding.shard) {
            let taken = left[holding.shard].clamped(to: holding.interval)
            times[host][holding.shard].formUnion(taken)
            held.formUnion(taken)
            left[holding.shard] = left[holding.shard].subtracting(taken)
            shares[host].read += Double(taken.duration)
            shares[host].held += Double(holding.interval.clamped(to: interval).count)
        }
        for shard in needed { missing[shard] = left[shard] }
        func cost(_ level: Int) -> Double {
            zip(surveys, shares).reduce(0) {
                $0 + Double($1.0.survey.costs.prefix(level + 1).last ?? 0) * $1.1.read / max(1, $1.1.held)
            }
        }
        let levels = 0..<min(max(1, surveys.map(\.survey.costs.count).max() ?? 1), Layer.ranks.count)
        let level = costMax.map { limit in levels.first { cost($0) <= Double(limit) } ?? levels.upperBound - 1 } ?? 0
        plannedCost = cost(level)
        finerCosts = (0..<level).map(cost)
        for (index, one) in surveys.enumerated() where shares[index].read > 0 {
            var selection = Selection(
                agents: agents, times: times[index], level: level, summaries: one.survey.summaries)
            // The current host of an agent has seen its new ifIndexes itself.
            let current = Set(holdings[index].filter(\.isOpen).map(\.shard))
            selection.identities = identities.filter { use in
                let shard = shard(of: use.address)
                return !times[index][shard].isEmpty && !(use.isOnlyAddress && current.contains(shard))
            }
            parts.append((one.host, selection))
        }
        let moved = parts.count > 1 ? Set(parts.flatMap(\.selection.shardsOfMovedSwitches)) : []
        let shared = (0..<shardCount).filter { shard in moved.contains(shard) || times.count { !$0[shard].isEmpty } > 1
        }
        for index in parts.indices { parts[index].selection.sharedShards = shared }
    }

    /// The primary comes first, because a replica may lag. Otherwise the holding that began last does: a worker knows
    /// exactly from which datagram on it has a shard, but datagrams were still on their way when the previous one gave
    /// it up.
    private static func byPreference(_ holdings: [[RecordedInterval]]) -> [(host: Int, holding: RecordedInterval)] {
        var all = holdings.enumerated().flatMap { host, holdings in holdings.map { (host: host, holding: $0) } }
        // The sort is stable: of two original holdings of a shard, the earlier one has the beginning.
        all = all.ordered { $0.holding.interval.lowerBound < $1.holding.interval.lowerBound }
        let starts = all.reduce(into: Intervals()) { if $1.holding.isOriginal { $0.insert($1.holding.interval) } }
        for index in all.indices where all[index].holding.isOriginal {
            let own = all[index].holding.interval
            if let run = starts.ranges.first(where: { $0.overlaps(own) }) {
                all[index].holding.interval = run.lowerBound..<own.upperBound
            }
        }
        return all.ordered { a, b in
            a.holding.isPrimary != b.holding.isPrimary
                ? a.holding.isPrimary : a.holding.interval.lowerBound > b.holding.interval.lowerBound
        }
    }

    /// Moves some times of each host to the end, so that they are read there only if no replica has them.
    private static func postponing(_ times: [Intervals], in holdings: [(host: Int, holding: RecordedInterval)])
        -> [(host: Int, holding: RecordedInterval)]
    {
        func parts(_ select: (Intervals, Intervals) -> Intervals) -> [(host: Int, holding: RecordedInterval)] {
            holdings.flatMap { host, holding in
                select(Intervals(holding.interval), times[host]).ranges.map {
                    (host, RecordedInterval(shard: holding.shard, interval: $0))
                }
            }
        }
        guard times.contains(where: { !$0.isEmpty }) else { return holdings }
        return parts { $0.subtracting($1) } + parts { $0.intersection($1) }
    }

    /// The plan that reads up to so many levels more finely; nil if that costs too much or reads no more.
    func refined(by levels: Int, costMax: Int) -> ScanPlan? {
        let affordable = finerCosts.indices.suffix(levels).first { finerCosts[$0] <= Double(costMax) }
        guard let level = affordable else { return nil }
        var plan = self
        plan.plannedCost = finerCosts[level]
        plan.finerCosts.removeSubrange(level...)
        for index in parts.indices { plan.parts[index].selection.level = level }
        return plan
    }

    /// The plan for only those datagrams that arrived at these times.
    func restricted(to times: Intervals) -> ScanPlan {
        var plan = self
        for index in parts.indices {
            plan.parts[index].selection.times = parts[index].selection.times.map { $0.intersection(times) }
        }
        plan.parts.removeAll { $0.selection.bounds == nil }
        return plan
    }

    /// The plan with which to run a query again if a scan could not read some of its times. What is left of them is an
    /// unknown share of the traffic, so they count as not recorded.
    /// - Returns: nil if everything was readable.
    func excluding(_ unreadable: Intervals) -> ScanPlan? {
        var lost = held.intersection(unreadable)
        guard !lost.isEmpty else { return nil }
        // The query must end even if each attempt finds more damage.
        if exclusionCount == ScanPlan.exclusionsMax { lost = held }
        var plan = restricted(to: held.subtracting(lost))
        plan.held = held.subtracting(lost)
        for shard in missing.keys { plan.missing[shard]?.formUnion(lost) }
        plan.excluded.formUnion(lost)
        plan.exclusionCount += 1
        return plan
    }

    /// The times at which an agent's shard is held.
    func held(of agent: IPAddress) -> Intervals {
        held.subtracting(missing[Selection.shard(of: agent, count: shardCount)] ?? Intervals())
    }

    /// The times from which to combine several agents: those at which no needed shard is missing. If the interval has
    /// none, all that are held, which gives lower bounds.
    func combinable(in interval: Range<Int64>) -> Intervals {
        let complete = missing.values.reduce(held) { $0.subtracting($1) }
        return complete.overlaps(interval) ? complete : held
    }

    /// Sends a request to each host, and merges the results as they arrive.
    func scan<Request: HistoryRequest, Result>(
        _ request: (Selection) -> Request, merge: (Result) throws -> Void
    ) async throws -> ScanReport where Request.Response == Scanned<Result> {
        try await withThrowingTaskGroup(of: Scanned<Result>.self) { group in
            for (host, selection) in parts {
                let request = request(selection)
                group.addTask { try await host.respond(to: request) }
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
    func gaps(in interval: Range<Int64>, unreadable: Intervals = Intervals()) -> [HistoryGap] {
        var incomplete = outages
        incomplete.formUnion(unreadable)
        return gaps(in: interval, ofAllShards: incomplete)
    }

    /// The same without the outages: the times for which the history cannot be read.
    func unrecorded(in interval: Range<Int64>, unreadable: Intervals) -> [HistoryGap] {
        gaps(in: interval, ofAllShards: unreadable)
    }

    private func gaps(in interval: Range<Int64>, ofAllShards common: Intervals) -> [HistoryGap] {
        var changes: [Int64: Int] = [:]
        for var times in missing.values {
            times.formUnion(common)
            for range in times.clamped(to: interval).ranges {
                changes[range.lowerBound, default: 0] += 1
                changes[range.upperBound, default: 0] -= 1
            }
        }
        var gaps: [HistoryGap] = []
        var count = 0
        var start: Int64 = 0
        for (time, change) in changes.ordered(by: { $0.key < $1.key }) where change != 0 {
            if count > 0 {
                gaps.append(HistoryGap(interval: start..<time, shardCount: count, neededCount: missing.count))
            }
            (start, count) = (time, count + change)
        }
        return gaps
    }

    /// Also reports the shards that are missing while others are not, for the response's header.
    func coverage(_ steps: Steps, unreadable: Intervals) -> Coverage {
        let gaps = gaps(in: steps.interval, unreadable: unreadable)
        let partial = gaps.filter { held.overlaps($0.interval) || excluded.overlaps($0.interval) }
        let all = partial.reduce(into: Intervals()) { $0.insert($1.interval) }
        Completeness.current?.note(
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
