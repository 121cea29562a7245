// Reads stored definitions for `--check`. A server may be using the directory, so nothing is created, locked, moved or
// written.

package import DataFiles
package import Definitions

extension DefinitionStore {
    /// A store that loads what a start would load from a data directory, and discards all changes.
    package struct Preview: DefinitionKeeper {
        private let directory: DataDirectory?

        /// Throws if a start could not create or use the directory.
        package init(directory path: String) throws(StoreError) {
            directory = try DataDirectory.existing(path: path)
        }

        package func loadKept(reservedMetricNames: Set<String>) async throws(StoreError) -> Loaded? {
            guard let directory else { return nil }
            var set = DefinitionSet.empty
            var messages: [String] = []
            for kind in DefinitionKind.allCases {
                let file = "\(directory.path)/\(fileName(of: kind))"
                switch try read(kind, from: directory) {
                case .absent: break
                case .unusable(let reason): messages.append("\(file): \(reason); a start would move it aside")
                case .document(let document, _):
                    var warnings: [String] = []
                    let rejected = set.restore(document, reservedMetricNames: reservedMetricNames) {
                        warnings.append("\($0)")
                    }
                    messages += DefinitionStore.messages(suspect: warnings, in: file)
                    messages += rejected.map { "\(file): \($0); a start would skip it" }
                }
            }
            return Loaded(set: set, messages: messages)
        }

        package func keep(_ set: DefinitionSet, kinds: [DefinitionKind]) async throws(StoreError) {}
    }
}
