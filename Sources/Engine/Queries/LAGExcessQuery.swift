// The query for the LAGs whose counters show more than those of their members, as when some members are not polled.

package import AgentRecords
package import Bytes
package import Labels
package import MetricCatalogue
package import QueryScope
package import ShardEngine
package import Wire

package struct LAGExcessQuery: GatheredQuery {
    /// By the name of the metric. Each has its own, because a LAG may lack counters that its members have.
    package typealias Answer = [String: [SwitchPort]]

    private let agents: AgentSelector
    private let metrics: [MetricName]
    private let lags: [IPAddress: DeviceLAGs]

    /// The ports are polled at different moments. Bills allow the same factor.
    private static let tolerance: Double = 1.05

    package init(agents: AgentSelector, metrics: [MetricName], lags: [IPAddress: DeviceLAGs]) {
        self.agents = agents
        self.metrics = metrics
        self.lags = lags
    }

    package static let number: UInt8 = 94

    package func part(forAgents isIncluded: (IPAddress) -> Bool) -> LAGExcessQuery {
        LAGExcessQuery(agents: agents, metrics: metrics, lags: lags.filter { isIncluded($0.key) })
    }

    package func answer(of shards: [Shard], at instant: Instant) -> Answer {
        var found: Answer = [:]
        shards.forEachView(of: agents, at: instant) { view in
            guard let members = lags[view.agent.address]?.members else { return }
            for metric in metrics {
                let values: [UInt32: Double] = values(of: metric, in: view)
                for (lag, ports) in members {
                    guard let ofLAG = values[lag] else { continue }
                    let ofMembers: [Double] = ports.compactMap { values[$0] }
                    guard ofMembers.isEmpty || ofLAG > ofMembers.reduce(0, +) * Self.tolerance else { continue }
                    found[metric.name, default: []].append(SwitchPort(view.agent.address, lag))
                }
            }
        }
        return found
    }

    /// Those of the selected ports, by ifIndex.
    private func values(of metric: MetricName, in view: AgentView) -> [UInt32: Double] {
        var values: [UInt32: Double] = [:]
        view.forEachReading(of: metric) { source, reading in
            guard case .number(let number) = reading.value, let ifIndex = view.ifIndex(ofSource: source) else { return }
            if agents.selects(view, source: source) { values[ifIndex] = number }
        }
        return values
    }

    package func merge(_ answers: [Answer]) -> Answer {
        answers.reduce(into: Answer()) { $0.merge($1) { $0 + $1 } }
    }

    package func sorted(_ answer: Answer) -> Answer { answer.mapValues { $0.ordered() } }

    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(metrics)
        writer.write(lags)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agents: try reader.value(), metrics: try reader.metrics(), lags: try reader.value())
    }
}
