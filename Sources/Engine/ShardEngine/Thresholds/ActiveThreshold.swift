// An active threshold, prepared for testing the values of a shard.

package import MetricCatalogue
package import QueryScope

package struct ActiveThreshold: Hashable, Sendable {
    package let name: String
    /// The metric's name as configured.
    package let metric: String
    /// An event is due when the metric exceeds this. Unit: that of the metric.
    package let level: Double
    package let filter: RowFilter
    /// Whether each flow has a state of its own, instead of one per data source; without effect for counters.
    package let byFlow: Bool
    /// How long the value must stay at or below the level before the next event. Unit: nanoseconds.
    let timeout: Int64
    /// The metric by its own name, and its columns.
    let counter: MetricName

    /// One year: ample, and far below the limit of 64-bit nanoseconds.
    private static let timeoutSecondsMax = 31_536_000.0

    /// - Parameter timeoutSeconds: clamped to a range from 0 to one year.
    package init(
        name: String, metric: String, level: Double, filter: RowFilter = .none, byFlow: Bool = false,
        timeoutSeconds: Double = 0, in catalogue: Catalogue = .standard
    ) {
        self.name = name
        self.metric = metric
        self.level = level
        self.filter = filter
        self.byFlow = byFlow
        timeout = Int64(min(max(0, timeoutSeconds), ActiveThreshold.timeoutSecondsMax) * 1e9)
        counter = MetricName(metric, in: catalogue)
    }
}
