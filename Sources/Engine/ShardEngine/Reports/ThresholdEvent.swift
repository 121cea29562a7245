// The report of an exceeded threshold.

package import AgentRecords
package import Bytes

/// A threshold was exceeded.
package struct ThresholdEvent: Hashable, Sendable {
    /// Arrival of the sample that exceeded the threshold. Unit: nanoseconds since the Unix epoch.
    package var time: Int64
    /// Name of the threshold.
    package var threshold: String
    package var metric: String
    package var level: Double
    package var value: Double
    package var agent: IPAddress
    package var source: SourceName
    /// For flow metrics: the key of the flow that has the value.
    package var flowKey: String?
    /// For flow metrics: the definition's further values.
    package var values: [Double]

    package init(
        time: Int64, threshold: String, metric: String, level: Double, value: Double, agent: IPAddress,
        source: SourceName, flowKey: String?, values: [Double]
    ) {
        self.time = time
        self.threshold = threshold
        self.metric = metric
        self.level = level
        self.value = value
        self.agent = agent
        self.source = source
        self.flowKey = flowKey
        self.values = values
    }
}
