// Adds warnings to results that follow their query exactly, but probably not its intent. The texts have no numbers,
// because each different one is logged.

internal import AgentRecords
package import BGP
internal import BGPSpeaker
internal import Bytes
internal import Definitions
internal import FabricHealth
package import FlowLanguage
package import History
package import HTTPRouter
internal import Membership
internal import MetricCatalogue
internal import Monitors
internal import NetworkTopology
package import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import TrafficQueries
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

extension APIContext {
    private static let sharedHostWarning =
        "some workloads share a host, whose traffic counts for the one that started last; see /workloads/owners/json"

    package func warnAboutAccuracy(of query: MetricQuery, in request: RouteRequest) async {
        await warnAboutFlows(among: query.terms.map(\.reference.metric.name), at: query.agents, in: request)
        let sums = query.terms.filter { $0.statistic == .sum && $0.reference.source == nil }
        guard !sums.isEmpty else { return }
        if query.agents.base == .edge { await warnIfTopologyIsPartial(in: request) }
        let hasPortCounters = sums.map(\.reference.metric.name).contains {
            $0.hasPrefix("if") && !names.columns(named: $0).isEmpty
        }
        if hasPortCounters {
            await warnAboutLAGs(LAGOverlapQuery(agents: query.agents, filter: query.filter), in: request)
        }
    }

    /// - Parameter definition: that of the query's flow, unless it is among those of users.
    package func warnAboutAccuracy(
        of query: ActiveFlowsQuery, _ definition: FlowDefinition? = nil, in request: RouteRequest
    ) async {
        guard let definition = definition ?? definitions().flows[query.flow] else { return }
        let isFabricWide = definition.isFabricWide && query.mode != .dedup
        let addsEdgePorts = query.mode == .edge || query.mode == .sum && query.agents.base == .edge
        if addsEdgePorts, !isFabricWide, definitions().topology.isEmpty {
            request.warnings.add("edge ports are unknown without a topology; use aggMode=dedup, or see /topology/json")
        }
        if isFabricWide || addsEdgePorts { await warnIfTopologyIsPartial(in: request) }
        await warnAboutFlow(definition, at: query.agents, in: request)
    }

    func warnAboutFlows(among metrics: [String], at agents: AgentSelector, in request: RouteRequest) async {
        let flows = definitions().flows
        for definition in Set(metrics).sorted().compactMap({ flows[$0] }) {
            await warnAboutFlow(definition, at: agents, in: request)
        }
    }

    private func warnAboutFlow(_ definition: FlowDefinition, at agents: AgentSelector, in request: RouteRequest) async {
        await warnAboutStaleRoutes(for: definition, in: request)
        warnAboutLoops(in: request)
        request.warn(about: traffic.samplingCaveats(at: agents))
        guard workloads.table.count > 0, definition.readsWorkloads else { return }
        let now = queries.now.nanoseconds
        let isShared = await accuracyChecks.result(for: .sharedHost) {
            workloads.table.hasSharedHost(in: now..<now + 1)
        }
        if isShared == true { request.warnings.add(Self.sharedHostWarning) }
    }

    package func warnAboutAccuracy(of query: HistoryFlowsQuery, in request: RouteRequest) async {
        let addsEdgePorts = query.mode == .edge || query.mode == .sum && query.agents.base == .edge
        if addsEdgePorts { await warnIfTopologyIsPartial(in: request) }
        await warnAboutStaleRoutes(for: query.definition, in: request)
        warnAboutLoops(in: request)
        guard query.definition.readsWorkloads else { return }
        let isShared = await accuracyChecks.result(for: AccuracyCheck(sharedHostIn: query.interval)) {
            workloads.table.hasSharedHost(in: query.interval)
        }
        if isShared == true { request.warnings.add(Self.sharedHostWarning) }
    }

    /// By the LAGs that exist now.
    package func warnAboutAccuracy(of query: HistoryMetricsQuery, in request: RouteRequest) async {
        guard query.terms.contains(where: { $0.aggregation == .sum && $0.ifIndex == nil }) else { return }
        let overlap = LAGOverlapQuery(agents: query.agents, filter: query.filter.attributes, ports: query.filter.list)
        await warnAboutLAGs(overlap, in: request)
    }

    package func warnAboutAccuracy(of query: UsageQuery, in request: RouteRequest) async {
        guard query.isSum, query.facts == nil else { return }
        let overlap = LAGOverlapQuery(agents: query.agents, filter: query.filter.attributes, ports: query.filter.list)
        await warnAboutLAGs(overlap, in: request)
    }

    /// Sequence numbers do not show every copy from a forwarding loop.
    private func warnAboutLoops(in request: RouteRequest) {
        if forwarding.contains(where: { $0.looped > 0 }) {
            request.warnings.add("forwarded datagrams have looped, so some samples may count twice; run weir doctor")
        }
    }

    private func warnAboutLAGs(_ query: LAGOverlapQuery, in request: RouteRequest) async {
        let hasOverlap = await accuracyChecks.result(for: .lagOverlap(query)) {
            try await queries.gather(query, at: queries.now)
        }
        guard hasOverlap == true else { return }
        request.warnings.add(
            "the sum may count packets twice, at a LAG and at its members; exclude the LAGs by iftype or ifname")
    }

    private func warnIfTopologyIsPartial(in request: RouteRequest) async {
        let topology = definitions().topology
        guard !topology.isEmpty, let counting, let fabricMonitor else { return }
        let isPartial = await accuracyChecks.result(for: .partialTopology(version: topology.version)) {
            // A warning is no reason for a standby coordinator to survey the fabric.
            let survey = await fabricMonitor.report.survey
            guard survey.portCount > 0 else { return false }
            return try await TopologyCoverage(configured: counting.roles(), survey).warning != nil
        }
        guard isPartial == true else { return }
        request.warnings.add(
            "the topology is partial, so a sum over its edge ports may count packets twice; see /fabric/roles/json")
    }

    private func warnAboutStaleRoutes(for definition: FlowDefinition, in request: RouteRequest) async {
        guard let speaker, definition.readsRoutes else { return }
        let set = definitions()
        let sources = set.names(of: .source).compactMap { set.sources[$0] }
        for name in Set(sources.flatMap { [$0.neighbor, $0.neighbor6] }.map(set.neighborName)).sorted() {
            request.warnIfStale(neighbor: name, await speaker.status(of: name))
        }
    }
}

extension RouteRequest {
    package func warnIfStale(neighbor: String, _ status: NeighborStatus?) {
        guard let status, !status.isUp else { return }
        warnings.add("the BGP session with \(neighbor) is down, so its routes may be stale or missing")
    }
}

extension FlowDefinition {
    fileprivate var readsWorkloads: Bool { inputs.contains(.workloads) }

    fileprivate var readsRoutes: Bool { !inputs.isDisjoint(with: [.bgpAttributes, .routePrefixes]) }
}
