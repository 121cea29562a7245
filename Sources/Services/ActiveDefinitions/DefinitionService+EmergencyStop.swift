// The emergency stop. Unlike a provisional mitigation it is never reverted: while the cluster store lacks it, it is
// *pending* on the coordinators, and the first of them that leads stores it.

internal import Definitions

extension DefinitionService {
    /// For how long a leader without its store relies on a standby's promise, counted from its request.
    package static let promiseTime = Duration.seconds(3)

    private static let stopKinds: [DefinitionKind] = [.protection, .baseline] + MitigationSet.kinds

    /// Sets the mode to `watch`, which withdraws all mitigations. Throws `StoreError` when nothing was changed.
    /// - Returns: why another coordinator may still mitigate, and what to do; nil if none does.
    package func stopMitigation() async throws -> String? {
        switch try await inTurn({ try await $0.stop() }) {
        case .stored: return nil
        case .pendingWithoutLeader:
            return "this coordinator has stopped mitigating, but reaches no leader: repeat the request on the others"
        case .pendingOnLeader:
            return await awaitPromises().map {
                "the leader has stopped mitigating, but \($0): repeat the request there, if it runs"
            }
        }
    }

    private enum StopResult { case stored, pendingOnLeader, pendingWithoutLeader }

    private func stop() async throws -> StopResult {
        let isLeader = await store?.acceptsChanges ?? true
        if isLeader, !leadsWithoutStore {
            let result = await make([.emergencyStop])[0]
            // The write may have been the first sign of an outage.
            if !leadsWithoutStore {
                try result.get()
                return .stored
            }
        }
        try await activateStop()
        pendingStop = current.version
        guard isLeader else { return .pendingWithoutLeader }
        unreplicated.formUnion(Self.stopKinds)
        return .pendingOnLeader
    }

    /// - Returns: those that are missing.
    private func awaitPromises() async -> String? {
        if let missing = targets.missingPromises() { return missing }
        // A promise that is valid after this time is the response to an update with the stop.
        await Task { _ = try? await Task.sleep(for: Self.promiseTime) }.value
        return try? await inTurn { $0.pendingStop == nil ? nil : $0.targets.missingPromises() }
    }

    /// Takes the leader's `pendingStop` on a follower that cannot read the store.
    package func adopt(pendingStop version: UInt64?) async throws {
        try await inTurn { service in
            if version != nil { try await service.activateStop() }
            service.pendingStop = version
        }
    }

    /// The set with the pending stop, if it is older than that and has no stop of its own.
    func withPendingStop(_ stored: DefinitionSet) throws -> DefinitionSet? {
        guard let pendingStop, stored.version < pendingStop, !stored.isEmergencyStopActive else { return nil }
        var set = try Self.stopped(stored)
        set.continueVersions(after: pendingStop, topology: 0)
        return set
    }

    private func activateStop() async throws {
        let set = try Self.stopped(current)
        storedMitigations = MitigationSet(of: .empty)
        if set.version != current.version { await activate(set, programs, kinds: Self.stopKinds) }
    }

    private static func stopped(_ original: DefinitionSet) throws -> DefinitionSet {
        let withdrawals = MitigationSet(of: .empty).changes(from: MitigationSet(of: original))
        var set = try original.applying(.emergencyStop, reservedMetricNames: [])
        for change in withdrawals { set = try set.applying(change, reservedMetricNames: []) }
        return set
    }
}
