// The thresholds in the form that shards use. A change converts only the definitions that it has changed.

package import Bytes
package import Definitions
package import MetricCatalogue
package import ShardEngine
internal import Synchronization

package final class ActiveThresholds: Sendable {
    private let catalogue: Catalogue
    private let state = Mutex(
        (definitions: PersistentDictionary<String, ThresholdDefinition>(), active: SortedByName<ActiveThreshold>()))

    package init(catalogue: Catalogue) { self.catalogue = catalogue }

    /// - Returns: those that apply to single data sources, sorted by name.
    package func update(to definitions: PersistentDictionary<String, ThresholdDefinition>) -> [ActiveThreshold] {
        state.withLock { state in
            for name in definitions.changedKeys(since: state.definitions).ordered() {
                let ofSources = definitions[name].flatMap { $0.aggregation == nil ? $0 : nil }
                state.active[name] = ofSources.map { ActiveThreshold(name: name, $0, in: catalogue) }
            }
            state.definitions = definitions
            return state.active.values
        }
    }
}
