// The members of the cluster, as its leading coordinator sees them. Pure: times and messages go in, refusals come out.
// `Membership+Map.swift` derives the shard map.

internal import Bytes

package struct Membership: Sendable {
    package struct Configuration: Sendable {
        package var shardCount: Int
        /// Copies of each shard, 1 or 2.
        package var replicas: Int
        /// Number of workers required before shards are assigned for the first time.
        package var minWorkers: Int
        /// Time without a heartbeat after which a member is gone: three intervals. Unit: nanoseconds.
        package var silenceMaximum: Int64 = 3_000_000_000
        /// Time that a new leader gives the workers of the existing map to join. Unit: nanoseconds.
        package var takeoverGrace: Int64 = 6_000_000_000
        /// Time within which running members find a restarted coordinator. Unit: nanoseconds.
        package let rejoinTime: Int64 = 2_000_000_000
        /// Time for which moves of shards wait for a silent ingest node: it may be suspended or cut off, and later send
        /// datagrams under an older map. Unit: nanoseconds.
        package var ingestPatience: Int64 = 10_000_000_000
        /// Time for which shards stay where they are when too many workers disappear at once; after that the living take them over.
        /// Unit: nanoseconds.
        package var freezeMaximum: Int64
        /// The leader's own machine.
        package var machine = ""

        package init(shardCount: Int, replicas: Int, minWorkers: Int, freezeMaximum: Int64 = 30_000_000_000) {
            self.shardCount = shardCount
            self.replicas = replicas
            self.minWorkers = minWorkers
            self.freezeMaximum = freezeMaximum
        }
    }

    package struct Member: Sendable {
        package let join: Join
        /// `host:port` of its cluster port, or only the host if it has none. For a worker in an earlier leader's map, the
        /// address in that map.
        package internal(set) var address: String
        /// The address from which it connected to this leader.
        let seenAddress: String
        /// The member's current stream; messages on older ones are ignored.
        package let connection: UInt64
        package internal(set) var isConnected = true
        /// Time of the last message, by the leader's monotonic clock. Unit: nanoseconds.
        package internal(set) var lastSeen: Int64
        package internal(set) var heartbeat = Heartbeat()
        /// Reported by workers.
        var ingestNodes: ConnectedIngestNodes
        /// Whether one of them was gone for the leader at the worker's last heartbeat.
        var hasIsolatedIngestNode = false

        var worker: ShardMap.Worker { ShardMap.Worker(name: join.name, incarnation: join.incarnation, address: address) }
    }

    /// The reason why a member may not join; the message is for its operator.
    package struct Refusal: Error, Hashable, Sendable {
        package enum Reason: String, CaseIterable, Sendable { case nameInUse, tooManyMembers }
        package let reason: Reason
        package let message: String
    }

    package let configuration: Configuration
    /// Members by name.
    package internal(set) var members: [String: Member] = [:]
    package internal(set) var map: ShardMap
    /// Number of incomplete copies that this leader has had made again.
    package internal(set) var copiesMended = 0
    /// The preferred workers of each shard.
    var placement = Placement()
    /// Moves shards from overloaded workers.
    var balance = Balance()
    var dataPaths = DataPaths()
    /// The inputs for which the map was last found to need no change.
    var settledInputs: MapPlan.Inputs?
    package internal(set) var freeze: Freeze?
    package var isFrozen: Bool { freeze != nil }
    /// The time until which the suspicion lasts, renewed while too many workers are missing. Unit: nanoseconds.
    var suspicionEnd: Int64 = .min
    /// The last heartbeat of any ingest node; nil after one that announced its stop. Unit: nanoseconds.
    private(set) var lastIngestHeartbeat: Int64?
    /// The last time that a running member was heard again after it had been gone. Unit: nanoseconds.
    private(set) var lastReturn: Int64?
    /// Whether a member from another machine than the leader's has joined.
    private(set) var spansMachines = false
    /// An epoch that members may know. If it is higher than the map's, a new map must exceed it.
    private(set) var epochKnown: UInt64 = 0
    var lineage: MapLineage
    /// Shards that the map attributes to workers which do not have them.
    var revoked: [ShardMap.Worker: ShardSet] = [:]
    /// Whether a member's map has invalidated the last result of `nextMap`.
    var isPlanOutdated = false
    /// The time at which this leader started, or learned of a newer map than the stored one.
    var start: Int64
    /// Whether there was a leader before.
    var isSuccessor: Bool
    /// Whether the store has the map.
    var isKept: Bool

    /// - Parameters:
    ///   - map: the map of an earlier leader; nil when there was none.
    ///   - isKept: false when the store has lost the map, and it is the last one that this coordinator knows.
    package init(_ configuration: Configuration, map: ShardMap?, isKept: Bool = true, now: Int64) {
        self.configuration = configuration
        self.isKept = isKept
        self.map = map ?? ShardMap(shardCount: configuration.shardCount, replicas: configuration.replicas)
        lineage = MapLineage(inheriting: self.map)
        start = now
        isSuccessor = map != nil
    }

    // MARK: Messages from members

    package mutating func join(_ join: Join, host: String, connection: UInt64, now: Int64) throws(Refusal) {
        if let known = members[join.name], known.isConnected, isAlive(known, now),
            known.join.incarnation != join.incarnation
        {
            throw Refusal(
                reason: .nameInUse, message: "a \(known.join.role.name) named \(join.name) has already joined from \(known.address)")
        }
        guard members[join.name] != nil || members.count < ClusterLimits.membersMax else {
            throw Refusal(reason: .tooManyMembers, message: "the cluster has reached its limit of \(ClusterLimits.membersMax) members")
        }
        if let running = join.map { reconcile(with: running, of: join, now: now) }
        let seen = join.port > 0 ? (host.contains(":") ? "[\(host)]:\(join.port)" : "\(host):\(join.port)") : host
        // Another leader may have seen the same process at another address of its machine. If it connects from a new address
        // here, the old one may be gone.
        let known = members[join.name].flatMap { $0.join.incarnation == join.incarnation ? $0 : nil }
        var address = seen
        if let known {
            if known.seenAddress == seen { address = known.address }
        } else if let worker = map.worker(of: join) {
            address = worker.address
        }
        requireEpoch(above: join.epoch)
        if known.map({ !isAlive($0, now) }) ?? (join.epoch > 0) { lastReturn = now }
        if join.location.machine != configuration.machine { spansMachines = true }
        // A map for each member would take too much memory.
        var join = join
        join.map = nil
        members[join.name] = Member(
            join: join, address: address, seenAddress: seen, connection: connection, lastSeen: now, ingestNodes: known?.ingestNodes ?? [:])
    }

    mutating func requireEpoch(above epoch: UInt64) { epochKnown = max(epochKnown, epoch) }

    /// - Returns: false when the member has joined again on another stream, so that this one must be closed.
    package mutating func heard(_ name: String, connection: UInt64, _ heartbeat: Heartbeat, now: Int64) -> Bool {
        guard let member = members[name], member.connection == connection else { return false }
        if !isAlive(member, now) { lastReturn = now }
        members[name]?.lastSeen = now
        members[name]?.heartbeat = heartbeat
        let isIsolated: [Bool] = member.ingestNodes.values.map { members[$0].map { !isAlive($0, now) } ?? true }
        members[name]?.hasIsolatedIngestNode = isIsolated.contains(true)
        if members[name]?.join.role == .ingest { lastIngestHeartbeat = heartbeat.isDraining ? nil : now }
        balance.note(heartbeat.shardLoads)
        return true
    }

    package mutating func heard(_ name: String, connection: UInt64, ingestNodes: ConnectedIngestNodes) {
        if members[name]?.connection == connection { members[name]?.ingestNodes = ingestNodes }
    }

    /// Called when a stream has ended. Removes a draining worker without shards, and an ingest node that has stopped in an
    /// orderly way; other members may reconnect before they count as gone.
    package mutating func disconnected(_ name: String, connection: UInt64) {
        guard let member = members[name], member.connection == connection else { return }
        members[name]?.isConnected = false
        guard member.heartbeat.isDraining else { return }
        if member.join.role == .ingest || map.place(of: member.worker) == nil { members[name] = nil }
    }

    /// Removes members that have been gone for long.
    package mutating func forgetGone(now: Int64) {
        let limit = 100 * configuration.silenceMaximum
        members = members.filter { _, member in
            if member.join.role == .ingest { return isAwaited(member, now) || member.isConnected && isAlive(member, now) }
            return map.place(of: member.worker) != nil || now - member.lastSeen < limit
        }
    }

    // MARK: State of the members

    /// Whether a member's flow records count. A worker that was given up and is back may still report flows of shards that others
    /// have taken over; those have reported them, or started anew. Without a map nobody knows who has taken over anything. A worker
    /// that leaves in order says to its end what it counted: its last reports may come after the map by which others have its shards.
    package func mayReport(_ name: String) -> Bool {
        guard let member = members[name] else { return false }
        return map.workers.isEmpty || map.hasCompleteShards(member.worker) || member.heartbeat.isDraining
    }

    /// The lowest version of the definitions that is active on all living workers. Workers that report an error do not count,
    /// and silent ones only until they are gone; new workers get the definitions when they join.
    /// - Returns: nil while a new leader still waits for workers.
    package func definitionsInForce(now: Int64) -> UInt64? {
        guard !awaitsWorkers(now: now) else { return nil }
        return alive(.worker, now: now).map { $0.heartbeat.error == nil ? $0.heartbeat.definitionsVersion : .max }.min() ?? .max
    }

    /// Whether a cluster without an ID must draw one now. Until then, a member that has one can still pass it on.
    package func needsClusterID(now: Int64) -> Bool {
        let workers = alive(.worker, now: now)
        guard !map.workers.isEmpty, !workers.isEmpty else { return false }
        return now - start >= configuration.rejoinTime || workers.contains { $0.heartbeat.isDraining }
    }

    /// Whether an ingest node receives live datagrams, as opposed to a capture.
    package func hasLiveSource(now: Int64) -> Bool {
        alive(.ingest, now: now).contains { $0.heartbeat.sourceTime?.isCapture == false }
    }

    package enum State: String, Sendable { case up, late, draining, gone }

    package func state(of member: Member, now: Int64) -> State {
        guard isAlive(member, now) else { return .gone }
        if member.heartbeat.isDraining { return .draining }
        return member.isConnected && now - member.lastSeen < configuration.silenceMaximum / 2 ? .up : .late
    }

    /// Whether a heartbeat only confirms what is known of a worker that is up.
    package func isRoutine(_ heartbeat: Heartbeat, of name: String, now: Int64) -> Bool {
        guard let member = members[name], member.join.role == .worker else { return false }
        let isFirst = member.heartbeat.number == 0
        return !isFirst && state(of: member, now: now) == .up && heartbeat.repeats(member.heartbeat)
    }

    /// Whether an ingest node may still send datagrams.
    func isAwaited(_ member: Member, _ now: Int64) -> Bool {
        !member.heartbeat.isDraining && now - member.lastSeen < configuration.ingestPatience
    }

    func isAlive(_ member: Member, _ now: Int64) -> Bool { now - member.lastSeen < configuration.silenceMaximum }

    /// Members that are alive and so get the cluster's settings, by name.
    package func alive(_ role: MemberRole, now: Int64) -> [Member] {
        members.values.filter { $0.join.role == role && isAlive($0, now) }.ordered { $0.join.name < $1.join.name }
    }
}
