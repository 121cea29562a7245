// The drops of some agents, joined with the discard counters of their ports.

package import FabricHealth
package import FlowLanguage
package import QueryScope

package struct DropSurvey {
    /// The largest by flow, and the totals of the other ports.
    package let drops: [Drop], others: [Drop]
    /// Empty with a filter, which counters cannot apply.
    package let counters: [DiscardRates]
    /// Whether there may be more than were read.
    package let lacksPorts: Bool, lacksFlows: Bool
}

extension TrafficReader {
    /// The drops of the network.
    /// - Parameter endsNow: whether the latest polls can stand in for a history without counters.
    package func drops(
        in traffic: inout RecordedTraffic, filter: SampleFilter?, agents: AgentSelector, endsNow: Bool,
        _ survey: FabricSurvey
    ) async throws -> DropSurvey {
        let portsMax = traffic.discardingPortsMax
        var counters: [DiscardRates]? = []
        if filter == nil { counters = try await traffic.discardRates(of: agents, count: portsMax) }
        if counters == nil, endsNow { counters = try await latestDiscardRates(of: agents, count: portsMax) }
        let drops = try await traffic.drops(filter: filter, agents: agents, counters: counters ?? [], survey)
        let others = try await traffic.dropsAtOtherPorts(than: drops, filter: filter, agents: agents, survey)
        return DropSurvey(
            drops: drops, others: others, counters: counters ?? [],
            lacksPorts: !others.isEmpty || counters?.mayLackPorts(limit: portsMax) == true,
            lacksFlows: traffic.isDisabled || (drops + others).contains { $0.flow == .unknown })
    }
}

extension RecordedTraffic {
    /// The drops of hosts, which the counters of no port include.
    package mutating func hostDrops(filter: SampleFilter?, agents: AgentSelector, _ survey: FabricSurvey) async throws
        -> DropSurvey
    {
        var drops: [Drop] = try await reportedDrops(
            where: SampleKey.isHostDrop.equals(true).and(filter), areNotifications: true, at: agents)
        if let servers = agents.restricted(toServersOf: survey) {
            drops += try await reportedDrops(
                where: filter.excludingHostDrops, areNotifications: true, at: servers)
        }
        return DropSurvey(
            drops: drops.map(\.atInput).estimated(seconds: seconds, counters: []), others: [], counters: [],
            lacksPorts: isTruncated, lacksFlows: isDisabled || drops.contains { $0.flow == .unknown })
    }
}
