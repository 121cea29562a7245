// Converts the merged results of all shards to the answer for one term.

internal import Bytes
package import ExactStatistics
package import MetricCatalogue
package import QueryScope
package import ShardEngine

/// The answer for one term of a metric query.
package struct MetricAnswer: Sendable {
    package let term: MetricTerm
    /// nil when no data source had a value.
    package let value: MetricValue?
    /// Number and arrival times of the contributing values.
    package let tally: Tally
    /// The data source with the value, for selecting statistics only.
    package let place: PlacedReading?
    /// For quartile statistics only.
    package let quartiles: Quartiles?

    package init(_ term: MetricTerm, _ partial: MetricPartial, quartiles: Quartiles?) {
        self.term = term
        place = MetricAnswer.selectedReading(term.statistic, partial)
        tally = term.statistic.isSelecting ? partial.all : partial.numbers
        self.quartiles = term.statistic.isQuartile ? quartiles : nil
        value =
            place?.reading.value
            ?? MetricAnswer.number(term.statistic, partial, quartiles).flatMap { $0.isFinite ? .number($0) : nil }
    }

    /// A flow metric of several data sources as if they were one: the largest flow after adding up their top keys. It has no value for
    /// other metrics.
    package init(_ term: MetricTerm, sumOfFlows parts: [MetricAnswer], at place: Place) {
        var flows: [String: TopKey] = [:]
        for flow in parts.flatMap({ $0.place?.topKeys ?? [] }) {
            let known = flows[flow.key]
            flows[flow.key] = TopKey(
                key: flow.key, value: flow.value + (known?.value ?? 0), arrival: max(flow.arrival, known?.arrival ?? 0))
        }
        let ranked = flows.values.ordered { ($1.value, $0.key) < ($0.value, $1.key) }
        var partial = MetricPartial(needs: [.extremes, .moments])
        if let top = ranked.first {
            partial.add(Reading(value: .number(top.value), arrival: top.arrival), agent: place.agent, source: place.source)
            partial.addTopKeys { _ in ranked }
        }
        self.init(term, partial, quartiles: nil)
    }

    /// The statistic of a fabric-wide flow metric, whose only value is that of its largest flow.
    package init(_ term: MetricTerm, ofFabric topKeys: [TopKey]) {
        var partial = MetricPartial(needs: [.extremes, .moments])
        guard let top = topKeys.first else {
            self.init(term, partial, quartiles: nil)
            return
        }
        let value = top.value
        partial.add(Reading(value: .number(value), arrival: top.arrival), agent: Place.fabric.agent, source: Place.fabric.source)
        partial.addTopKeys { _ in topKeys }
        self.init(
            term, partial, quartiles: Quartiles(minimum: value, firstQuartile: value, median: value, thirdQuartile: value, maximum: value))
    }

    private static func selectedReading(_ statistic: Statistic, _ partial: MetricPartial) -> PlacedReading? {
        switch statistic {
        case .max: partial.maximum
        case .min: partial.minimum
        case .any: partial.any
        default: nil
        }
    }

    private static func number(_ statistic: Statistic, _ partial: MetricPartial, _ quartiles: Quartiles?) -> Double? {
        guard partial.numbers.count > 0 else { return nil }
        return switch statistic {
        case .sum: partial.moments.sum.value
        case .avg: partial.moments.mean
        case .var: partial.moments.variance
        case .sdev: partial.moments.standardDeviation
        case .med, .q2: quartiles?.median
        case .q1: quartiles?.firstQuartile
        case .q3: quartiles?.thirdQuartile
        case .iqr: quartiles?.interquartileRange
        case .max, .min, .any: nil
        }
    }
}
