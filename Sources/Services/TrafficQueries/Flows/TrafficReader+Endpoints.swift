// Restricts a query to the traffic from or to what a selector matches.
//
// A packet's first port shows its destination's labels only if that host has been located. Its last port always does,
// but many fabrics sample only at the first. Neither counts a packet twice, so the one that finds more is right.

internal import AgentRecords
package import Definitions
internal import FabricHealth
internal import FlowLanguage
package import History
internal import Monitors
internal import NetworkModel
internal import QueryDistribution
internal import QueryScope
internal import Supervision

/// What the choice between the two depends on.
struct EndpointChoice: Hashable, Sendable {
    let filter: SampleFilter
    let agents: AgentSelector
    let window: Range<Int64>
    let definitionsVersion: UInt64
    let usesDatedFacts: Bool
}

extension TrafficReader {
    /// A short interval has too few samples to choose, so it is widened to such units. Unit: nanoseconds.
    private static let choiceUnit: Int64 = 600_000_000_000

    /// - Throws: `HistoryError`.
    package func restricting(
        _ query: HistoryFlowsQuery, to endpoint: EndpointFilter.Endpoint, of selection: EndpointFilter
    ) async throws -> HistoryFlowsQuery {
        var filter: SampleFilter = selection.filter(for: endpoint)
        var mayMatchLater: Bool = selection.mayMatchLater(at: endpoint)
        let countsOnce: Bool = query.mode == .dedup && !query.definition.dropped
        if countsOnce, let byPort = selection.filterByOutputPort(for: endpoint) {
            mayMatchLater = try await finds(more: byPort, thanAtEntry: filter, around: query)
            if mayMatchLater { filter = byPort }
        }
        var restricted: HistoryFlowsQuery = query
        let ownFilterMayChange: Bool =
            query.definition.hasChangingFilter || query.definition.keyWithAcceptedDefault != nil
        restricted.definition.isFilterDecidedAtEntry = !mayMatchLater && !ownFilterMayChange
        restricted.definition.restrict(to: filter)
        if selection.mayMatchLater(at: endpoint) {
            restricted.unobservedExit = await unobservedExit(of: selection, at: query.agents)
        }
        return restricted
    }

    private func unobservedExit(of selection: EndpointFilter, at agents: AgentSelector) async -> NetworkLocation? {
        let survey = await fabric.report.survey
        let port: SwitchPort? = survey.unobservedOutput {
            agents.mayInclude($0.agent) && selection.selectsExit($0.ifIndex, of: $0.agent)
        }
        return port.map { survey.inventory.location(agent: $0.agent, ifIndex: $0.ifIndex) }
    }

    private func finds(more other: SampleFilter, thanAtEntry usual: SampleFilter, around query: HistoryFlowsQuery)
        async throws
        -> Bool
    {
        let unit: Int64 = Self.choiceUnit
        let interval: Range<Int64> = query.interval.clamped(to: 0..<historyTimeMax)
        let window: Range<Int64> =
            max(0, interval.lowerBound / unit - 1) * unit..<(interval.upperBound / unit + 2) * unit
        @Sendable func total(where filter: SampleFilter) async throws -> HistoryFlows {
            var probe = HistoryFlowsQuery(FlowDefinition(where: filter), agents: query.agents, interval: window)
            probe.definition.isFilterDecidedAtEntry = filter == usual
            probe.mode = .dedup
            probe.isProbe = true
            probe.allowsSummaries = true
            return try await ignoringGaps.flows(probe).result
        }
        let choice = EndpointChoice(
            filter: usual, agents: query.agents, window: window, definitionsVersion: definitions().version,
            usesDatedFacts: queries.context.facts != nil)
        return try await service.endpointChoices.result(for: choice) {
            (try await total(where: other).clearlyExceeds(total(where: usual)), TrafficService.checkReuse)
        }
    }
}
