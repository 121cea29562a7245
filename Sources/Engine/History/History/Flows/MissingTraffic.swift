// Raises the upper bounds of a result by the traffic that its samples lack.

internal import AgentCoverage
internal import AgentRecords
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

    /// Counters have no keys, so each flow is assumed to have its usual share. The sum of the flows may have all of it.
    fileprivate mutating func allowForUnsampled(
        _ parts: [UnsampledPart], _ query: HistoryFlowsQuery, _ compiled: CompiledFlow
    ) {
        let isFiltered = query.definition.filter?.isEmpty == false
        let isTotal = !isFiltered && query.definition.keys.isEmpty
        let bytesFactor = FlowInputs(compiled).bytesFactor
        func ratio(of traffic: CountedTraffic) -> Double {
            guard traffic.sum() > 0 else { return 0 }
            if isTotal, let bytesFactor { return traffic.y * bytesFactor / total }
            return traffic.x > 0 ? traffic.x * samplesPerPacket / coverage.sampled : 0
        }
        let ratios = parts.map { ratio(of: $0.traffic) }
        let sum = ratios.reduce(0, +)
        guard sum >= CoverageSummary.notableShare, let sampledMax = range?.upperBound else { return }
        allowForMissing(ratio: sum)
        // A little unsampled traffic would make the bound of every narrow filter useless.
        let mayMatchAll = !isFiltered || total == 0 || sum >= Self.substantialRatio
        let all = parts.reduce(CountedTraffic.zero) { $0 + $1.traffic }
        let frames = !isTotal && query.definition.value == "frames" ? all.x : nil
        if mayMatchAll, let amount = bytesFactor.map({ all.y * $0 }) ?? frames {
            let bound = sampledMax + amount * (1 + CountingRules.resolution)
            range = range.map { $0.lowerBound...Double.maximum($0.upperBound, bound) }
        }
        // At least one cause is named.
        let ratioMin = CoverageSummary.notableShare / Double(parts.count)
        unsampled = zip(parts, ratios).filter { $1 >= ratioMin }.map(\.0.cause)
        if total > 0, let range, range.upperBound.isFinite {
            uncertainty = CountingUncertainty(of: total, within: range)
        }
    }

    /// The missing traffic for each unit of the counted, above which the samples do not show a filter's usual share.
    private static let substantialRatio = 0.05
}

/// Packets, and octets.
private typealias CountedTraffic = SIMD2<Double>
private typealias UnsampledPart = (cause: UnsampledTraffic.Cause, traffic: CountedTraffic)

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
        var parts: [UnsampledPart] = [
            (.switches(unsampled.switches.agents), try await hiddenTraffic(at: unsampled.switches)),
            (.lateSwitches(unsampled.lateSwitches.agents), try await hiddenTraffic(at: unsampled.lateSwitches)),
        ]
        var atPorts = CountedTraffic.zero
        for group in unsampled.portGroups(during: query.interval.clamped(to: past)) {
            let ports = group.ifIndexes.mapValues { PortSet($0) }
            // The coverage has the times at which their switch was silent.
            atPorts += try await traffic(at: ports, isInput: group.isInput, during: group.interval, absent: 0)
        }
        if let busiest = unsampled.example {
            parts.append((.ports(of: Set(unsampled.ports.map(\.port.agent)).ordered(), busiest: busiest), atPorts))
        }
        for imbalance in unsampled.imbalances {
            let ports = [imbalance.agent: PortSet(imbalance.ifIndexes)]
            let counted = try await traffic(at: ports, isInput: imbalance.isInput, during: query.interval, absent: 0)
            parts.append((.imbalance(imbalance), counted * imbalance.share))
        }
        result.allowForUnsampled(parts, query, compiled)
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
