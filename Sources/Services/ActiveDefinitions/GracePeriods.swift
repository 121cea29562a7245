// Decides when the definitions of a script are removed. They stay active while it restarts, so that flows keep their
// rates and routes are not withdrawn and advertised again. What the script has not set again by the end of the grace
// period is removed.

internal import Definitions

struct GracePeriods {
    /// For each restarted script, what it has not set since.
    private var unconfirmed: [String: Set<DefinitionID>] = [:]
    /// When the period of each restarted or absent script began, in seconds, and which of the two it was.
    private var starts: [String: (time: Double, isLoaded: Bool)] = [:]

    /// What scripts have written without owning it, such as address groups. It is never removed.
    var data: Set<DefinitionID> = []

    mutating func restart(_ script: String, owning definitions: [DefinitionID]) {
        unconfirmed[script] = Set(definitions)
        starts[script] = nil
    }

    mutating func confirm(_ definition: DefinitionID, of script: String) {
        unconfirmed[script]?.remove(definition)
        if !definition.kind.canBelongToScripts { data.insert(definition) }
    }

    mutating func note(_ change: DefinitionChange) {
        switch change {
        case .putByScript(let name, _, let script): confirm(DefinitionID(change.kind, name: name), of: script)
        case .put(let name, _), .delete(_, let name): data.remove(DefinitionID(change.kind, name: name))
        default: break
        }
    }

    /// The changes that are due. They are returned again until they have been made.
    mutating func releases(in set: DefinitionSet, _ scripts: RunningScripts, at now: Double) -> [DefinitionChange] {
        let owned = set.definitionsByScript
        var due: [DefinitionChange] = []
        var starts: [String: (time: Double, isLoaded: Bool)] = [:]
        unconfirmed = unconfirmed.filter { owned[$0.key] != nil && !$0.value.isEmpty }
        for (script, definitions) in owned where !scripts.loading.contains(script) {
            let isLoaded = scripts.loaded.contains(script)
            let stale = isLoaded ? unconfirmed[script].map { definitions.filter($0.contains) } ?? [] : definitions
            guard !stale.isEmpty else {
                unconfirmed[script] = nil
                continue
            }
            let start = self.starts[script].flatMap { $0.isLoaded == isLoaded ? $0.time : nil } ?? now
            starts[script] = (start, isLoaded)
            if now - start >= scripts.graceSeconds { due += stale.map { .release($0, script: script) } }
        }
        self.starts = starts
        return due
    }
}

/// The scripts that exist at the moment. All others were removed, have failed, or are waiting for a restart.
package struct RunningScripts: Sendable {
    /// Their grace period begins when they have loaded.
    let loading: Set<String>
    let loaded: Set<String>
    let graceSeconds: Double

    package init(loading: Set<String>, loaded: Set<String>, graceSeconds: Double) {
        self.loading = loading
        self.loaded = loaded
        self.graceSeconds = graceSeconds
    }
}
