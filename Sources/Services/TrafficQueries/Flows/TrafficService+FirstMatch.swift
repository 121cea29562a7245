// Some packets match a query only after the port at which they count: routers add AS numbers, and a NAT changes
// addresses. They count where they first match, that is, among the agents or ports at which the query finds any.

internal import Bytes
internal import FlowLanguage
internal import History
internal import Labels
internal import Monitors
internal import PacketCounting
internal import QueryScope

extension TrafficService {
    /// A port with so many matching samples has no earlier one that lacks them by chance.
    private static let conclusiveSamples = 20

    /// nil unless the query reads what only routers report.
    func bgpAgents(for query: HistoryFlowsQuery) async throws -> AgentSelector? {
        guard query.agents.base != .edge, query.agents.base != .core else { return nil }
        guard query.definition.inputs.contains(.bgpAttributes) else { return nil }
        let scope = CountingScope(agents: query.agents, source: query.source)
        let agents = try await countingMonitor().bgpAgents(in: scope, during: query.interval)
        guard (1...QueryLimits.agentsMax).contains(agents.count) else { return nil }
        return AgentSelector.listed(addresses: agents, names: []).restricted(to: query.agents.restriction)
    }

    /// The query for the ports at which its filter matches; nil unless a NAT may hide packets from it.
    func behindTranslation(_ query: HistoryFlowsQuery, giving result: HistoryFlows) async throws -> HistoryFlowsQuery? {
        let periods = query.schedule.periods + query.schedule.windows
        guard periods.contains(where: \.rules.hasAddressTranslation), result.range != nil else { return nil }
        guard query.definition.filterInputs.contains(.ipAddresses) else { return nil }
        var byPort = query
        byPort.definition.keys = []
        byPort.mode = .ports
        byPort.step = nil
        byPort.count = HistoryFlowsQuery.countMax
        let matches = try await history.flows(byPort).flows
        guard matches.count < byPort.count, matches.contains(where: { $0.samples >= Self.conclusiveSamples }) else {
            return nil
        }
        let mayLackPackets =
            result.uncertainty?.caveats.isEmpty == false || matches[0].total > result.range?.upperBound ?? 0
        guard mayLackPackets else { return nil }
        let places = matches.compactMap(\.place)
        guard places.allSatisfy({ $0.ifIndex != nil }) else { return nil }
        let ports = Dictionary(grouping: places, by: \.agent).mapValues { PortSet($0.compactMap(\.ifIndex)) }
        var inside = query
        inside.agents = query.agents.restricted(to: PortRestriction(ports: ports))
        return inside
    }
}

extension HistoryFlows {
    /// Whether it certainly counts more packets.
    func exceeds(_ usual: HistoryFlows) -> Bool {
        let rows = usual.flows + [usual.other].compactMap(\.self)
        let total = rows.reduce(0) { $0 + $1.total }
        let errors = rows.map { $0.total * ($0.error ?? 0) }
        return range?.lowerBound ?? 0 > total + errors.reduce(0) { $0 + $1 * $1 }.squareRoot()
    }
}
