// Maintains the `ClusterRecord` in the store. Every coordinator registers in it, and writes it again if the store loses
// it. A registration proves to the leader that a follower uses the same store, and not a copy.

internal import Clocks
internal import ClusterRPC
internal import ClusterStore
internal import Logging
internal import Membership
internal import Supervision
internal import Wire

/// Why this process must not be a coordinator of the cluster in its store.
package struct RegistrationRefusal: Error, CustomStringConvertible {
    package let description: String
}

actor ClusterRegistry {
    private let own: ClusterRecord.Coordinator
    /// The ID that a copy of a store gives up.
    nonisolated let adoptedID: ClusterID?
    private let store: any ClusterStore
    private let outbound: OutboundGate
    private let roster: CoordinatorRoster
    private let fence: MitigationFence
    private let peers: PeerDialer
    private let logger: Logger
    private var hasCheckedShards = false
    private var hasLeft = false

    private static let retryPause = Duration.seconds(1)
    /// Conflicts come from coordinators that start or stop at the same moment.
    private static let writeAttemptsMax = 16
    /// After this time, a failed coordinator that nothing has replaced counts as removed.
    private static let failedRetention = Duration.seconds(86_400)
    private static let expiryInterval = Duration.seconds(600)

    init(
        _ own: ClusterRecord.Coordinator, adopting adoptedID: ClusterID?, store: any ClusterStore,
        outbound: OutboundGate, roster: CoordinatorRoster, fence: MitigationFence, peers: PeerDialer, logger: Logger
    ) {
        self.outbound = outbound
        self.own = own
        self.adoptedID = adoptedID
        self.store = store
        self.roster = roster
        self.fence = fence
        self.peers = peers
        self.logger = logger
    }

    // MARK: Registration

    /// Keeps this coordinator registered until the task is cancelled.
    func run() async throws(RegistrationRefusal) {
        try await registerEventually()
        async let _: Void = followPromotion()
        await announceStart()
        for await case .value(let stored) in store.watch(ClusterRecord.key) {
            if let record = try? ClusterRecord(stored), (try? registering(in: record)) == record {
                adopt(record)
                fence.note(record)
            } else {
                try await registerEventually()
                // A store that was restored meanwhile lists an earlier process of this coordinator.
                _ = try? await probeOthers(isStart: false)
            }
        }
    }

    /// An acting leader learns of this process by its probe.
    private func announceStart() async {
        while !Task.isCancelled {
            if let record = try? await probeOthers(isStart: true) { return fence.note(record) }
            await JobClock.machine.sleep(Self.retryPause)
        }
    }

    private func registerEventually() async throws(RegistrationRefusal) {
        var hasLogged = false
        while !Task.isCancelled {
            do {
                return try await register()
            } catch let refusal as RegistrationRefusal {
                throw refusal
            } catch {
                if !hasLogged, !Task.isCancelled {
                    logger.error("Failed to register in the cluster store; retrying", metadata: ["error": "\(error)"])
                }
                hasLogged = true
            }
            await JobClock.machine.sleep(Self.retryPause)
        }
    }

    /// - Throws: `RegistrationRefusal`, or `StoreFault`.
    func register() async throws {
        try await change { record in record = try registering(in: record) }
        // Not earlier: until the adoption, the store of a copy looks like that of its original.
        outbound.adoptIfUndecided(record: try await readPromotion())
        guard !hasCheckedShards else { return }
        let earlier = roster.record.coordinators.prefix { $0.incarnation != own.incarnation }
        try await ShardCountCheck(own: own, store: store, peers: peers).run(earlier: Array(earlier))
        hasCheckedShards = true
    }

    /// Only a copy has the record, so a damaged one counts as pending. `weir promote` replaces it.
    private func readPromotion() async throws -> [UInt8]? {
        do throws(StoreFault) {
            return try await store.read(PromotionRecord.key)?.bytes
        } catch {
            guard error.reason == .damaged, store.validatesValues else { throw error }
            return PromotionRecord.pending
        }
    }

    /// Also writes the record of a copy again if the store loses it.
    private func followPromotion() async {
        for await case .value(let stored) in store.watch(PromotionRecord.key) {
            outbound.adopt(record: stored?.bytes)
            guard stored == nil, outbound.awaitsPromotion else { continue }
            _ = try? await store.write(PromotionRecord.key, PromotionRecord.pending, expecting: nil)
        }
    }

    private func registering(in stored: ClusterRecord) throws(RegistrationRefusal) -> ClusterRecord {
        let isAdopted = adoptedID != nil && stored.id == adoptedID
        var record = isAdopted ? ClusterRecord() : stored
        let knownID = peers.identity.cluster.id
        if let knownID, let storedID = record.id, knownID != storedID {
            throw RegistrationRefusal(
                description: "the store now belongs to the cluster with ID \(storedID), but this coordinator to "
                    + "\(knownID); check --store and --cluster-name, or restart the coordinator to join that cluster")
        }
        record.id = record.id ?? knownID
        if !hasLeft { record.add(own) }
        return record
    }

    /// Removes this coordinator, so that its absence is not reported as a failure.
    func leave() async {
        hasLeft = true
        // Its next process must replace this registration, and not that of a standby that is still missing.
        if roster.isSoleSurvivor { return }
        do {
            try await change { [own] in $0.remove(own.incarnation) }
        } catch {
            logger.notice("Failed to deregister from the cluster store", metadata: ["error": "\(error)"])
        }
    }

    // MARK: For the leader

    /// Gives the cluster this ID unless it has one.
    func establish(_ id: ClusterID) async throws {
        try await change { record in
            record = try registering(in: record)
            record.id = record.id ?? id
        }
    }

    /// Records that the cluster has replicas as soon as it does, so that their loss is reported from then on.
    func recordReplicas(in view: ClusterView) async {
        func isDue() -> Bool {
            !roster.record.hasHadReplicas && view.map?.owners.contains { $0.replica != nil } == true
        }
        while !Task.isCancelled {
            guard await view.mapChanges.wait(atMost: Self.expiryInterval, until: { isDue() }) else { continue }
            _ = try? await change { $0.hasHadReplicas = true }
            await JobClock.machine.sleep(Self.retryPause)
        }
    }

    /// Opens the fences of all coordinators. The caller must know that no acting leader has provisional mitigations.
    func dismissSilentCoordinators() async throws { try await change { $0.hasSilentCoordinator = false } }

    func isRegistered(_ coordinator: NodeIdentity) async -> Bool {
        if roster.record.contains(coordinator.incarnation) { return true }
        // The watch may be behind.
        let record = try? ClusterRecord(try await store.read(ClusterRecord.key))
        return record?.contains(coordinator.incarnation) ?? false
    }

    /// Removes the coordinators that failed long ago, until the task is cancelled.
    func expireFailedCoordinators() async {
        await JobClock.machine.every(Self.expiryInterval) {
            for incarnation in roster.incarnations(silentFor: Self.failedRetention) {
                _ = try? await change { $0.remove(incarnation) }
            }
        }
    }

    // MARK: Failed coordinators

    /// A new process takes the place of one that has failed, also under another name, as a pod does. One that was only
    /// unreachable registers again.
    private func probeOthers(isStart: Bool) async throws -> ClusterRecord {
        let others = roster.record.coordinators.filter { $0.incarnation != own.incarnation }
        let addressed = others.compactMap { other in PeerAddress(other.candidate.address).map { (other, $0) } }
        let results = await peers.probe(addressed.map(\.1))
        let failed = zip(addressed.map(\.0), results).filter { !$1.mayBe($0.incarnation) }.map(\.0)
        let hasSilentOne = results.contains { if case .node = $0 { false } else { true } }
        return try await change { record in
            // In the same write, because later processes no longer find the one that is replaced.
            if isStart, hasSilentOne { record.hasSilentCoordinator = true }
            // Two processes that start together must not replace the same one.
            let remaining = failed.filter { record.contains($0.incarnation) }
            let namesakes = remaining.filter { $0.candidate.name == own.candidate.name }
            for replaced in namesakes.isEmpty && isStart ? Array(remaining.prefix(1)) : namesakes {
                record.remove(replaced.incarnation)
            }
        }
    }

    // MARK: The store

    @discardableResult
    private func change(_ edit: (inout ClusterRecord) throws -> Void) async throws -> ClusterRecord {
        // A coordinator registers before it leads, so this precedes all its writes as the leader, too.
        try await store.checkFormat()
        var attempt = 0
        while true {
            attempt += 1
            let stored = try await store.read(ClusterRecord.key)
            let before = try ClusterRecord(stored)
            var record = before
            try edit(&record)
            do throws(StoreFault) {
                // First, so that no crash leaves a copy that has its own ID and may send.
                if adoptedID != nil, before.id == adoptedID {
                    try await store.overwrite(PromotionRecord.key, with: PromotionRecord.pending)
                }
                if record != before {
                    _ = try await store.write(ClusterRecord.key, record.encoded(.tagged), expecting: stored?.revision)
                }
                adopt(record)
                return record
            } catch {
                guard error.reason == .conflict, attempt < Self.writeAttemptsMax else { throw error }
            }
        }
    }

    private func adopt(_ record: ClusterRecord) {
        roster.adopt(record)
        guard let id = record.id, id != adoptedID, peers.identity.cluster.id == nil else { return }
        peers.identity.update { $0.id = $0.id ?? id }
        logger.notice("Cluster ID established", metadata: ["id": "\(id)"])
    }
}
