// The values with which a coordinator compares a threshold.

internal import Definitions
internal import Queries
internal import QueryDistribution
internal import ShardEngine

struct ThresholdReading: Sendable {
    struct Value {
        let number: Double
        var flowKey: String?
        /// Those of the flow's `values`.
        var others: [Double] = []
    }

    /// The largest first.
    let values: [Value]
    /// What a value that was not measured can be; nil if all were.
    private var unmeasuredMax: Double?

    init(_ number: Double) { values = [Value(number: number)] }

    init(_ found: ActiveFlows) {
        values = found.flows.map {
            Value(number: $0.value, flowKey: found.keyText($0), others: $0.tally.best?.values ?? [])
        }
        unmeasuredMax = found.isTruncated ? values.last?.number ?? .infinity : nil
    }

    /// It can trigger a threshold, but not re-arm it.
    var asLowerBound: ThresholdReading {
        var reading = self
        reading.unmeasuredMax = .infinity
        return reading
    }

    func canRearm(_ threshold: ThresholdDefinition) -> Bool { unmeasuredMax.map { $0 <= threshold.value } ?? true }
}
