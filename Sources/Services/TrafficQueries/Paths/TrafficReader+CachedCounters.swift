// Corrects the recorded load of agents that cache their counters. The mean of any entire cycle of repeated and fresh
// polls is the true load, wherever it begins. The stored polls stay as they were sent, because usage adds them up.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
package import History
internal import Monitors
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine

extension TrafficReader {
    /// Each one takes up to two queries.
    private static let correctedAgentsMax: Int = 8
    /// A longer interval keeps its polls. Its steps average several cycles, and longer windows would hide real peaks.
    private static let cyclesMax: Int64 = 1_500
    private static let loadMetrics: [String] = ["octets", "pkts", "utilization"]

    /// Changes only the series of ports whose counters are cached now. A query that fails leaves them as they are.
    package func correctCachedCounters(in result: inout HistoryMetrics, of query: HistoryMetricsQuery) async {
        guard !query.isExact else { return }
        let survey = await fabric.report.survey
        var suspects: [IPAddress: [Int]] = [:]
        for (index, series) in result.series.enumerated() {
            guard let port = series.port, let end = survey.inventory.endpoint(port.agent, port.ifIndex) else {
                continue
            }
            guard let poll = survey.inventory.counters(end), poll.repeatedShare > 0 else { continue }
            let metric: String = query.terms[series.term].metricName
            if Self.loadMetrics.contains(where: { metric.hasSuffix($0) }) {
                suspects[port.agent, default: []].append(index)
            }
        }
        for agent in Array(suspects.keys).ordered().prefix(Self.correctedAgentsMax) {
            guard let number = survey.inventory.indexOfAgent[agent], let indices = suspects[agent] else { continue }
            let device: DeviceState = survey.inventory.devices[number]
            let raw: [PortSeries] = indices.map { result.series[$0] }
            guard let corrected = try? await averaged(raw, of: device, query) else { continue }
            for (index, series) in zip(indices, corrected) { result.series[index] = series }
        }
    }

    private func averaged(_ raw: [PortSeries], of device: DeviceState, _ query: HistoryMetricsQuery) async throws
        -> [PortSeries]
    {
        // The cache is the agent's, so one busy port shows its cycle.
        let busiest: PortSeries? = raw.max { ($0.maximum ?? 0) < ($1.maximum ?? 0) }
        guard let busiest, let ifIndex = busiest.port?.ifIndex else { return raw }
        let isOutput: Bool = query.terms[busiest.term].metricName.hasPrefix("ifout")
        let probe = PathVerdict.Port(agent: device.agent, ifIndex: ifIndex, isOutput: isOutput)
        let counters = RecordedCounters(history: history, interval: query.interval)
        guard let cycle = try await counters.cacheCycle(at: probe, of: device) else { return raw }

        guard Int64(query.interval.count) / cycle <= Self.cyclesMax else { return raw }
        // The last window must have all its polls.
        let end: Int64 = min(query.interval.upperBound, queries.now.nanoseconds - device.pollingInterval)
        let count: Int64 = min(max(0, end - query.interval.lowerBound) / cycle + 2, end / cycle)
        guard count > 0 else { return raw }
        var windows = HistoryMetricsQuery(
            query.terms, agents: .listed(addresses: [device.agent], names: []), interval: end - count * cycle..<end,
            step: cycle)
        windows.count = 0
        for series in raw {
            if let port = series.port { windows.extraPorts[series.term, default: []].append(port) }
        }
        let read: [PortSeries] = try await history.metrics(windows).series
        return raw.map { (series: PortSeries) -> PortSeries in
            let same: PortSeries? = read.first { $0.term == series.term && $0.port?.ifIndex == series.port?.ifIndex }
            guard let same else { return series }
            let means = WindowMeans(same.points, from: windows.interval.lowerBound, length: cycle)
            return means.replacingPoints(of: series, query)
        }
    }
}

/// The means of one series over consecutive windows of one cycle.
private struct WindowMeans {
    private let means: [Double?]
    private let start: Int64, length: Int64

    init(_ points: [Double?], from start: Int64, length: Int64) {
        // A window next to a gap may have only a part of a cycle, so its neighbor stands in for it.
        func isComplete(_ index: Int) -> Bool {
            let around: Range<Int> = (index - 1..<index + 2).clamped(to: points.indices)
            return points.indices.contains(index) && !points[around].contains(nil)
        }
        means = points.indices.map { (index: Int) -> Double? in
            guard points[index] != nil else { return nil }
            let candidates: [Int] = [index, index + 1, index - 1]
            return points[candidates.first(where: isComplete) ?? index]
        }
        self.start = start
        self.length = length
    }

    /// Steps without polls remain gaps.
    func replacingPoints(of series: PortSeries, _ query: HistoryMetricsQuery) -> PortSeries {
        var corrected: PortSeries = series
        for step in series.points.indices where series.points[step] != nil {
            let from: Int64 = query.interval.lowerBound + Int64(step) * query.step
            let until: Int64 = from + min(query.step, query.interval.upperBound - from)
            guard let found = load(during: from..<until) else { continue }
            corrected.points[step] = found.mean
            corrected.maxima[step] = found.maximum
        }
        let known: [Double] = corrected.points.compactMap(\.self)
        guard !known.isEmpty else { return series }
        corrected.mean = load(during: query.interval)?.mean ?? series.mean
        corrected.minimum = known.min()
        corrected.maximum = corrected.maxima.compactMap(\.self).max()
        return corrected
    }

    /// The last window also stands for the time after it.
    private func load(during period: Range<Int64>) -> (mean: Double, maximum: Double)? {
        guard !means.isEmpty else { return nil }
        func position(of time: Int64) -> Int { min(Int(max(0, time - start) / length), means.count - 1) }
        var sum: Double = 0
        var duration: Double = 0
        var maximum: Double = 0
        for index in position(of: period.lowerBound)...position(of: period.upperBound - 1) {
            guard let mean = means[index] else { continue }
            let from: Int64 = start + Int64(index) * length
            let until: Int64 = index == means.count - 1 ? Int64.max : from + length
            let overlap: Double = Double(period.clamped(to: from..<until).count)
            sum += mean * overlap
            duration += overlap
            maximum = max(maximum, mean)
        }
        guard duration > 0 else { return nil }
        // Counters are stored with single precision.
        return (mean: Double(Float(sum / duration)), maximum: maximum)
    }
}
