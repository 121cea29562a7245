// Raises the upper bounds of a result by the traffic that its samples lack.

internal import AgentCoverage
internal import Bytes
internal import FlowLanguage
internal import Labels
internal import PacketCounting
internal import QueryScope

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
        atSwitches: CountedTraffic, atLateSwitches: CountedTraffic, atPorts: CountedTraffic,
        _ query: HistoryFlowsQuery, _ compiled: CompiledFlow
    ) {
        let isTotal = query.definition.filter == nil && query.definition.keys.isEmpty
        func ratio(of traffic: CountedTraffic) -> Double {
            guard traffic.sum() > 0 else { return 0 }
            if isTotal, let factor = FlowInputs(compiled).bytesFactor { return traffic.y * factor / total }
            return traffic.x > 0 ? traffic.x * samplesPerPacket / coverage.sampled : 0
        }
        let ratios = (switches: ratio(of: atSwitches), late: ratio(of: atLateSwitches), ports: ratio(of: atPorts))
        let sum = ratios.switches + ratios.late + ratios.ports
        guard sum >= CoverageSummary.notableShare else { return }
        allowForMissing(ratio: sum)
        // At least one of the three causes is named.
        let ratioMin = CoverageSummary.notableShare / 3
        if ratios.switches >= ratioMin { unsampledAgents = query.unsampled?.switches.agents ?? [] }
        if ratios.late >= ratioMin { lateAgents = query.unsampled?.lateSwitches.agents ?? [] }
        if ratios.ports >= ratioMin { unsampledPort = query.unsampled?.example }
        if total > 0, sum.isFinite, let range { uncertainty = CountingUncertainty(of: total, within: range) }
    }
}

/// Packets, and octets.
private typealias CountedTraffic = SIMD2<Double>

extension HistoryCoordinator {
    /// Adds what the counters of switches and ports without packet samples show.
    func allowForUnsampledTraffic(in result: inout HistoryFlows, _ query: HistoryFlowsQuery, _ compiled: CompiledFlow)
        async throws
    {
        guard let unsampled = query.unsampled, result.range != nil else { return }
        let recordedSeconds = result.seconds
        /// - Parameter absent: the rate if they have no counters.
        func traffic(at ports: [IPAddress: PortSet], isInput: Bool, during times: Range<Int64>, absent: Double)
            async throws -> CountedTraffic
        {
            let interval = times.clamped(to: query.interval).clamped(to: past)
            let agents = AgentSelector.all.restricted(to: PortRestriction(ports: ports))
                .restricted(to: query.agents.restriction)
            guard interval.count >= second else { return .zero }
            let rates = try await rates(of: agents, isInput: isInput, in: interval).map { $0 ?? absent }
            return CountedTraffic(rates[0], rates[1]) * min(recordedSeconds, Double(interval.count) / 1e9)
        }
        func hiddenTraffic(at switches: UnsampledSwitches) async throws -> CountedTraffic {
            let allPorts = Dictionary(uniqueKeysWithValues: switches.agents.map { ($0, PortSet.all) })
            // A filter may select none of their ports.
            let absent = query.agents.restriction.isOfAgentsOnly ? Double.infinity : 0
            let times = switches.interval.clamped(to: query.interval).clamped(to: past)
            let received = try await traffic(at: allPorts, isInput: true, during: times, absent: absent)
            return received * switches.hiddenShare(of: received.y, during: times)
        }
        let atSwitches = try await hiddenTraffic(at: unsampled.switches)
        let atLateSwitches = try await hiddenTraffic(at: unsampled.lateSwitches)
        var atPorts = CountedTraffic.zero
        for group in unsampled.portGroups(during: query.interval.clamped(to: past)) {
            let ports = group.ifIndexes.mapValues { PortSet($0) }
            do {
                // The coverage has the times at which their switch was silent.
                atPorts += try await traffic(at: ports, isInput: group.isInput, during: group.interval, absent: 0)
            } catch HistoryError.unsupported {
                // Workers of release 0.3 cannot select ports.
                atPorts = CountedTraffic(repeating: .infinity)
            }
        }
        result.allowForUnsampled(
            atSwitches: atSwitches, atLateSwitches: atLateSwitches, atPorts: atPorts, query, compiled)
    }

    /// The total packet rate and octet rate of some agents in one direction.
    private func rates(of agents: AgentSelector, isInput: Bool, in interval: Range<Int64>) async throws -> [Double?] {
        let metrics = isInput ? ["sum:ifinpkts", "sum:ifinoctets"] : ["sum:ifoutpkts", "sum:ifoutoctets"]
        let terms = try metrics.map { try HistoryMetricsQuery.Term($0) }
        // A shorter interval may have no poll.
        let polled = max(0, min(interval.lowerBound, interval.upperBound - 60 * second))..<interval.upperBound
        let query = HistoryMetricsQuery(terms, agents: agents, interval: polled, step: Int64(polled.count))
        return try await self.metrics(query).series.map(\.mean)
    }
}
