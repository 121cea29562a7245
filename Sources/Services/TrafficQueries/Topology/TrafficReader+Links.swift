// The status and the metrics of the configured topology's links.

internal import AgentRecords
package import NetworkTopology
package import Queries
internal import QueryDistribution
package import QueryScope
internal import SFlow
package import ShardEngine

extension TrafficReader {
    private static let nodesPerBatch = 500

    /// In batches, because the ports of a large fabric do not fit into a coordinator's memory.
    package func linkCountsByStatus(_ topology: Topology, _ agents: NodeAgents, at instant: Instant) async throws
        -> [String: Int]
    {
        var isUp = [(end1: Bool?, end2: Bool?)](repeating: (nil, nil), count: topology.links.count)
        var linksOfNode: [String: [Int]] = [:]
        for (index, link) in topology.links.enumerated() {
            for end in [link.end1, link.end2] { linksOfNode[end.node, default: []].append(index) }
        }
        let nodes = Array(linksOfNode.keys)
        for start in stride(from: 0, to: nodes.count, by: Self.nodesPerBatch) {
            let batch = nodes[start...].prefix(Self.nodesPerBatch)
            let selector = topology.selector(ofNodes: Array(batch))
            let ends = LinkEnds(try await queries.gather(PortQuery(agents: selector), at: instant), agents)
            for node in batch {
                for index in linksOfNode[node] ?? [] {
                    let link = topology.links[index]
                    if link.end1.node == node { isUp[index].end1 = ends.port(at: link.end1)?.isUp }
                    if link.end2.node == node { isUp[index].end2 = ends.port(at: link.end2)?.isUp }
                }
            }
        }
        return isUp.reduce(into: [:]) { $0[LinkEnds.status(isUp1: $1.end1, isUp2: $1.end2), default: 0] += 1 }
    }

    package func linkEnds(of selector: AgentSelector, _ topology: Topology, at instant: Instant) async throws
        -> LinkEnds
    {
        let agents = NodeAgents(try await queries.gather(AgentQuery(agents: selector), at: instant), topology)
        return LinkEnds(try await queries.gather(PortQuery(agents: selector), at: instant), agents)
    }

    package func metrics(
        _ terms: [MetricTerm], at port: PortSummary?, restOfLAG: [PortSummary], _ instant: Instant
    ) async throws -> [MetricAnswer] {
        guard let port else { return terms.map { MetricAnswer($0, MetricPartial(needs: []), quartiles: nil) } }
        func query(_ terms: [MetricTerm]) async throws -> [MetricAnswer] {
            try await queries.metrics(
                MetricQuery(agents: .listed(addresses: [port.agent], names: []), terms: terms, filter: .none),
                at: instant)
        }
        var answers = try await query(terms.map { $0.at(port.source) })
        // Agents sample either at the aggregate or at its members, whichever the topology names.
        for (index, term) in terms.enumerated()
        where !restOfLAG.isEmpty && answers[index].value == nil && term.reference.source == nil {
            let parts = try await query(restOfLAG.prefix(QueryLimits.metricsMax).map { term.maximum(at: $0.source) })
            answers[index] = MetricAnswer(term, sumOfFlows: parts, at: Place(agent: port.agent, source: port.source))
        }
        return answers
    }
}

extension PortSummary {
    fileprivate var source: SourceName { .numbered(DataSource(classNumber: 0, index: ifIndex)) }
}
