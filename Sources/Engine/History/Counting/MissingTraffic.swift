// Raises the upper bounds of a result by the traffic that its samples lack.

internal import Bytes
internal import FlowLanguage
internal import Labels
internal import NetworkModel
internal import Queries

extension HistoryFlows {
    private var total: Double { flows.reduce(other?.total ?? 0) { $0 + $1.total } }

    /// - Parameter ratio: the missing traffic for each unit of the counted; infinite if nothing was counted.
    mutating func allowForMissing(ratio: Double) {
        func widened(_ range: ClosedRange<Double>?, of total: Double) -> ClosedRange<Double>? {
            range.map {
                $0.lowerBound...$0.upperBound
                    + (ratio.isFinite ? max(0, ratio * total * (1 + CountingRules.resolution)) : .infinity)
            }
        }
        range = widened(range, of: total)
        let limit = range?.upperBound ?? .infinity
        for flow in flows.indices {
            let own = widened(flows[flow].range, of: flows[flow].total)
            flows[flow].range = own.map {
                $0.lowerBound...max(flows[flow].total, $0.lowerBound, min($0.upperBound, limit))
            }
        }
    }

    /// Counters have no keys, so a flow or a filter is assumed to have its usual share.
    fileprivate mutating func allowForUnsampled(
        packets: Double, octets: Double, _ query: HistoryFlowsQuery, _ compiled: CompiledFlow
    ) {
        guard packets + octets > 0 else { return }
        var ratio = packets > 0 ? packets * samplesPerPacket / coverage.sampled : 0
        if let factor = FlowInputs(compiled).bytesFactor, query.definition.filter == nil, query.definition.keys.isEmpty
        {
            ratio = octets * factor / total
        }
        guard ratio >= CoverageSummary.notableShare else { return }
        allowForMissing(ratio: ratio)
        unsampledAgents = query.unsampled?.agents ?? []
        if total > 0, ratio.isFinite, let range { uncertainty = CountingUncertainty(of: total, within: range) }
    }
}

extension HistoryCoordinator {
    /// Adds what the counters of switches without packet samples show.
    func allowForUnsampledSwitches(in result: inout HistoryFlows, _ query: HistoryFlowsQuery, _ compiled: CompiledFlow)
        async throws
    {
        guard let unsampled = query.unsampled, result.range != nil else { return }
        let interval = unsampled.interval.clamped(to: query.interval).clamped(to: past)
        guard interval.count >= second else { return }
        let ports = Dictionary(uniqueKeysWithValues: unsampled.agents.map { ($0, PortSet.all) })
        let agents = AgentSelector.all.restricted(to: PortRestriction(ports: ports)).restricted(
            to: query.agents.restriction)
        let terms = try ["sum:ifinpkts", "sum:ifinoctets"].map { try HistoryMetricsQuery.Term($0) }
        // A shorter interval may have no poll.
        let polled = max(0, min(interval.lowerBound, interval.upperBound - 60 * second))..<interval.upperBound
        let sums = try await metrics(
            HistoryMetricsQuery(terms, agents: agents, interval: polled, step: Int64(polled.count)))
        let seconds = min(result.seconds, Double(interval.count) / 1e9)
        // A filter may select none of their ports.
        let absent = query.agents.restriction.isOfAgentsOnly ? Double.infinity : 0
        let hidden = sums.series.map { ($0.mean ?? absent) * seconds * unsampled.hiddenShare(during: interval) }
        result.allowForUnsampled(packets: hidden[0], octets: hidden[1], query, compiled)
    }
}
