// Provisional mitigations: changes of DDoS protection that are active while the cluster store is unavailable. They are
// stored when it returns, or reverted. PROTECTION.md explains why they never conflict with another coordinator's.

internal import DataFiles
package import Definitions

extension DefinitionService {
    package nonisolated var leadsWithoutStore: Bool { targets.leadsWithoutStore() }

    package var mitigations: (set: MitigationSet, areProvisional: Bool) {
        (MitigationSet(of: current), storedMitigations != nil)
    }

    /// Like `apply`, but a leader without its store makes the change provisionally.
    package func applyMitigation(_ change: DefinitionChange) async throws {
        if let reason = targets.mitigationFence() { throw StoreError(.system, reason) }
        guard leadsWithoutStore else { return try await apply(change) }
        try await inTurn { service in
            // The store may have returned while this waited for its turn.
            guard service.leadsWithoutStore else { return try await service.make([change])[0].get() }
            // The detector has decided on this before the stop.
            guard service.pendingStop == nil else { return }
            if let refusal = service.targets.provisionalRefusal() { throw StoreError(.system, refusal) }
            try await service.activateProvisionally([change])
        }
    }

    /// Deletes a mitigation that nothing replaces. That conflicts with no other coordinator's routes, so a leader
    /// without its store needs no promise, and does not revert it.
    package func withdrawMitigation(_ kind: DefinitionKind, name: String) async throws {
        let change = DefinitionChange.delete(kind, name: name)
        guard leadsWithoutStore else { return try await apply(change) }
        try await inTurn { service in
            guard service.leadsWithoutStore else { return try await service.make([change])[0].get() }
            try await service.activateProvisionally([change])
            service.storedMitigations?.remove(DefinitionID(kind, name: name))
        }
    }

    /// Activates the leader's mitigations on a follower that cannot read them from the store.
    package func adopt(_ mitigations: MitigationSet, areProvisional: Bool) async throws {
        try await inTurn { service in
            try await service.activateProvisionally(mitigations.changes(from: MitigationSet(of: service.current)))
            if !areProvisional { service.storedMitigations = nil }
        }
    }

    /// Returns to the mitigations that the store has, or to none once those have expired.
    package func revertMitigations() async {
        guard !reversions.isEmpty || storedMitigations != nil else { return }
        try? await inTurn { try await $0.activateProvisionally($0.reversions) }
    }

    /// Called by the leader when it has the store again.
    package func storeMitigations() async throws {
        try await inTurn { service in
            guard service.storedMitigations != nil else { return }
            service.unreplicated.formUnion(MitigationSet.kinds)
            try await service.replicate()
            (service.storedMitigations, service.pendingStop) = (nil, nil)
        }
    }

    private var reversions: [DefinitionChange] {
        let active = MitigationSet(of: current)
        return (storedMitigations ?? active).unlessExpired(at: DefinitionService.now).changes(from: active)
    }

    private func activateProvisionally(_ changes: [DefinitionChange]) async throws {
        var set = current
        for change in changes { set = try set.applying(change, reservedMetricNames: []) }
        guard set.version != current.version else { return }
        storedMitigations = storedMitigations ?? MitigationSet(of: current)
        await activate(set.begun(at: DefinitionService.now), programs, kinds: MitigationSet.kinds)
    }
}
