// Corrects the samples that were recorded with a wrong sampling rate before their shard had found the true one.

package import AgentRecords
package import Bytes
package import QueryScope
internal import Labels
internal import SFlow
internal import Synchronization
internal import Vectors

/// The leader publishes the corrections here, and flow queries take them to the sources of the history.
package final class KnownRateCorrections: Sendable {
    private let lists = Mutex<(decided: [RateCorrection], suspected: [RateCorrection])>(([], []))

    init() {}

    /// - Parameter suspected: they change no total, but lower its range.
    package func publish(decided: [RateCorrection], suspected: [RateCorrection]) {
        lists.withLock { $0 = (decided, suspected) }
    }

    /// Whether any correction has no end yet.
    package var hasActive: Bool { lists.withLock { $0.decided }.contains { $0.interval.upperBound == Int64.max } }

    /// The lowest reported rate of each agent that the counters have ever shown to be too high.
    package var lowestWrongRates: [IPAddress: UInt32] {
        let wrong: [RateCorrection] = lists.withLock { $0.decided }.filter {
            !$0.isStated && $0.trueRate < $0.reportedRate
        }
        return Dictionary(wrong.map { ($0.port.agent, $0.reportedRate) }, uniquingKeysWith: min)
    }

    /// Whether a rate at one of these agents is suspected in this interval.
    package func hasSuspicion(at agents: AgentSelector, during interval: Range<Int64>) -> Bool {
        !select(at: agents, during: interval).suspected.isEmpty
    }

    fileprivate func select(at agents: AgentSelector, during interval: Range<Int64>) -> (
        decided: [RateCorrection], suspected: [RateCorrection]
    ) {
        let all = lists.withLock { $0 }
        // A switch may have had another address then, so only suspicions, which are recent, are selected by it.
        return (
            all.decided.filter { $0.interval.overlaps(interval) },
            all.suspected.filter { $0.interval.overlaps(interval) && agents.mayInclude($0.port.agent) }
        )
    }
}

extension HistoryCoordinator {
    func addingRateCorrections(to query: HistoryFlowsQuery) -> HistoryFlowsQuery {
        guard query.rateCorrections == nil else { return query }
        var corrected: HistoryFlowsQuery = query
        corrected.rateCorrections = rateCorrections.select(at: query.agents, during: query.interval).decided
        return corrected
    }

    /// Widens the ranges by the error of the corrected rates, for the part of each total that their ports have counted.
    func allowForCorrectedRates(in result: inout HistoryFlows, _ query: HistoryFlowsQuery) async throws {
        // The callers of shared scans use no ranges.
        guard result.range != nil, query.handle == nil else { return }
        let all: [RateCorrection] = query.rateCorrections ?? []
        let estimates: [RateCorrection] = all.filter { $0.error > 0 && query.agents.mayInclude($0.port.agent) }
        let times: Intervals = Intervals(union: estimates.map(\.interval)).clamped(to: query.interval)
        guard let error = estimates.map(\.error).max(), let interval = times.bounds else { return }
        let ports: [IPAddress: PortSet] = Dictionary(grouping: estimates, by: \.port.agent)
            .mapValues { PortSet($0.map(\.port.ifIndex)) }
        var affected: HistoryFlowsQuery = query
        affected.agents = query.agents.restricted(to: PortRestriction(ports: ports))
        affected.interval = interval
        affected.refreshableWithDefinitions = nil
        affected.unsampled = nil
        affected.step = nil
        let part: HistoryFlows = try await flowsAsSampled(affected)
        func widened(_ range: ClosedRange<Double>?, for amount: Double) -> ClosedRange<Double>? {
            guard let range else { return nil }
            let margin: Double = error * abs(amount)
            return max(min(0, range.lowerBound), range.lowerBound - margin)...range.upperBound + margin
        }
        result.range = widened(result.range, for: part.flows.reduce(part.other?.total ?? 0) { $0 + $1.total })
        let totals = Dictionary(part.flows.map { ($0.packedKey, $0.total) }, uniquingKeysWith: +)
        let unlistedMax: Double = part.flows.count < query.count ? 0 : part.flows.last?.total ?? 0
        for (index, flow) in result.flows.enumerated() {
            result.flows[index].range = widened(flow.range, for: min(flow.total, totals[flow.packedKey] ?? unlistedMax))
        }
    }

    /// Lowers the ranges to the totals that the counters show at ports with a suspected rate.
    func allowForSuspectedRates(in result: inout HistoryFlows, _ query: HistoryFlowsQuery) async throws {
        // The callers of shared scans use no ranges.
        guard let range = result.range, query.handle == nil else { return }
        let suspected: [RateCorrection] = rateCorrections.select(at: query.agents, during: query.interval).suspected
        guard let leastShare = suspected.map({ Double($0.trueRate) / Double($0.reportedRate) }).min() else { return }
        var lowered: HistoryFlowsQuery = query
        lowered.rateCorrections = (query.rateCorrections ?? []) + suspected
        lowered.refreshableWithDefinitions = nil
        lowered.step = nil
        let lowest: HistoryFlows = try await flowsAsSampled(lowered)
        /// - Parameter own: nil for a flow that is no longer among the largest.
        func widened(_ range: ClosedRange<Double>, to own: ClosedRange<Double>?) -> ClosedRange<Double> {
            let bound: Double = own?.lowerBound ?? leastShare * range.lowerBound
            return bound < range.lowerBound ? (bound - Self.estimateError * abs(bound))...range.upperBound : range
        }
        result.range = widened(range, to: lowest.range)
        let ranges = Dictionary(lowest.flows.map { ($0.packedKey, $0.range) }, uniquingKeysWith: { first, _ in first })
        for index in result.flows.indices {
            let own: ClosedRange<Double>? = ranges[result.flows[index].packedKey] ?? nil
            result.flows[index].range = result.flows[index].range.map { widened($0, to: own) }
        }
    }

    /// A suspected rate rests on few samples.
    private static let estimateError: Double = 0.2
}

/// The corrections of one scan.
struct RateCorrectionTable {
    private let byAgent: [IPAddress: [RateCorrection]]

    init(_ corrections: [RateCorrection]) { byAgent = Dictionary(grouping: corrections, by: \.port.agent) }

    /// The corrections that may apply to the datagrams, by the index of the agent; nil if there are none.
    private func corrections(of datagrams: SelectedDatagrams) -> [[RateCorrection]]? {
        guard !byAgent.isEmpty, let first = datagrams.arrivals.min(), let last = datagrams.arrivals.max() else {
            return nil
        }
        let found: [[RateCorrection]] = datagrams.agents.map { agent in
            (byAgent[agent.address] ?? []).filter { $0.interval.overlaps(first...last) }
        }
        return found.contains { !$0.isEmpty } ? found : nil
    }

    subscript(agent: IPAddress) -> [RateCorrection] { byAgent[agent] ?? [] }

    func affects(_ datagrams: SelectedDatagrams) -> Bool { corrections(of: datagrams) != nil }

    /// Does nothing to hits without their sources, and to the rows of summaries: see ``SummaryCorrection``.
    func apply(to batch: inout HitBatch) {
        guard batch.sources.indices.count == batch.count, batch.summaries.isEmpty,
            let corrections = corrections(of: batch.datagrams)
        else { return }
        for hit in 0..<batch.count {
            let datagram = Int(batch.datagramOfHit[hit])
            let ofAgent: [RateCorrection] = corrections[Int(batch.datagrams.agentIndices[datagram])]
            guard !ofAgent.isEmpty else { continue }
            let (source, rate, arrival) = (batch.sources[hit], batch.scales[hit], batch.datagrams.arrivals[datagram])
            guard source.dataSource.isInterface, !source.isCustomFlow else { continue }
            let correction: RateCorrection? = ofAgent.last {
                $0.port.ifIndex == source.dataSource.index && $0.isEgress != source.isIngress && $0.reportedRate == rate
                    && $0.interval.contains(arrival)
            }
            if let correction { batch.scales[hit] = correction.trueRate }
        }
    }
}
