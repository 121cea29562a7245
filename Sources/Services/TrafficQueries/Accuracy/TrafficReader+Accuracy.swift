// The caveats of results that follow their query exactly, but probably not its intent.

internal import AgentRecords
package import BGP
package import Billing
internal import Bytes
internal import Definitions
internal import FabricHealth
package import FlowLanguage
package import History
package import Labels
internal import MetricCatalogue
internal import Monitors
internal import NetworkTopology
internal import PacketCounting
package import Queries
internal import QueryDistribution
package import QueryScope
internal import ShardEngine
internal import Workloads
internal import WorkloadService

enum AccuracyCheck: Hashable {
    case lagOverlap(LAGOverlapQuery)
    case partialTopology(version: UInt64)
    case sharedHost
    case pastSharedHost(from: Int64, until: Int64)

    /// Rounds by about 1 % of the interval, so that the refreshes of a chart share a check.
    fileprivate init(sharedHostIn interval: Range<Int64>) {
        let unit = max(1, Int64(interval.count) / 100)
        self = .pastSharedHost(from: interval.lowerBound / unit * unit, until: interval.upperBound / unit * unit)
    }
}

extension TrafficReader {
    package func caveats(of query: MetricQuery, selectedBy selector: LabelSelector) async -> [Caveat] {
        var found = await caveats(ofFlowsAmong: query.terms.map(\.reference.metric.name), at: query.agents)
        let sums = query.terms.filter { $0.statistic == .sum && $0.reference.source == nil }
        guard !sums.isEmpty else { return found }
        if query.agents.base == .edge { found += await partialTopology() }
        let hasPortCounters = sums.map(\.reference.metric.name).contains {
            $0.hasPrefix("if") && !queries.catalogue.columns(named: $0).isEmpty
        }
        guard hasPortCounters else { return found }
        let summands: AgentSelector = sumsCountingLAGsOnce(in: query, selector)?.agents ?? query.agents
        return await found + lagOverlap(LAGOverlapQuery(agents: summands, filter: query.filter))
    }

    /// - Parameter definition: that of the query's flow, unless it is among those of users.
    package func caveats(of query: ActiveFlowsQuery, _ definition: FlowDefinition? = nil) async -> [Caveat] {
        guard let definition = definition ?? definitions().flows[query.flow] else { return [] }
        let isFabricWide = definition.isFabricWide && query.mode != .dedup
        let addsEdgePorts = query.mode == .edge || query.mode == .sum && query.agents.base == .edge
        var found: [Caveat] = []
        if isFabricWide || addsEdgePorts {
            if definitions().topology.isEmpty {
                found.append(isFabricWide ? .flowNeedsTopology(query.flow) : .unknownEdgePorts)
            }
            found += await partialTopology()
        }
        return await found + caveats(ofLive: definition, at: query.agents)
    }

    package func caveats(ofFlowsAmong metrics: [String], at agents: AgentSelector) async -> [Caveat] {
        let flows = definitions().flows
        var found: [Caveat] = []
        for definition in Set(metrics).ordered().compactMap({ flows[$0] }) {
            found += await caveats(ofLive: definition, at: agents)
        }
        return found
    }

    /// The caveats that do not depend on the result. `TrafficResult` has the others.
    package func caveats(of query: HistoryFlowsQuery) async -> [Caveat] {
        var found: [Caveat] = []
        let needsTopology = query.mode == .edge || query.mode == .core
        if needsTopology, definitions().topology.isEmpty { found.append(.modeNeedsTopology(query.mode)) }
        let addsEdgePorts = query.mode == .edge || query.mode == .sum && query.agents.base == .edge
        if addsEdgePorts { found += await partialTopology() }
        let check = AccuracyCheck(sharedHostIn: query.interval)
        return await found + caveats(of: query.definition, in: query.interval, sharedHosts: check)
    }

    package func caveats(of query: HistoryMetricsQuery, giving result: HistoryMetrics) -> [Caveat] {
        var found: [Caveat] = result.lacksShards(in: query.interval) ? [.missingShards] : []
        let aggregates = query.terms.contains { $0.aggregation != nil }
        if aggregates, let cause = result.agentGaps.text() { found.append(.missingPorts(cause: cause)) }
        return found
    }

    /// For the sums of times whose LAGs are unknown. Uses the LAGs that exist now.
    package func lagOverlap(in query: HistoryMetricsQuery) async -> [Caveat] {
        guard query.terms.contains(where: \.isSumOfAllPorts) else { return [] }
        let overlap = LAGOverlapQuery(agents: query.agents, filter: query.filter.attributes, ports: query.filter.list)
        return await lagOverlap(overlap)
    }

    package func caveats(of query: UsageQuery) async -> [Caveat] {
        guard query.isSum, query.facts == nil else { return [] }
        let overlap = LAGOverlapQuery(agents: query.agents, filter: query.filter.attributes, ports: query.filter.list)
        return await lagOverlap(overlap)
    }

    package func caveats(ofNeighbor name: String, _ status: NeighborStatus?) -> [Caveat] {
        status?.isUp == false ? [.staleRoutes(neighbor: name)] : []
    }

    private func caveats(ofLive definition: FlowDefinition, at agents: AgentSelector) async -> [Caveat] {
        let now = queries.now.nanoseconds
        return await caveats(of: definition, in: now..<now + 1, sharedHosts: .sharedHost) + samplingCaveats(at: agents)
    }

    private func caveats(of definition: FlowDefinition, in interval: Range<Int64>, sharedHosts check: AccuracyCheck)
        async -> [Caveat]
    {
        let readsRoutes = !definition.inputs.isDisjoint(with: [.bgpAttributes, .routePrefixes])
        var found = readsRoutes ? await staleRoutes() : []
        // Sequence numbers do not show every copy from a forwarding loop.
        if service.hasForwardingLoop() { found.append(.forwardingLoop) }
        let workloads: CurrentWorkloads = service.model.workloads
        guard workloads.table.count > 0, definition.inputs.contains(.workloads) else { return found }
        let isShared = await service.checks.holds(check) { workloads.table.hasSharedHost(in: interval) }
        if isShared { found.append(.sharedHost) }
        return found
    }

    private func lagOverlap(_ query: LAGOverlapQuery) async -> [Caveat] {
        let hasOverlap = await service.checks.holds(.lagOverlap(query)) {
            try await queries.shared.gather(query, at: queries.now)
        }
        return hasOverlap ? [.lagOverlap] : []
    }

    func partialTopology() async -> [Caveat] {
        let topology = definitions().topology
        guard !topology.isEmpty else { return [] }
        let isPartial = await service.checks.holds(.partialTopology(version: topology.version)) {
            // A warning is no reason for a standby coordinator to survey the fabric.
            let survey = await fabric.report.survey
            guard survey.portCount > 0 else { return false }
            return try await TopologyCoverage(configured: roles(), survey).warning != nil
        }
        return isPartial ? [.partialTopology] : []
    }

    func staleRoutes() async -> [Caveat] {
        let set = definitions()
        let sources = set.names(of: .source).compactMap { set.sources[$0] }
        var found: [Caveat] = []
        for name in Set(sources.flatMap { [$0.neighbor, $0.neighbor6] }.map(set.neighborName)).ordered() {
            found += caveats(ofNeighbor: name, await service.neighborStatus(name))
        }
        return found
    }
}
