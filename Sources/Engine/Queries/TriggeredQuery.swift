// The query for thresholds that are exceeded at the moment (`/triggered`).

internal import Bytes
package import QueryScope
package import ShardEngine
package import Wire

/// A threshold that is exceeded, or was within its timeout, at a data source.
package struct TriggeredSource: Sendable {
    package let threshold: String, metric: String
    package let place: Place
    /// nil when the threshold is on a value of the whole data source.
    package let flowKey: String?

    package init(threshold: String, metric: String, place: Place, flowKey: String?) {
        self.threshold = threshold
        self.metric = metric
        self.place = place
        self.flowKey = flowKey
    }
}

package struct TriggeredQuery: GatheredQuery {
    package let agents: AgentSelector
    /// Names of thresholds; all when there is none.
    package let thresholds: [String]

    package init(agents: AgentSelector, thresholds: [String]) {
        self.agents = agents
        self.thresholds = thresholds
    }

    package static let number: UInt8 = 13

    package func answer(of shards: [Shard], at instant: Instant) -> [TriggeredSource] {
        answer(of: shards, at: instant, onlyExceeded: false)
    }

    func answer(of shards: [Shard], at instant: Instant, onlyExceeded: Bool) -> [TriggeredSource] {
        shards.views(of: agents, at: instant).flatMap { view in
            view.triggeredThresholds.compactMap { triggered in
                let threshold = triggered.threshold
                guard thresholds.isEmpty || thresholds.contains(threshold.name),
                    agents.selects(view, source: triggered.source),
                    triggered.isExceeded || !onlyExceeded
                else { return nil }
                return TriggeredSource(
                    threshold: threshold.name, metric: threshold.metric,
                    place: Place(agent: view.agent.address, source: view.agent.sources[triggered.source]),
                    flowKey: triggered.flowKey)
            }
        }
    }

    /// Sorted by threshold, place and flow.
    package func sorted(_ answer: [TriggeredSource]) -> [TriggeredSource] {
        answer.ordered { ($0.threshold, $0.place, $0.flowKey ?? "") < ($1.threshold, $1.place, $1.flowKey ?? "") }
    }
}

extension TriggeredQuery: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(thresholds)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agents: try reader.value(), thresholds: try reader.value())
    }
}

extension TriggeredSource: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(text: threshold)
        writer.write(text: metric)
        writer.write(place)
        writer.write(flowKey)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            threshold: try reader.text(), metric: try reader.text(), place: try reader.value(),
            flowKey: try reader.value())
    }
}
