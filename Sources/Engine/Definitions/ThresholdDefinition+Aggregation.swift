// Thresholds with `aggMode`, which apply to one value for all data sources instead of to each of them.

package import Bytes
package import FlowLanguage

extension ThresholdDefinition {
    /// The modes of `/activeflows`, and the statistics of `/metric`.
    package enum Aggregation: String, CaseIterable, Sendable {
        case sum, avg, min, max
        case dedup, edge, core
        case med, q1, q2, q3, iqr, sdev, `var`

        /// Whether the result for some of the data sources is a lower bound.
        package var growsWithSources: Bool { [.sum, .max, .dedup, .edge, .core].contains(self) }

        fileprivate static let ofFlows: [Self] = [.dedup, .sum, .avg, .min, .max, .edge, .core]
        fileprivate static let ofCounters = allCases.filter { ![.dedup, .edge, .core].contains($0) }
    }

    /// The terms of its filter that select neither by label nor by address.
    package var metricTerms: [FilterTerm] { filter.filter { $0.agents == nil && !$0.isOfLabel } }

    /// Whether it tests an aggregate of the ports that it selects. A fabric-wide flow has one value for the edge ports
    /// with some labels, so it needs no `aggMode` for that.
    package func isAggregate(on flow: FlowDefinition?) -> Bool {
        if aggregation != nil { return true }
        return flow?.isFabricWide == true && !filter.isEmpty && filter.allSatisfy(\.isOfLabel)
    }

    /// Whether shards test it for each data source. Otherwise a coordinator tests one value.
    package func isTestedInShards(on flow: FlowDefinition?) -> Bool {
        if isAggregate(on: flow) { return false }
        return flow?.isFabricWide != true || !filter.isEmpty
    }

    /// Why its aggregate cannot be computed; nil if it can, or if it has none.
    package func aggregationError(isFlow: Bool) -> DefinitionError? {
        guard let aggregation else { return nil }
        let valid = isFlow ? Aggregation.ofFlows : Aggregation.ofCounters
        guard valid.contains(aggregation) else {
            let subject = "\(shown(metric)) is \(isFlow ? "a" : "not a") flow definition"
            let names = valid.map(\.rawValue).joined(separator: ", ")
            return DefinitionError(.badValue, at: "aggMode", "\(subject); expected one of \(names)")
        }
        guard isFlow, let term = metricTerms.first else { return nil }
        return DefinitionError(
            .badValue, at: memberPlace("filter", term.name),
            "with aggMode, flows are selected only by labels and by `agent` with addresses; use the flow's filter")
    }
}

extension DefinitionSet {
    package func isAggregate(_ threshold: ThresholdDefinition) -> Bool {
        threshold.isAggregate(on: flows[threshold.metric])
    }
}

extension ThresholdDefinition.FilterTerm {
    /// nil unless it lists the addresses of agents.
    package var agents: Set<IPAddress>? {
        let addresses = patterns.compactMap { IPAddress($0)?.unmapped }
        return name == "agent" && addresses.count == patterns.count ? Set(addresses) : nil
    }
}
