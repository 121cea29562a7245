// The emergency stop. Unlike a provisional mitigation it is never reverted: while the cluster store lacks it, it is
// *pending* on the coordinators, and the first of them that leads stores it.

internal import Definitions

extension DefinitionService {
    /// For how long a leader without its store relies on a standby's promise, counted from its request.
    package static let promiseTime = Duration.seconds(3)

    private static let stopKinds: [DefinitionKind] = [.protection, .baseline] + MitigationSet.kinds

    /// Sets the mode to `watch`, which withdraws all mitigations. Throws `StoreError` when nothing was changed.
    /// - Returns: why another coordinator may still mitigate; nil if none does.
    package func stopMitigation() async throws -> String? {
        let isPending: Bool = try await inTurn { service in
            guard service.leadsWithoutStore else {
                try await service.make([.emergencyStop])[0].get()
                return false
            }
            try await service.activateStop()
            service.pendingStop = service.current.version
            service.unreplicated.formUnion(Self.stopKinds)
            return true
        }
        guard isPending else { return nil }
        if let refusal = targets.provisionalRefusal() { return refusal }
        // A promise that is valid after this time is the response to an update with the stop.
        await Task { _ = try? await Task.sleep(for: Self.promiseTime) }.value
        return try await inTurn { $0.pendingStop == nil ? nil : $0.targets.provisionalRefusal() }
    }

    /// Takes the leader's `pendingStop` on a follower that cannot read the store.
    package func adopt(pendingStop version: UInt64?) async throws {
        try await inTurn { service in
            if version != nil { try await service.activateStop() }
            service.pendingStop = version
        }
    }

    /// The set with the pending stop, if it is older than that.
    func withPendingStop(_ stored: DefinitionSet) throws -> DefinitionSet? {
        guard let pendingStop, stored.version < pendingStop else { return nil }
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
