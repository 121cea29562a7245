// Checks the highest recorded polls of ports, and corrects cached counters as the shards do.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
internal import QueryScope

struct RecordedCounters {
    private struct Poll {
        let period: Range<Int64>
        /// In percent.
        let utilization: Double
        /// The larger direction, as a share of the speed.
        let load: Double
    }

    let history: HistoryCoordinator
    let interval: Range<Int64>

    private static let second: Int64 = 1_000_000_000
    /// Each corrected port takes up to three queries.
    private static let correctedMax: Int = 16
    private static let stepsPerPoll: Int64 = 4, stepsMax: Int64 = 10_000
    /// The correction of a poll depends on so many earlier ones.
    private static let earlierPolls: Int64 = 8
    /// So many polls show whether counters are cached, and caching hardly changes their mean.
    private static let averagedPolls: Int64 = 30
    private static let repeatsMin: Int = 3

    func check(_ verdict: inout PathVerdict, _ timelines: CounterTimelines, _ survey: FabricSurvey) async throws {
        var peaks: [PathVerdict.Port: Double] = [:]
        let full = verdict.ports.filter {
            timelines[$0].peak(.utilization) ?? 0 >= 100 * CounterLimits.saturation.lowerBound
        }
        for port in full.prefix(Self.correctedMax) {
            guard let index = survey.inventory.indexOfAgent[port.agent] else { continue }
            let device: DeviceState = survey.inventory.devices[index]
            let polling: Int64 = device.pollingInterval
            let read = max(0, interval.lowerBound - Self.earlierPolls * polling)..<interval.upperBound + polling
            if let polls = try await polls(of: port, during: read, polling: polling) {
                peaks[port] = correctedUtilization(polls)
                continue
            }
            guard try await cacheCycle(at: port, of: device) != nil else { continue }
            guard let mean = try await highestMean(of: port, polling: polling) else { continue }
            peaks[port] = mean
            let location = survey.inventory.location(agent: port.agent, ifIndex: port.ifIndex)
            let note: String = "\(location) has cached counters, so only its mean utilization was checked"
            if !verdict.unchecked.contains(note) { verdict.unchecked.append(note) }
        }
        verdict.checkCounters { port in
            var timeline: PortTimeline = timelines[port]
            if let corrected = peaks[port] { timeline.limitUtilization(to: corrected) }
            return timeline
        }
    }

    /// The highest utilization in percent; nil if no poll needs a correction.
    private func correctedUtilization(_ polls: [Poll]) -> Double? {
        var cache: CachedCounters = CachedCounters()
        var highest: Double = 0
        var isCorrected: Bool = false
        for poll in polls {
            let correction: Double = cache.correction(forNext: poll.load)
            guard poll.period.overlaps(interval) else { continue }
            highest = max(highest, correction * poll.utilization)
            if correction < 1 { isCorrected = true }
        }
        return isCorrected ? highest : nil
    }

    /// Rollups cannot distinguish cached counters from bursts, so the latest polls decide.
    /// - Returns: the mean time after which the polls repeat the counters again; nil unless they are cached.
    func cacheCycle(at port: PathVerdict.Port, of device: DeviceState) async throws -> Int64? {
        let start: Int64 = max(0, device.lastArrival - Self.averagedPolls * device.pollingInterval)
        guard start < device.lastArrival else { return nil }
        let read: Range<Int64> = start..<device.lastArrival
        guard let latest = try await polls(of: port, during: read, polling: device.pollingInterval) else { return nil }
        var cache: CachedCounters = CachedCounters()
        // A port that is not busy now may have been then, so any load counts as a full one.
        let runs = latest.map { $0.load < CachedCounters.busyLoadMin ? $0.load : 1 }
            .map { $0 * cache.correction(forNext: $0) }.split(separator: 0).dropFirst()
        guard runs.count >= Self.repeatsMin else { return nil }
        guard runs.joined().allSatisfy({ (CachedCounters.busyLoadMin..<1).contains($0) }) else { return nil }
        let starts: [Int64] = runs.map { latest[$0.startIndex].period.lowerBound }
        let seconds: Double = Double(starts[starts.count - 1] - starts[0]) / 1e9 / Double(starts.count - 1)
        return max(1, Int64(seconds.rounded())) * Self.second
    }

    /// In percent; nil if no poll of that time has repeated the counters.
    private func highestMean(of port: PathVerdict.Port, polling: Int64) async throws -> Double? {
        let shortest: Int64 = max(Self.averagedPolls * polling, Int64(interval.count) / Self.stepsMax)
        let step: Int64 = (shortest / Self.second + 1) * Self.second
        let start: Int64 = max(0, min(interval.lowerBound, interval.upperBound - step))
        let result = try await utilization(of: port, during: start..<interval.upperBound, step: step)
        guard let series = result.series.first(where: { $0.term == 0 }), series.minimum == 0 else { return nil }
        // A step next to a gap may have a single poll.
        let complete: [Double?] = series.points.split(separator: nil).flatMap { $0.dropFirst().dropLast() }
        return (complete + [series.mean]).compactMap(\.self).max()
    }

    /// The first term is the port's own direction.
    private func utilization(of port: PathVerdict.Port, during read: Range<Int64>, step: Int64) async throws
        -> HistoryMetrics
    {
        let directions: [String] = port.isOutput ? ["out", "in"] : ["in", "out"]
        var query = HistoryMetricsQuery(
            try directions.map { try HistoryMetricsQuery.Term("\(port.ifIndex).if\($0)utilization") },
            agents: .listed(addresses: [port.agent], names: []), interval: read, step: step)
        query.count = 1
        return try await history.metrics(query)
    }

    /// nil if there are too many, or only rollups.
    private func polls(of port: PathVerdict.Port, during read: Range<Int64>, polling: Int64) async throws -> [Poll]? {
        let step: Int64 = max(1, polling / Self.stepsPerPoll / Self.second) * Self.second
        guard polling > step, Int64(read.count) / step < Self.stepsMax else { return nil }
        let result: HistoryMetrics = try await utilization(of: port, during: read, step: step)
        guard result.resolution == 0, result.series.count == 2 else { return nil }
        let own: [Double?] = result.series[0].maxima
        let opposite: [Double?] = result.series[1].maxima
        return Self.polls(in: own, stepsPerPoll: Double(polling) / Double(step)).compactMap { steps in
            let middle: Int = (steps.lowerBound + steps.upperBound) / 2
            guard let utilization = own[middle] else { return nil }
            let start: Int64 = read.lowerBound + Int64(steps.lowerBound) * step
            return Poll(
                period: start..<start + Int64(steps.count) * step, utilization: utilization,
                load: max(utilization, opposite[middle] ?? 0) / 100)
        }
    }

    /// The steps that each poll covers. Only the length of a run of equal values shows how many polls it has.
    private static func polls(in values: [Double?], stepsPerPoll: Double) -> [Range<Int>] {
        var polls: [Range<Int>] = []
        var first: Int = 0
        while first < values.count {
            let length: Int = values[first...].dropFirst().prefix { $0 == values[first] }.count + 1
            let count: Int = max(1, Int((Double(length) / stepsPerPoll).rounded()))
            for poll in 0..<count { polls.append(first + length * poll / count..<first + length * (poll + 1) / count) }
            first += length
        }
        return polls
    }
}
