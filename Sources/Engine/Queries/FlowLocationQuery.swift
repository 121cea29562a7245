// The query for the locations of a flow (`/flowlocations`).

internal import Bytes
package import QueryScope
package import ShardEngine

/// A data source that has the flow.
package struct FlowLocation: Sendable {
    package let place: Place
    package let reading: FlowReading
}

/// The data sources with a flow; the answer is nil when the definition does not exist.
package struct FlowLocationQuery: GatheredQuery {
    package let agents: AgentSelector
    package let flow: String
    package let keyText: String

    package init(agents: AgentSelector, flow: String, keyText: String) {
        self.agents = agents
        self.flow = flow
        self.keyText = keyText
    }

    package static let number: UInt8 = 6

    package func answer(of shards: [Shard], at instant: Instant) -> [FlowLocation]? {
        guard let shard = shards.first, let flow = shard.flow(named: flow) else { return nil }
        let definition = shard.flows[flow]
        let keys = [keyText, KeyPattern.shown(keyText, separatedBy: definition.keySeparator)]
        return shards.views(of: agents, at: instant).flatMap { view in
            view.flowSources(flow).filter { agents.selects(view, source: $0) }.flatMap { source in
                view.flows(flow, source: source).filter { keys.contains(definition.keyText($0.key)) }.map {
                    FlowLocation(
                        place: Place(agent: view.agent.address, source: view.agent.sources[source]), reading: $0)
                }
            }
        }
    }

    package func merge(_ answers: [[FlowLocation]?]) -> [FlowLocation]? {
        let found = answers.compactMap { $0 }
        return found.isEmpty ? nil : found.flatMap { $0 }
    }

    /// Sorted by agent and data source.
    package func sorted(_ answer: [FlowLocation]?) -> [FlowLocation]? { answer?.ordered { $0.place < $1.place } }
}
