// Converts the user's threshold definitions for use by a shard.

package import Definitions
package import MetricCatalogue
internal import QueryScope
package import ShardEngine

extension ActiveThreshold {
    /// - Parameter catalogue: resolves alternative metric names.
    package init(name: String, _ definition: ThresholdDefinition, in catalogue: Catalogue) {
        let pairs = definition.filter.flatMap { term in term.patterns.map { (name: term.name, pattern: $0) } }
        self.init(
            name: name, metric: definition.metric, level: definition.value,
            filter: RowFilter(grouping: pairs, in: catalogue), byFlow: definition.byFlow,
            timeoutSeconds: definition.timeout ?? 0, in: catalogue)
    }
}
