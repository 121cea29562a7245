// Storage for definitions beyond the life of the process: files on this machine, or the store of a cluster.

package import Definitions
package import DataFiles

package protocol DefinitionKeeper: Sendable {
    /// The stored definitions as far as they are still valid; nil when none were ever stored, or all are lost.
    func loadKept(reservedMetricNames: Set<String>) async throws(StoreError) -> DefinitionStore.Loaded?
    /// Stores all definitions of the given kinds and leaves the others unchanged.
    func keep(_ set: DefinitionSet, kinds: [DefinitionKind]) async throws(StoreError)
    /// Whether it stores the definitions of scripts too, as a cluster store must for the other coordinators.
    var storesScriptDefinitions: Bool { get }
    /// False on a coordinator that does not lead.
    var acceptsChanges: Bool { get async }
    /// What could not be loaded, counted by the name of its file or store.
    func damage() async -> [String: Int]
}

extension DefinitionKeeper {
    package var storesScriptDefinitions: Bool { true }
    package var acceptsChanges: Bool { get async { true } }
    package func damage() async -> [String: Int] { [:] }
}

extension DefinitionStore: DefinitionKeeper {
    package var storesScriptDefinitions: Bool { false }

    /// Counts the copies that `load` has made, so that a loss remains visible after a restart, until the operator removes them.
    package func damage() async -> [String: Int] {
        let names = await onFileThread { fileNames(in: self.path) }
        var counts: [String: Int] = [:]
        for file in DefinitionKind.allCases.map(DefinitionStore.fileName) {
            counts[file] = names.count { $0.hasPrefix("\(file).damaged-") }
        }
        return counts
    }

    package func loadKept(reservedMetricNames: Set<String>) async throws(StoreError) -> Loaded? {
        try await onFileThread { () throws(StoreError) in try self.load(reservedMetricNames: reservedMetricNames) }
    }

    package func keep(_ set: DefinitionSet, kinds: [DefinitionKind]) async throws(StoreError) {
        try await onFileThread { () throws(StoreError) in try self.save(set, kinds: kinds) }
    }
}
