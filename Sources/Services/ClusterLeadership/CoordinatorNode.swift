// A coordinator of a cluster. The store decides whether it leads or follows. The leader manages the members. The others read
// the map and the definitions that it writes to the store, answer queries with them, and forward everything else to it.

package import ActiveDefinitions
package import AgentRecords
internal import Bytes
internal import Clocks
package import ClusterRPC
internal import ClusterStore
package import Definitions
package import EventLogs
package import Logging
package import Membership
internal import NetworkTopology
package import Queries
package import ShardEngine
internal import Supervision
internal import Transport
internal import Wire

package actor CoordinatorNode {
    let configuration: Configuration
    let store: ReservingStore
    let definitions: DefinitionService
    let keptDefinitions: ClusterDefinitions
    private let events: EventLog
    private let follower: EventFollower
    let view: ClusterView
    let peers: PeerDialer
    let registry: ClusterRegistry
    let logger: Logger
    private var role = Role.none
    private(set) var termCount = 0
    /// The leader object while its definitions are being loaded.
    private var starting: ClusterLeader?
    private var work: Task<Void, Never>?
    private var campaigning: Task<Void, Never>?
    /// Runs while this coordinator acts as the leader without the store.
    var acting: Task<Void, Never>?
    private(set) var storelessStandby: StorelessStandby?
    var postponedEvents = PostponedEvents()
    var isolation = IsolationCheck()
    var lastReferralReport: ContinuousClock.Instant?
    /// Whether this coordinator has declined to lead, because another one has events that it lacks. Reset when somebody leads.
    private var hasYielded = false
    /// Whether the store must be read again at once, for example because another process has written what only the leader writes.
    private var isOvertaken = false
    /// Whether this coordinator has ever received the cluster's definitions.
    private(set) var isInformed = false

    /// Pause after this coordinator could not lead, so that another one can: the others check at intervals of at most two
    /// seconds.
    private static let pause = Duration.seconds(3)
    /// Longest wait for a change that was made through the leader. It arrives from the store within milliseconds if that is
    /// reachable.
    private static let catchUpTime = Duration.seconds(1)
    /// A store that does not respond must not delay the end of the process.
    private static let deregistrationTime = Duration.seconds(1)

    private enum Role {
        /// The store does not say which coordinator leads.
        case none
        case leading(ClusterLeader)
        case following(PeerAddress, LeaderConnection)
    }

    package init(
        _ configuration: Configuration, store: ReservingStore, definitions: DefinitionService,
        keptDefinitions: ClusterDefinitions, events: EventLog, view: ClusterView, peers: PeerDialer, logger: Logger
    ) {
        self.keptDefinitions = keptDefinitions
        self.configuration = configuration
        self.store = store
        self.definitions = definitions
        self.events = events
        follower = EventFollower(events, view, logger: logger)
        self.view = view
        self.peers = peers
        self.logger = logger
        let registration = ClusterRecord.Coordinator(
            candidate: configuration.candidate, incarnation: peers.identity.incarnation, version: configuration.version,
            shardCount: configuration.layout.registeredShardCount)
        registry = ClusterRegistry(
            registration, adopting: configuration.adoptedID, store: store.usingReserve, outbound: configuration.outbound,
            roster: view.roster, fence: view.mandate.fence, peers: peers, logger: logger)
    }

    nonisolated var roster: CoordinatorRoster { view.roster }
    nonisolated var mandate: Mandate { view.mandate }

    /// Whether a coordinator uses the same store as this one.
    package nonisolated func isRegistered(_ coordinator: NodeIdentity) async -> Bool { await registry.isRegistered(coordinator) }

    /// The leader object, if this coordinator leads.
    var leader: ClusterLeader? { mandate.mayWrite ? termLeader : nil }

    /// The same until the term has ended, which may be long after its lease.
    var termLeader: ClusterLeader? { if case .leading(let leader) = role { leader } else { nil } }

    /// Logs events of this coordinator's own, if it leads.
    package func log(_ events: [ThresholdEvent]) {
        guard !events.isEmpty, let termLeader else { return }
        if mandate.isActing { return postponedEvents.add(events) }
        termLeader.sequencer.add(Outbox(events: events), taken: {})
    }

    /// Sends the ports of tenants to the ingest nodes, if this coordinator leads.
    package func publish(_ ports: [TenantPort]) async {
        await termLeader?.publish(.tenantPorts(EncodedMessage(ports)))
    }

    /// Sends names that were polled by SNMP to the workers, if this coordinator leads.
    package func publish(_ names: DeviceDirectory, isComplete: Bool) async {
        await termLeader?.publish(.deviceNames(names, isComplete: isComplete))
    }

    /// How often followers have stopped responding since this coordinator became the leader.
    package var followerLosses: Int { get async { await termLeader?.sequencer.followerLosses ?? 0 } }

    package var isLeading: Bool { leader != nil }

    /// The address of the leader's cluster port, if another coordinator leads.
    package var leaderAddress: PeerAddress? { if case .following(let address, _) = role { address } else { nil } }

    /// The connection to the leader, if another coordinator leads.
    var leaderClient: PeerClient? { if case .following(_, let leader) = role { leader.client } else { nil } }

    /// The leader, if it is another coordinator and has admitted this one.
    var confirmedLeader: PeerTarget? { if case .following(_, let leader) = role { leader.confirmedLeader } else { nil } }

    /// Takes part in the cluster until the task is cancelled.
    package func run() async throws(RegistrationRefusal) {
        async let _: Void = advertiseMitigationsOncePermitted()
        let refusal = await withTaskGroup(of: RegistrationRefusal?.self) { [registry, store] group in
            group.addTask {
                await self.takePartInElections()
                return nil
            }
            group.addTask {
                do throws(RegistrationRefusal) { try await registry.run() } catch { return error }
                return nil
            }
            group.addTask { await store.usingReserve.followFormat().map { RegistrationRefusal(description: $0.message) } }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        // In a task of its own, because this one may be cancelled.
        await Task { [registry] in
            await JobClock.machine.wait(for: Task { await registry.leave() }, atMost: CoordinatorNode.deregistrationTime)
        }.value
        if let refusal { throw refusal }
    }

    private func takePartInElections() async {
        while !Task.isCancelled {
            let campaigning = Task { await campaign() }
            self.campaigning = campaigning
            await withTaskCancellationHandler {
                await campaigning.value
            } onCancel: {
                campaigning.cancel()
            }
            await rest()
            // Who was overtaken by another leader can follow it at once.
            if !isOvertaken { try? await Task.sleep(for: CoordinatorNode.pause) }
            isOvertaken = false
        }
    }

    /// Leads or follows as the store says, until the task is cancelled, or until this coordinator should lead and cannot.
    /// Returning gives up the lead.
    private func campaign() async {
        for await leadership in store.campaign(configuration.candidate, lease: mandate.lease) {
            view.election.note(leadership)
            switch leadership {
            case .leading(let term): guard await lead(term: term) else { return }
            case .following(let leader, _): await follow(leader)
            case .unknown(let fault):
                logger.error("Cluster store unavailable; shard ownership is unchanged", metadata: ["error": "\(fault.message)"])
                if let termLeader { beginActing(as: termLeader) } else { await followWithoutStore() }
            }
        }
    }

    var definitionsVersion: UInt64 { get async { await definitions.current.version } }

    var hasAggregateThresholds: Bool { definitions.active.thresholds.values.contains(where: definitions.active.isAggregate) }

    /// Waits for a moment until this version of the definitions has arrived, so that clients see their own changes.
    func catchUp(with version: UInt64) async {
        await definitions.changes.wait(atMost: CoordinatorNode.catchUpTime) { definitions.active.version >= version }
    }

    /// If this coordinator leads, sends definitions to all workers and returns when they are active there.
    package func spread(_ set: DefinitionSet) async {
        guard starting != nil || termLeader != nil else { return }
        let (document, forwarding) = await keptDefinitions.memberDocuments(of: set)
        await (starting ?? termLeader)?.spreadForwarding(version: set.version, document: forwarding)
        if let starting { return await starting.begin(with: document) }
        await termLeader?.spread(document)
    }

    // MARK: Leading

    /// - Returns: false when this coordinator cannot lead.
    private func lead(term: Int64) async -> Bool {
        if leader != nil { return true }
        if mandate.isActing, let termLeader, await resume(termLeader) { return true }
        await rest()
        // A request for the lease may have been under way when this coordinator promised not to lead.
        while mandate.lease.isAbstaining, !Task.isCancelled { try? await Task.sleep(for: Mandate.pollInterval) }
        do {
            try await registry.register()
            let sequencer = try EventSequencer(
                events: events, follower: follower, store: store.usingReserve,
                kept: try await store.read(EventNumbers.key), mandate: mandate, logger: logger)
            if await sequencer.isBehind(), !hasYielded, await !haveOthersLostStore() {
                hasYielded = true
                logger.notice("Deferring leader election: another coordinator may have newer events")
                return false
            }
            let identity = TermIdentity(registry: registry, peers: peers, sequencer: sequencer)
            await mandate.fence.waitForProbe()
            let stored: StoredValue? = try await store.read(ClusterLeader.mapKey)
            let map: ShardMap? = try stored.map { try ShardMap(wireBytes: $0.bytes) } ?? view.newestMap
            let (membership, terms) = configuration.resolved(stored: map)
            let leader = try ClusterLeader(
                name: configuration.candidate.name, membership, terms: terms, store: store.usingReserve,
                kept: stored, sequencer: sequencer, identity: identity, view: view, logger: logger
            ) { [weak self] in await self?.putDemoTopology() }
            let outbound: OutboundGate = configuration.outbound
            await leader.publish(.outbound(isAllowed: outbound.isOpen))
            // `spread` uses this object until the definitions are loaded; members are admitted only after that.
            starting = leader
            defer { starting = nil }
            try await definitions.start(define: configuration.define)
            identity.begin()
            let discarded = follower.takeDiscardedCount()
            if discarded > 0 { sequencer.add(Outbox(eventsLost: discarded), taken: {}) }
            role = .leading(leader)
            roster.setLeading(true)
            termCount += 1
            SteadyClock.lead()
            (isInformed, hasYielded) = (true, false)
            work = Task { [keptDefinitions, view, registry] in
                async let monitoring: Void = monitorSecrets()
                await withTaskGroup(of: Void.self) { group in
                    group.addTask { await leader.run() }
                    group.addTask { await outbound.follow { await leader.publish(.outbound(isAllowed: $0)) } }
                    group.addTask { await leader.keptMap.waitForConflict() }
                    group.addTask { await sequencer.kept.waitForConflict() }
                    group.addTask { await keptDefinitions.waitForConflict() }
                    group.addTask { await keptDefinitions.maintain { view.storeStatus = $0 } }
                    group.addTask { await registry.expireFailedCoordinators() }
                    group.addTask { await registry.recordReplicas(in: view) }
                    group.addTask { await self.openFences(as: leader, workerCount: map?.workers.count ?? 0) }
                    await group.next()
                    group.cancelAll()
                }
                if !Task.isCancelled { self.beginAnew() }
                await monitoring
            }
            view.election.noteWorkingLeader()
            logger.notice("Elected leader", metadata: ["term": "\(term)"])
            return true
        } catch is RegistrationRefusal {
            // `run` ends with the same refusal.
            return false
        } catch {
            view.election.noteTakeoverFailure("\(error)")
            logger.error("Failed to take over as leader", metadata: ["error": "\(error)"])
            return false
        }
    }

    /// Called when another process has overwritten the leader's data in the store. The next leader reads it first.
    private func beginAnew() {
        logger.error("Cluster state was modified by another writer; stepping down as leader to reload it")
        endCampaign(pausing: false)
    }

    /// Gives up the lead, and begins another campaign.
    /// - Parameter pausing: whether to let another coordinator win the election first.
    func endCampaign(pausing: Bool) {
        isOvertaken = !pausing
        campaigning?.cancel()
    }

    /// Publishes warnings about secrets, and has the definitions loaded again when a lost key is back.
    private func monitorSecrets() async {
        guard await keptDefinitions.monitorSecrets(publish: { [view] in view.secretWarnings = $0 }) else { return }
        logger.notice("The encryption key is available again; reloading the definitions")
        endCampaign(pausing: false)
    }

    private func putDemoTopology() async {
        guard await definitions.current.topology.isEmpty else { return }
        do {
            try await definitions.apply(.put(name: "", configuration.demoTopology()))
        } catch {
            logger.warning("Failed to set the topology of the simulated fabric", metadata: ["error": "\(error)"])
        }
    }

    // MARK: Following

    private func follow(_ leader: Candidate?) async {
        await rest()
        if let leader, let address = PeerAddress(leader.address) {
            role = .following(address, LeaderConnection(to: leader, at: address, roster: roster, peers: peers))
            hasYielded = false
            logger.notice("Following the leader", metadata: ["leader": "\(leader.name)", "address": "\(address)"])
        }
        work = Task { [store, view, definitions, keptDefinitions, follower, logger, identity = peers.identity, client = leaderClient] in
            // The leader admits only registered followers. After a failure, the registry tries again by itself.
            if client != nil, !roster.record.contains(identity.incarnation) { try? await registry.register() }
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await self.monitorSecrets() }
                if let client {
                    group.addTask(executorPreference: ReservedExecutor.replication) { await follower.follow(client) }
                    group.addTask { await LeaderTime.follow(client) }
                    if let expiry = self.peers.certificateExpiry {
                        group.addTask { await FollowerWarnings.report(expiry, to: client) }
                    }
                }
                group.addTask {
                    // Workers refuse queries without a leader's token, and the map of a copied store names those of the original.
                    while !identity.hasKnownLeader, !Task.isCancelled {
                        await identity.changes.wait(atMost: .seconds(60)) { identity.hasKnownLeader }
                    }
                    for await case .value(let kept?) in store.watch(ClusterLeader.mapKey) {
                        guard let map = try? ShardMap(wireBytes: kept.bytes) else {
                            logger.error("Invalid shard map in the cluster store")
                            continue
                        }
                        view.adopt(map)
                    }
                }
                group.addTask {
                    await view.mandate.fence.waitForProbe()
                    await keptDefinitions.follow { document in
                        if let document { try await definitions.adopt(document) }
                        await self.noteInformed()
                    }
                }
            }
        }
    }

    private func followWithoutStore() async {
        await rest()
        let standby = StorelessStandby(store: store, definitions: definitions, view: view, peers: peers, logger: logger)
        storelessStandby = standby
        work = Task { [view, store] in
            async let _: Void = view.election.findCause(in: store, reading: ClusterLeader.mapKey)
            await standby.run()
        }
    }

    private func noteInformed() { isInformed = true }

    /// Stops leading or following.
    private func rest() async {
        if let client = leaderClient { Task { await client.close() } }
        role = .none
        storelessStandby = nil
        follower.noteDiscarded(postponedEvents.take())
        acting.take()?.cancel()
        // They ask the next leader. Here they would get the events that they know once more, when this coordinator copies those of that one.
        events.dismissWaiting()
        work?.cancel()
        await keptDefinitions.rest()
        await work?.value
        work = nil
        mandate.endActing()
        view.election.noteMonitoring(by: nil)
        if await definitions.mitigations.areProvisional { await definitions.revertMitigations() }
        view.note(nil as ClusterSnapshot?)
        roster.setLeading(false)
        view.storeStatus = nil
    }
}
