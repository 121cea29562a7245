// Prefetching of the agents that a query reads.

internal import Bytes
package import MetricCatalogue

/// The parts of an agent that a query reads.
package struct AgentParts: Sendable {
    var tables: [StructureTable.Key] = []
    var flows: [Int] = []
    var hasFabric = false

    /// Only the agent itself.
    package static let none = AgentParts()

    /// The fabric observations, the host name and the number of data sources.
    package static let fabric = AgentParts(hasFabric: true)

    private init(hasFabric: Bool = false) { self.hasFabric = hasFabric }

    /// The flows of one definition.
    /// - Parameter flow: its index in the shard's `flows`.
    package init(flow: Int) { flows = [flow] }

    /// Metrics, and the flow definitions of the same names.
    package init(_ metrics: [MetricName], flows: [Int?]) {
        for metric in metrics {
            for column in metric.columns where !tables.contains(column.table) { tables.append(column.table) }
        }
        self.flows = flows.compactMap { $0 }
    }
}

extension [(agent: Uncounted<Agent>, shard: Int)] {
    /// Prefetches the given parts in rounds over all agents: each round fetches what the next one reads.
    func prefetch(_ parts: AgentParts) {
        if parts.hasFabric {
            for (agent, _) in self { agent.prefetch(byteCount: Agent.polledBytes) }
            forEachAgent { $0.prefetchName(of: 0) }
            forEachAgent { $0.prefetchTables() }
            let hostNames = MetricName.hostName.columns[0].table
            forEachAgent { $0.prefetchTexts(hostNames) }
        }
        if !parts.tables.isEmpty {
            forEachAgent { $0.prefetchTables() }
            for key in parts.tables { forEachAgent { $0.prefetchRows(key) } }
        }
        for flow in parts.flows {
            forEachAgent {
                $0.flowReferences.prefetch(flow)
                $0.prefetchDirectory()
            }
            forEachAgent {
                $0.flowReference(flow)?.prefetch(byteCount: FlowState.queriedBytes)
                for source in 0..<FlowTable.headsAhead { $0.flowDirectory.prefetch(source) }
            }
            forEachAgent { $0.flowReference(flow)?.with { $0.table.prefetchHeads() } }
        }
    }

    @inline(__always)
    private func forEachAgent(_ body: (Agent) -> Void) { for (agent, _) in self { agent.with(body) } }
}
