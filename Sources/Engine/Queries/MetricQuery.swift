// The query for statistics of metrics over many data sources (`/metric/{agents}/{metrics}`): the contribution of a shard, and
// merging contributions to an answer that does not depend on the distribution of agents over shards.

internal import Bytes
package import ExactStatistics
internal import MetricCatalogue
package import QueryScope
package import ShardEngine

package struct MetricQuery: Hashable, Sendable {
    package let agents: AgentSelector
    package let terms: [MetricTerm]
    package let filter: RowFilter
    /// The metrics to measure, each once even if several statistics use it. Derived from the terms; stored because every shard
    /// needs it.
    package let measured: [MeasuredMetric]
    /// Whether all values of a selected agent count, whatever their data source. Derived as well.
    private let countsAll: Bool

    package init(agents: AgentSelector, terms: [MetricTerm], filter: RowFilter) {
        self.agents = agents
        self.terms = terms
        self.filter = filter
        measured = MetricQuery.measured(by: terms)
        countsAll = agents.selectsAllSources && filter.conditions.isEmpty && measured.allSatisfy { $0.reference.source == nil }
    }

    /// Whether a data source of a selected agent counts for a measured metric.
    /// - Parameter verdicts: those for the agent's data sources so far, so that a filter is not evaluated again for each metric.
    fileprivate func selects(_ view: AgentView, source: Int, for place: Int, _ verdicts: inout [Bool?]) -> Bool {
        if countsAll { return true }
        if let wanted = measured[place].reference.source, wanted != view.agent.sources[source] { return false }
        if verdicts.isEmpty { verdicts.append(contentsOf: repeatElement(nil, count: view.agent.sources.count)) }
        let isSelected = verdicts[source] ?? (agents.selects(view, source: source) && filter.selects(view, source: source))
        verdicts[source] = isSelected
        return isSelected
    }

    private static func measured(by terms: [MetricTerm]) -> [MeasuredMetric] {
        var order: [MetricReference] = []
        var needs: [MetricReference: MeasuredMetric.Needs] = [:]
        for term in terms {
            if needs[term.reference] == nil { order.append(term.reference) }
            needs[term.reference, default: []].insert(MeasuredMetric.Needs(term.statistic))
        }
        return order.map { MeasuredMetric(reference: $0, needs: needs[$0] ?? []) }
    }
}

package struct MeasuredMetric: Hashable, Sendable {
    package struct Needs: OptionSet, Hashable, Sendable {
        package let rawValue: UInt8
        package init(rawValue: UInt8) { self.rawValue = rawValue }
        package static let extremes = Needs(rawValue: 1)
        package static let moments = Needs(rawValue: 2)
        package static let values = Needs(rawValue: 4)

        init(_ statistic: Statistic) {
            self = statistic.isSelecting ? .extremes : statistic.isQuartile ? .values : .moments
        }
    }

    package let reference: MetricReference
    package let needs: Needs
}

/// The partial results of a host, with the values that it keeps for finding quartiles.
package struct MetricMeasurement: Sendable {
    /// Partial results in the order of `MetricQuery.measured`.
    package var partials: [MetricPartial]
    /// Values of the metrics with quartiles in the query; empty for the others.
    package var snapshots: [ValueSnapshot]

    /// Adds another result for the same query.
    package mutating func merge(_ other: MetricMeasurement) {
        for place in partials.indices {
            partials[place].merge(other.partials[place])
            snapshots[place].merge(other.snapshots[place])
        }
    }
}

extension [Shard] {
    /// The contribution of these shards, which belong to one thread.
    package func measure(_ query: MetricQuery, at instant: Instant) -> MetricMeasurement {
        var measurement = query.emptyMeasurement
        let metrics = query.measured.map(\.reference.metric)
        let flows = metrics.map { first?.flow(named: $0.name) }
        var verdicts: [Bool?] = []
        forEachView(of: query.agents, at: instant, reading: AgentParts(metrics, flows: flows)) { view in
            if !verdicts.isEmpty { verdicts.removeAll(keepingCapacity: true) }
            view.forEachReading(of: metrics, flows: flows) { place, source, reading in
                guard query.selects(view, source: source, for: place, &verdicts) else { return }
                measurement.partials[place].add(reading, agent: view.agent.address, source: view.agent.sources[source])
                if query.measured[place].needs.contains(.values), case .number(let number) = reading.value {
                    measurement.snapshots[place].add(number)
                }
            }
        }
        for place in metrics.indices { measurement.snapshots[place].sort() }
        for place in metrics.indices where flows[place] != nil {
            measurement.partials[place].addTopKeys { topKeys(of: metrics[place], at: $0, instant) }
        }
        return measurement
    }

    private func topKeys(of metric: MetricName, at place: Place, _ instant: Instant) -> [TopKey]? {
        for shard in self {
            guard let agent = shard.agents[place.agent], let source = agent.source(named: place.source) else { continue }
            return AgentView(agent, at: instant, of: shard).topKeys(ofFlow: metric.name, source: source)
        }
        return nil
    }
}

extension MetricQuery {
    package var emptyMeasurement: MetricMeasurement {
        MetricMeasurement(
            partials: measured.map { MetricPartial(needs: $0.needs) },
            snapshots: measured.map { _ in ValueSnapshot() })
    }
}
