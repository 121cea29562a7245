// Individual flows of a data source, as answers show them.

/// One flow at one data source.
package struct FlowReading: Hashable, Sendable {
    /// The packed key; the definition converts it to text.
    package let key: [UInt8]
    package let value: Double
    /// Share of the value that comes from ingress samples, 0 to 1.
    package let ingressShare: Double
    /// Arrival of the last sample. Unit: nanoseconds since the Unix epoch.
    package let arrival: Int64
    /// The definition's further values, in its order.
    package let values: [Double]
}

/// One of the largest flows of a data source, as `topKeys` of a metric show it.
package struct TopKey: Hashable, Sendable {
    package let key: String
    package let value: Double
    /// Unit: nanoseconds since the Unix epoch.
    package let arrival: Int64

    package init(key: String, value: Double, arrival: Int64) {
        self.key = key
        self.value = value
        self.arrival = arrival
    }
}
