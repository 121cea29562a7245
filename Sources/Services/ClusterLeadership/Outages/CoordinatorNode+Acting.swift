// A leader whose lease has ended with the store: it goes on monitoring until it is elected again, another one is, or
// its workers have left. STORE.md describes the rules.

internal import ActiveDefinitions
internal import Clocks
internal import ClusterRPC
internal import ClusterStore
internal import Definitions
internal import Logging
internal import Membership
internal import Transport
internal import Wire

extension CoordinatorNode {
    private static let checkInterval = Duration.milliseconds(500)
    /// For how long an acting leader waits for its workers, without and with the promises of all other coordinators.
    /// Promises cannot lift the limit: the workers may have left for a coordinator that this one does not know.
    private static let workerTimeout = Duration.seconds(15), promisedWorkerTimeout = Duration.seconds(60)

    /// Changes whenever this coordinator becomes the leader; nil while it neither leads nor acts as the leader.
    /// Waits while that is being checked, because jobs discard their state when a term ends.
    package var leaderTerm: Int? {
        get async {
            while termLeader != nil, !mandate.mayMonitor, !Task.isCancelled {
                try? await Task.sleep(for: Mandate.pollInterval)
            }
            return monitoringLeader == nil ? nil : termCount
        }
    }

    /// The leader object, if this coordinator leads or acts as the leader.
    var monitoringLeader: ClusterLeader? { mandate.mayMonitor ? termLeader : nil }

    func beginActing(as leader: ClusterLeader) {
        mandate.beginActing(with: roster.record)
        view.election.noteMonitoring(by: view.name)
        acting?.cancel()
        acting = Task {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await self.checkMandate(of: leader) }
                group.addTask { await self.revertUnconfirmedMitigations(of: leader) }
                group.addTask { await self.view.election.findCause(in: self.store, reading: ClusterLeader.mapKey) }
            }
        }
    }

    /// Continues the term of an acting leader that was elected again, so that its services store what they have found.
    /// - Returns: false if it needs a new term, because the store is not as it has left it.
    func resume(_ leader: ClusterLeader) async -> Bool {
        do {
            // Every new leader writes the event numbers.
            guard await leader.isFollowed, try await leader.sequencer.kept.isCurrent(),
                try await leader.keptMap.isCurrent(), try await keptDefinitions.isCurrent()
            else { return false }
            // Only now: while those reads hang, the lease and the promises can end.
            acting.take()?.cancel()
            mandate.endActing()
            leader.sequencer.add(postponedEvents.take(), taken: {})
            try await definitions.storeMitigations()
        } catch {
            logger.warning("Failed to resume the leader term", metadata: ["error": "\(error)"])
            return false
        }
        view.election.noteMonitoring(by: nil)
        view.election.noteWorkingLeader()
        logger.notice("Elected leader again; storing the results of the outage")
        return true
    }

    /// Called when a member has found a leader of another term.
    func noteOtherLeader(at address: PeerAddress?) async {
        if acting != nil { stopActing(because: "a member has found another leader") }
        if let address { await storelessStandby?.noteLeader(at: address) }
    }

    /// Only a coordinator that has read the store knows this one's address. Its fence opens after the response.
    func noteProbe(by coordinator: NodeIdentity) async {
        guard !roster.record.contains(coordinator.incarnation) else { return }
        mandate.noteUnknownProbe(by: coordinator.name, incarnation: coordinator.incarnation)
        if mandate.isActing { await definitions.revertMitigations() }
    }

    private var otherCoordinators: [PeerAddress] { roster.others.compactMap { PeerAddress($0.candidate.address) } }

    private func checkMandate(of leader: ClusterLeader) async {
        guard view.newestMap?.workers.isEmpty == false else {
            if !Task.isCancelled { stopActing(because: "the cluster has no workers") }
            return
        }
        var lastFollowed = ContinuousClock.now
        while !Task.isCancelled {
            let start = ContinuousClock.now
            let successor = await peers.findSuccessor(of: peers.identity.cluster, among: otherCoordinators)
            let isFollowed = await leader.isFollowed
            guard !Task.isCancelled else { return }
            if let successor { return stopActing(because: "\(successor) has another leader") }
            if isFollowed { lastFollowed = start }
            let hasPromises = view.missingPromises == nil
            guard start - lastFollowed <= (hasPromises ? Self.promisedWorkerTimeout : Self.workerTimeout) else {
                return stopActing(because: "fewer than half of the workers follow it")
            }
            if isFollowed || hasPromises { mandate.confirm(at: start) }
            try? await Task.sleep(for: Self.checkInterval)
        }
    }

    private func revertUnconfirmedMitigations(of leader: ClusterLeader) async {
        mandate.noteMajority(until: await leader.majorityEnd)
        await JobClock.machine.every(Self.checkInterval) {
            mandate.noteMajority(until: await leader.majorityEnd)
            // A term that resumes cancels this task before it drops the promises.
            if view.provisionalRefusal != nil, !Task.isCancelled { await definitions.revertMitigations() }
        }
    }

    private func stopActing(because reason: String) {
        logger.warning("Stopped acting as the leader", metadata: ["reason": "\(reason)"])
        acting.take()?.cancel()
        endCampaign(pausing: false)
    }

    // MARK: Standbys without the store

    /// Whether there are other coordinators, and none of them can be elected.
    func haveOthersLostStore() async -> Bool {
        let others = roster.others.filter { $0.candidate != configuration.candidate }
        for address in others.compactMap({ PeerAddress($0.candidate.address) }) {
            guard await peers.probeStoreLoss(at: address) else { return false }
        }
        return !others.isEmpty
    }

    /// Sends updates until the standby disconnects, or the term of `leader` ends.
    func serveStandby(on stream: MessageStream, as leader: ClusterLeader) async throws {
        let standby = try stream.peer.incarnation
        var sent: (epoch: UInt64?, mitigations: MitigationSet?) = (nil, nil)
        stream.accept()
        // The standby may have exited, and its next process is bound by no promise.
        defer { mandate.releasePromise(of: standby) }
        while termLeader === leader, !Task.isCancelled {
            let requested = ContinuousClock.now
            let version = definitions.active.version
            let pendingStop = await definitions.pendingStop
            let mitigations = await definitions.mitigations
            let map = view.map
            let update = StandbyUpdate(
                map: map?.epoch == sent.epoch ? nil : map,
                mitigations: mitigations.set == sent.mitigations ? [] : mitigations.set.document,
                isProvisional: mandate.isActing || mitigations.areProvisional, pendingStop: pendingStop)
            sent = (map?.epoch, mitigations.set)
            if !update.isProvisional { mandate.releasePromise(of: standby) }
            try await stream.send(update, compress: true)
            guard let promises = try await stream.receive(Bool.self) else { return }
            if promises {
                mandate.notePromise(of: standby, requestedAt: requested)
                roster.noteSeen(standby)
            }
            await definitions.changes.wait(atMost: StandbyUpdate.interval) { definitions.active.version != version }
        }
    }
}
