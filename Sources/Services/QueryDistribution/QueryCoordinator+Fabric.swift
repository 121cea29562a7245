// Flow definitions with `aggMode: "edge"` have one value for the whole fabric. Shards count them per data source like
// any other, since agents share no state; the sum over the edge ports is taken here, where partial results are merged.

internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import MetricCatalogue
internal import Queries
internal import QueryScope
package import ShardEngine

extension QueryCoordinator {
    package func isFabricWide(_ flow: String) -> Bool { definitions().flows[flow]?.isFabricWide ?? false }

    /// The query as the definition of its flow requires it.
    func following(definitionOf query: ActiveFlowsQuery) -> ActiveFlowsQuery {
        guard isFabricWide(query.flow), query.mode != .dedup else { return query }
        return ActiveFlowsQuery(
            agents: query.agents == .listed(addresses: [Place.fabric.agent], names: []) ? .all : query.agents,
            flow: query.flow,
            maxFlows: query.maxFlows, minValue: query.minValue, mode: .edge, keyFilter: query.keyFilter)
    }

    /// The only value of a fabric-wide flow metric. nil for other metrics, and if the query selects data sources by
    /// name or by filter.
    func fabricAnswer(to term: MetricTerm, of query: MetricQuery, at instant: Instant) async throws -> MetricAnswer? {
        let name = term.reference.metric.name
        guard let flow = definitions().flows[name], flow.isFabricWide, query.filter.conditions.isEmpty,
            [nil, Place.fabric.source].contains(term.reference.source)
        else { return nil }
        let found = try await activeFlows(
            ActiveFlowsQuery(agents: query.agents, flow: name, maxFlows: flow.n), at: instant)
        let topKeys = found.map { found in
            found.flows.map {
                TopKey(key: found.keyText($0), value: $0.value, arrival: $0.tally.best?.arrival ?? instant.nanoseconds)
            }
        }
        return MetricAnswer(term, ofFabric: topKeys ?? [])
    }

    /// The fabric-wide value of one flow; nil if no edge port has it.
    package func fabricValue(of flow: String, key: String, at instant: Instant) async throws -> Double? {
        let query = ActiveFlowsQuery(agents: .all, flow: flow, maxFlows: ActiveFlowsQuery.maxFlowsMax, keyFilter: key)
        guard let found = try await activeFlows(query, at: instant) else { return nil }
        // Empty components of a filter match anything.
        let keys: [String] = [key, KeyPattern.shown(key, separatedBy: found.keySeparator)]
        return found.flows.first { keys.contains(found.keyText($0)) }?.value
    }
}
