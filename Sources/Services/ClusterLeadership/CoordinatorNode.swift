// A coordinator of a cluster. The store decides whether it leads or follows. The leader manages the members. The others read
// the map and the definitions that it writes to the store, answer queries with them, and forward everything else to it.

package import ActiveDefinitions
package import AgentRecords
internal import Bytes
internal import Clocks
package import ClusterRPC
package import ClusterStore
package import Definitions
package import EventLogs
package import Logging
package import Membership
internal import NetworkTopology
package import Queries
package import ShardEngine
internal import Transport
internal import Wire

package actor CoordinatorNode {
    package struct Configuration: Sendable {
        package var candidate: Candidate
        package var membership: Membership.Configuration
        package var terms: ClusterTerms
        /// Definitions that are applied to the stored ones whenever this coordinator becomes the leader.
        package var define: DefineFile?
        /// The topology of the simulated network, used when an ingest node sends it and no topology was defined.
        package var demoTopology: @Sendable () throws -> Definition

        package init(
            candidate: Candidate, membership: Membership.Configuration, terms: ClusterTerms, define: DefineFile?,
            demoTopology: @escaping @Sendable () throws -> Definition
        ) {
            self.demoTopology = demoTopology
            self.define = define
            self.candidate = candidate
            self.membership = membership
            self.terms = terms
        }
    }

    private let configuration: Configuration
    private let store: ReservingStore
    private let definitions: DefinitionService
    let keptDefinitions: ClusterDefinitions
    private let events: EventLog
    private let follower: EventFollower
    private let view: ClusterView
    private let peers: PeerDialer
    private let logger: Logger
    private var role = Role.none
    private var termCount = 0
    private let lease = LeaderLease()
    /// The leader object while its definitions are being loaded.
    private var starting: ClusterLeader?
    private var work: Task<Void, Never>?
    private var campaigning: Task<Void, Never>?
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

    private enum Role {
        /// The store does not say which coordinator leads.
        case none
        case leading(ClusterLeader)
        case following(PeerAddress, PeerClient)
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
    }

    /// The leader object, if this coordinator leads.
    var leader: ClusterLeader? { if case .leading(let leader) = role, !lease.isOver { leader } else { nil } }

    /// Changes whenever this coordinator becomes the leader; nil while it is not.
    package var leaderTerm: Int? { leader == nil ? nil : termCount }

    /// Logs events of this coordinator's own, if it leads.
    package func log(_ events: [ThresholdEvent]) { if !events.isEmpty { leader?.sequencer.add(Outbox(events: events), taken: {}) } }

    /// Sends the ports of tenants to the ingest nodes, if this coordinator leads.
    package func publish(_ ports: [TenantPort]) async {
        await leader?.publish(.tenantPorts(EncodedMessage(ports, .tagged)))
    }

    /// Sends names that were polled by SNMP to the workers, if this coordinator leads.
    package func publish(_ names: DeviceDirectory, isComplete: Bool) async {
        await leader?.publish(.deviceNames(names, isComplete: isComplete))
    }

    /// How often followers have stopped responding since this coordinator became the leader.
    package var followerLosses: Int { get async { await leader?.sequencer.followerLosses ?? 0 } }

    package var isLeading: Bool { leader != nil }

    /// The address of the leader's cluster port, if another coordinator leads.
    package var leaderAddress: PeerAddress? { if case .following(let address, _) = role { address } else { nil } }

    /// The connection to the leader, if another coordinator leads.
    var leaderClient: PeerClient? { if case .following(_, let client) = role { client } else { nil } }

    /// Takes part in the cluster until the task is cancelled.
    package func run() async {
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
        for await leadership in store.campaign(configuration.candidate, lease: lease) {
            switch leadership {
            case .leading(let term): guard await lead(term: term) else { return }
            case .following(let leader, _): await follow(leader)
            case .unknown(let fault):
                logger.error("Cluster store unavailable; shard ownership is unchanged", metadata: ["error": "\(fault.message)"])
                await rest()
            }
        }
    }

    var definitionsVersion: UInt64 { get async { await definitions.current.version } }

    var hasAggregateThresholds: Bool { definitions.active.thresholds.values.contains { $0.aggregation != nil } }

    /// Waits for a moment until this version of the definitions has arrived, so that clients see their own changes.
    func catchUp(with version: UInt64) async {
        await definitions.changes.wait(atMost: CoordinatorNode.catchUpTime) { definitions.active.version >= version }
    }

    /// If this coordinator leads, sends definitions to all workers and returns when they are active there.
    package func spread(_ set: DefinitionSet) async {
        guard starting != nil || leader != nil else { return }
        let (document, forwarding) = await keptDefinitions.memberDocuments(of: set)
        await (starting ?? leader)?.spreadForwarding(version: set.version, document: forwarding)
        if let starting { return await starting.begin(with: document) }
        await leader?.spread(document)
    }

    // MARK: Leading

    /// - Returns: false when this coordinator cannot lead.
    private func lead(term: Int64) async -> Bool {
        if leader != nil { return true }
        await rest()
        do {
            let sequencer = try EventSequencer(
                events: events, follower: follower, store: store.usingReserve,
                kept: try await store.read(EventNumbers.key), logger: logger)
            if await sequencer.isBehind(), !hasYielded {
                hasYielded = true
                logger.notice("Deferring leader election: another coordinator may have newer events")
                return false
            }
            let leader = try ClusterLeader(
                name: configuration.candidate.name, configuration.membership, terms: configuration.terms, store: store.usingReserve,
                kept: try await store.read(ClusterLeader.mapKey), sequencer: sequencer, view: view, logger: logger
            ) { [weak self] in await self?.putDemoTopology() }
            // `spread` uses this object until the definitions are loaded; members are admitted only after that.
            starting = leader
            defer { starting = nil }
            try await definitions.start(define: configuration.define)
            role = .leading(leader)
            termCount += 1
            SteadyClock.lead()
            (isInformed, hasYielded) = (true, false)
            work = Task { [keptDefinitions, view] in
                async let monitoring: Void = monitorSecrets()
                await withTaskGroup(of: Void.self) { group in
                    group.addTask { await leader.run() }
                    group.addTask { await leader.keptMap.waitForConflict() }
                    group.addTask { await sequencer.kept.waitForConflict() }
                    group.addTask { await keptDefinitions.waitForConflict() }
                    group.addTask { await keptDefinitions.maintain { view.storeStatus = $0 } }
                    await group.next()
                    group.cancelAll()
                }
                if !Task.isCancelled { self.beginAnew() }
                await monitoring
            }
            logger.notice("Elected leader", metadata: ["term": "\(term)"])
            return true
        } catch {
            logger.error("Failed to take over as leader", metadata: ["error": "\(error)"])
            return false
        }
    }

    /// Called when another process has overwritten the leader's data in the store. The next leader reads it first.
    private func beginAnew() {
        logger.error("Cluster state was modified by another writer; stepping down as leader to reload it")
        isOvertaken = true
        campaigning?.cancel()
    }

    /// Publishes warnings about secrets, and has the definitions loaded again when a lost key is back.
    private func monitorSecrets() async {
        guard await keptDefinitions.monitorSecrets(publish: { [view] in view.secretWarnings = $0 }) else { return }
        logger.notice("The encryption key is available again; reloading the definitions")
        isOvertaken = true
        campaigning?.cancel()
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
            role = .following(address, peers.client(to: address))
            hasYielded = false
            logger.notice("Following the leader", metadata: ["leader": "\(leader.name)", "address": "\(address)"])
        }
        work = Task { [store, view, definitions, keptDefinitions, follower, logger, client = leaderClient] in
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await self.monitorSecrets() }
                if let client {
                    group.addTask(executorPreference: ReservedExecutor.replication) { await follower.follow(client) }
                    group.addTask { await LeaderTime.follow(client) }
                }
                group.addTask {
                    for await case .value(let kept?) in store.watch(ClusterLeader.mapKey) {
                        guard let map = try? ShardMap(wireBytes: kept.bytes) else {
                            logger.error("Invalid shard map in the cluster store")
                            continue
                        }
                        view.adopt(map)
                    }
                }
                group.addTask {
                    await keptDefinitions.follow { document in
                        if let document { try await definitions.adopt(document) }
                        await self.noteInformed()
                    }
                }
            }
        }
    }

    private func noteInformed() { isInformed = true }

    /// Stops leading or following.
    private func rest() async {
        if case .following(_, let client) = role { Task { await client.close() } }
        role = .none
        // They ask the next leader. Here they would get the events that they know once more, when this coordinator copies those of that one.
        events.dismissWaiting()
        work?.cancel()
        await keptDefinitions.rest()
        await work?.value
        work = nil
        view.note(nil as ClusterSnapshot?)
        view.storeStatus = nil
    }
}
