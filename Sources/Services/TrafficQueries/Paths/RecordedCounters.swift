// Reads the highest polls of ports from the history, and corrects cached counters as the shards do.

internal import Bytes
internal import FabricHealth
internal import History
internal import Queries
internal import ShardEngine

struct RecordedCounters {
    typealias Peaks = [PathVerdict.Port: PathVerdict.Peaks]

    let history: HistoryCoordinator
    let interval: Range<Int64>

    private static let second: Int64 = 1_000_000_000
    /// Each corrected port takes a query.
    private static let correctedMax: Int = 16
    private static let stepsPerPoll: Int64 = 4, stepsMax: Int64 = 10_000
    /// The correction of a poll depends on so many earlier ones.
    private static let earlierPolls: Int64 = 8

    func peaks(of ports: [PathVerdict.Port], _ survey: FabricSurvey) async throws -> Peaks {
        var peaks: Peaks = try await highestPolls(of: ports)
        let full = ports.filter { peaks[$0]?.utilization ?? 0 >= 100 * CounterLimits.saturation.lowerBound }
        for port in full.prefix(Self.correctedMax) {
            guard let device = survey.inventory.indexOfAgent[port.agent] else { continue }
            let polling: Int64 = survey.inventory.devices[device].pollingInterval
            guard let corrected = try await correctedUtilization(of: port, polling: polling) else { continue }
            peaks[port]?.utilization = corrected
        }
        return peaks
    }

    private func highestPolls(of ports: [PathVerdict.Port]) async throws -> Peaks {
        let names = ["ifin", "ifout"].flatMap { prefix in
            ["pkts", "discards", "errors", "utilization"].map { prefix + $0 }
        }
        let listed = ports.prefix(HistoryMetricsQuery.countMax)
        let agents = Set(Set(listed.map(\.agent)).ordered().prefix(QueryLimits.agentsMax))
        guard !agents.isEmpty else { return [:] }
        var query = HistoryMetricsQuery(
            try names.map { try HistoryMetricsQuery.Term($0) }, agents: .listed(addresses: agents, names: []),
            interval: interval,
            step: Int64(interval.count))
        query.count = 0
        for term in names.indices {
            query.extraPorts[term] = listed.filter { $0.isOutput == (term >= 4) }.map { ($0.agent, $0.ifIndex) }
        }
        let series = try await history.metrics(query).series
        var maxima: [IPAddress: [UInt32: [Int: Double]]] = [:]
        for one in series {
            if let port = one.port {
                maxima[port.agent, default: [:]][port.ifIndex, default: [:]][one.term] = one.maximum
            }
        }
        return ports.reduce(into: [:]) { peaks, port in
            let found = maxima[port.agent]?[port.ifIndex] ?? [:]
            let first = port.isOutput ? 4 : 0
            peaks[port] = (found[first], found[first + 1], found[first + 2], found[first + 3])
        }
    }

    /// The highest utilization in percent; nil if no poll needs a correction, or single polls cannot be read.
    private func correctedUtilization(of port: PathVerdict.Port, polling: Int64) async throws -> Double? {
        let step: Int64 = max(1, polling / Self.stepsPerPoll / Self.second) * Self.second
        let start: Int64 = max(0, interval.lowerBound - Self.earlierPolls * polling)
        let read: Range<Int64> = start..<interval.upperBound + polling
        guard polling > step, Int64(read.count) <= Self.stepsMax * step else { return nil }
        let directions: [String] = port.isOutput ? ["out", "in"] : ["in", "out"]
        var query = HistoryMetricsQuery(
            try directions.map { try HistoryMetricsQuery.Term("\(port.ifIndex).if\($0)utilization") },
            agents: .listed(addresses: [port.agent], names: []), interval: read, step: step)
        query.count = 1
        let result: HistoryMetrics = try await history.metrics(query)
        guard result.resolution == 0, result.series.count == directions.count else { return nil }
        let own: [Double?] = result.series[0].maxima
        let opposite: [Double?] = result.series[1].maxima

        var cache: CachedCounters = CachedCounters()
        var highest: Double = 0
        var isCorrected: Bool = false
        for steps in Self.polls(in: own, stepsPerPoll: Double(polling) / Double(step)) {
            let middle: Int = (steps.lowerBound + steps.upperBound) / 2
            guard let utilization = own[middle] else { continue }
            let correction: Double = cache.correction(forNext: max(utilization, opposite[middle] ?? 0) / 100)
            let period: Range<Int64> = start + Int64(steps.lowerBound) * step..<start + Int64(steps.upperBound) * step
            guard period.overlaps(interval) else { continue }
            highest = max(highest, correction * utilization)
            if correction < 1 { isCorrected = true }
        }
        return isCorrected ? highest : nil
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
