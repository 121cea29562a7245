// What every coordinator knows of the cluster, leading or not: the map that queries use, the connections to workers, and the
// time of the sources.

package import Clocks
package import ClusterRPC
package import History
package import Membership
package import Queries
internal import Synchronization
package import Transport

/// The state of the cluster as its leader sees it, for users.
package struct ClusterSnapshot: Sendable {
    package struct Freeze: Sendable {
        /// Names of the missing workers.
        package let awaited: [String]
        /// Time until the living workers take over.
        package let secondsLeft: Int
    }

    package struct Member: Sendable {
        package let join: Join
        package let address: String
        package let state: Membership.State
        package let silenceMilliseconds: Int64
        package let heartbeat: Heartbeat
        /// What the allow lists of an ingest node have rejected; nil until it has reported.
        package let admission: Admission?
        package let listener: SFlowListener?
        package let forwarding: [ForwardingStatistics]
        /// How far the time of an ingest node's datagrams is ahead of this coordinator's; nil when they agree.
        package let aheadMilliseconds: Int?
    }

    /// Name of the leading coordinator.
    package let leader: String
    package let map: ShardMap
    /// The map's workers that are not there.
    package let absent: Set<ShardMap.Worker>
    /// Set while the map stays as it is although workers are missing.
    package let freeze: Freeze?
    package var isFrozen: Bool { freeze != nil }
    package let colocation: Membership.Colocation
    /// Number of shards with an incomplete copy, and number of copies that this leader has had rebuilt for that reason.
    package let shortShards: Int, copiesMended: Int
    package let definitionsVersion: UInt64
    /// Members sorted by name.
    package let members: [Member]
    /// The names of the ingest nodes that are connected to a worker, whether or not they reach the leader.
    package let ingestNodesAtWorkers: Set<String>
    package var dataPaths = DataPathStatus()
}

package final class ClusterView: Sendable {
    package let clock: StateClock
    /// Notified when `hosts` has a newer map.
    package let mapChanges = ChangeSignal()
    package let election = ElectionMonitor()
    private let peers: PeerDialer
    /// Counters of the streams to other nodes.
    package var counters: PeerCounters { peers.counters }
    let roster: CoordinatorRoster
    private let state = Mutex(State())

    /// The bounds of the warming time. The lower one covers the usual polling intervals. No threshold alert of a flow
    /// resolves during warming, so one very slow switch must not extend it further than polls every five minutes do.
    private static let warmingTimeMin = Duration.seconds(60), warmingTimeMax = Duration.seconds(600)
    /// Time after which connections that the map no longer needs are closed; longer than any query waits.
    private static let lingering = DepartingHistoryNode.lifetime + .seconds(5)

    private struct State {
        var map: ShardMap?
        /// The newest map, which queries may not use yet.
        var newest: ShardMap?
        var hosts = HostSet(hosts: [], shardCount: 0)
        var clients: [ShardMap.Worker: PeerClient] = [:]
        var historyNodes: [ShardMap.Worker: RemoteHistoryNode] = [:]
        /// By address.
        var departing: [String: DepartingHistoryNode] = [:]
        var snapshot: ClusterSnapshot?
        var storeStatus: StoreStatus?
        var secretWarnings: [String] = []
        var lastReplay: ContinuousClock.Instant?
        var name = ""
        /// The time at which this coordinator received a map in which shards lost their state, by the map's epoch.
        var losses: [UInt64: ContinuousClock.Instant] = [:]
        /// Time until the metrics of lost shards are back.
        var warmingTime = ClusterView.warmingTimeMin
    }

    /// - Parameter clock: set to the time of the sources: that of fast replayed captures, or else the machine's.
    package init(clock: StateClock, peers: PeerDialer) {
        self.clock = clock
        self.peers = peers
        roster = CoordinatorRoster(ownIncarnation: peers.identity.incarnation)
    }

    /// The hosts to which a query is sent now.
    package var hosts: HostSet {
        state.withLock { state in
            let warmingTime = state.warmingTime
            state.losses = state.losses.filter { $0.value.duration(to: .now) < warmingTime }
            var hosts = state.hosts
            hosts.wrongClockCount = state.snapshot?.members.count { $0.aheadMilliseconds != nil } ?? 0
            guard !state.losses.isEmpty, let map = state.map else { return hosts }
            hosts.warmingCount = map.owners.count { state.losses[$0.lostIn] != nil }
            return hosts
        }
    }
    /// All workers, also those without shards: history does not move.
    package var historyNodes: [any HistoryNode] {
        state.withLock { state in
            let present: [any HistoryNode] = (state.map?.workers ?? []).compactMap { state.historyNodes[$0] }
            return present + state.departing.values.filter { !$0.isGone }
        }
    }
    /// Number of shards without a live primary or replica, even while the map still lists them.
    package var missingShardCount: Int {
        guard let map else { return 0 }
        let isAbsent = map.workers.map((snapshot?.absent ?? []).contains)
        return map.owners.count { owners in [owners.primary, owners.replica].allSatisfy { $0.map { isAbsent[$0] } ?? true } }
    }
    /// Number of shards that should have a replica, but have no complete one, or have it on the primary's machine. A cluster
    /// that has only ever had one worker expects none.
    package var unreplicatedShardCount: Int {
        guard let map, map.replicas > 1, map.workers.count > 1 || roster.record.hasHadReplicas else { return 0 }
        let colocated: Int = snapshot?.colocation.exposedShardCount ?? 0
        return min(map.shardCount, map.owners.count { $0.replica == nil } + colocated)
    }
    package var map: ShardMap? { state.withLock { $0.map } }
    /// The newest map that this coordinator knows, for a store that has lost it.
    var newestMap: ShardMap? { state.withLock { [$0.map, $0.newest].compactMap(\.self).max { $0.epoch < $1.epoch } } }
    /// nil unless this coordinator leads.
    package var snapshot: ClusterSnapshot? { state.withLock { $0.snapshot } }

    /// nil unless this coordinator leads.
    package var storeStatus: StoreStatus? {
        get { state.withLock { $0.storeStatus } }
        set { state.withLock { $0.storeStatus = newValue } }
    }

    /// Why secrets in the store are unencrypted or unreadable.
    package var secretWarnings: [String] {
        get { state.withLock { $0.secretWarnings } }
        set { state.withLock { $0.secretWarnings = newValue } }
    }

    package let followerWarnings = FollowerWarnings()

    /// Name of this coordinator.
    package var name: String {
        get { state.withLock { $0.name } }
        set { state.withLock { $0.name = newValue } }
    }

    /// nil until the first workers have joined.
    package var clusterID: String? { peers.identity.cluster.id?.description }
    package var clusterName: String { peers.identity.cluster.name ?? "" }
    /// The coordinators that have registered in the store, sorted by name. One that stops in order removes itself.
    package var coordinators: [CoordinatorStatus] { roster.statuses }
    /// The nodes that this coordinator has refused recently.
    package var refusedPeers: [RefusedPeer] { peers.gate.refusedPeers }

    /// Lets lost shards warm up for two polls, which a rate needs.
    /// - Returns: the warming time, if it has changed.
    package func adaptWarming(toPollingInterval interval: Duration) -> Duration? {
        let twoPolls = Duration.seconds((interval * 2).components.seconds)
        let time = min(max(twoPolls, Self.warmingTimeMin), Self.warmingTimeMax)
        return state.withLock { state in
            defer { state.warmingTime = time }
            return state.warmingTime == time ? nil : time
        }
    }

    func note(newest map: ShardMap) { state.withLock { $0.newest = map } }

    func note(_ snapshot: ClusterSnapshot?) {
        let isReplaying = snapshot?.members.contains { $0.join.isDemo || $0.admission?.isReplay == true } ?? false
        state.withLock { ($0.snapshot, $0.lastReplay) = (snapshot, isReplaying ? .now : $0.lastReplay) }
    }

    /// Whether this leader has seen an ingest node with a capture or the simulator, whose agents may not have expired yet.
    package var hasReplayedAgents: Bool { state.withLock { $0.lastReplay.map { $0.duration(to: .now) < .seconds(900) } ?? false } }

    /// Sets the clock to the time of the sources.
    func note(_ time: SourceTime) {
        if time.isCapture { clock.follow(capture: time.watermark) } else { clock.followMachine() }
    }

    /// Uses a map for queries from now on, if it is newer.
    func adopt(_ map: ShardMap) {
        let unused = state.withLock { state -> [PeerClient] in
            guard map.epoch > state.map?.epoch ?? 0 || state.map == nil else { return [] }
            // Maps that not all workers had in time were skipped.
            let last = state.map?.epoch ?? max(map.epoch, 1) - 1
            for epoch in Set(map.owners.map(\.lostIn)) where epoch > last { state.losses[epoch] = .now }
            let formerWorkers = state.map?.workers ?? []
            state.map = map
            var clients: [ShardMap.Worker: PeerClient] = [:]
            for worker in map.workers {
                clients[worker] = state.clients[worker] ?? PeerTarget(worker).map { peers.client(to: $0) }
            }
            let unused = state.clients.filter { clients[$0.key] == nil }.map(\.value)
            let addresses = Set(map.workers.map(\.address))
            state.departing = state.departing.filter { !$0.value.isGone && !addresses.contains($0.key) }
            for worker in formerWorkers where !addresses.contains(worker.address) {
                state.departing[worker.address] = state.historyNodes[worker].map(DepartingHistoryNode.init)
            }
            state.clients = clients
            state.historyNodes = state.historyNodes.filter { clients[$0.key] != nil }
            for (worker, client) in clients where state.historyNodes[worker] == nil {
                state.historyNodes[worker] = RemoteHistoryNode(client: client, name: worker.name)
            }
            state.hosts = HostSet(
                hosts: map.primaries.compactMap { worker, shards in
                    clients[worker].map { host(worker, shards, $0, in: map, clients) }
                },
                shardCount: map.shardCount, epoch: map.epoch)
            return unused
        }
        mapChanges.notify()
        guard !unused.isEmpty else { return }
        Task {
            // Wait for the queries that were started with the previous map.
            try? await Task.sleep(for: ClusterView.lingering)
            for client in unused { await client.close() }
        }
    }

    private func host(
        _ worker: ShardMap.Worker, _ shards: ShardSet, _ client: PeerClient, in map: ShardMap,
        _ clients: [ShardMap.Worker: PeerClient]
    ) -> RemoteShardHost {
        RemoteShardHost(
            client: client, name: worker.name, shards: shards, clusterShardCount: map.shardCount, epoch: map.epoch,
            replicas: map.replicas(of: shards).compactMap { replica, shards in
                clients[replica].map {
                    RemoteShardHost(
                        client: $0, name: replica.name, shards: shards, clusterShardCount: map.shardCount,
                        epoch: map.epoch, replicas: [])
                }
            })
    }

    package func close() async {
        for client in state.withLock({ $0.clients.values.map(\.self) }) { await client.close() }
    }
}
