// The thresholds in the form that shards use. A change converts only the definitions that it has changed.

package import Bytes
package import Definitions
package import ShardEngine
internal import Synchronization

package final class ActiveThresholds: Sendable {
    private let catalogue: Catalogue
    private let state = Mutex(
        (definitions: PersistentDictionary<String, ThresholdDefinition>(), active: SortedByName<ActiveThreshold>()))

    package init(catalogue: Catalogue) { self.catalogue = catalogue }

    /// - Returns: all thresholds, sorted by name.
    package func update(to definitions: PersistentDictionary<String, ThresholdDefinition>) -> [ActiveThreshold] {
        state.withLock { state in
            for name in definitions.changedKeys(since: state.definitions).ordered() {
                state.active[name] = definitions[name].map { ActiveThreshold(name: name, $0, in: catalogue) }
            }
            state.definitions = definitions
            return state.active.values
        }
    }
}
