// Stores the routes and rules that were activated before the cluster store had them.

internal import Definitions

extension DefinitionService {
    /// Begins at once, and then pauses between rounds so that it takes about a fifth of the time.
    func replicateInBackground(_ kinds: [DefinitionKind]) {
        unreplicated.formUnion(kinds)
        guard !isReplicating else { return }
        isReplicating = true
        Task {
            var hasFailed = false
            while !unreplicated.isEmpty {
                let start = ContinuousClock.now
                do {
                    try await inTurn { try await $0.replicate() }
                    hasFailed = false
                } catch {
                    if !hasFailed { report("failed to replicate the routes of scripts, retrying: \(error)") }
                    hasFailed = true
                }
                let pause = hasFailed ? .seconds(1) : start.duration(to: .now) * 4
                try? await Task.sleep(for: min(max(pause, .milliseconds(50)), .seconds(2)))
            }
            isReplicating = false
        }
    }

    func replicate() async throws {
        guard !unreplicated.isEmpty else { return }
        try await keep(current, kinds: DefinitionKind.allCases.filter(unreplicated.contains))
        unreplicated = []
        await targets.spread?(current)
    }
}
