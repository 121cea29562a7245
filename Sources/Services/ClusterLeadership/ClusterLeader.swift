// The leading coordinator's duties: it admits members, creates shard maps and stores them before anybody sees them, distributes
// definitions, and collects the shards' reports. There is one leader at a time, for as long as the store says so.

internal import Bytes
internal import Clocks
internal import ClusterRPC
internal import ClusterStore
internal import Definitions
internal import Logging
internal import Membership
internal import NIOCore
internal import Synchronization
internal import Transport
internal import Wire

package actor ClusterLeader {
    private var membership: Membership
    let keptMap: OwnValue
    /// Name of this coordinator.
    private let name: String
    private let terms: ClusterTerms
    nonisolated let sequencer: EventSequencer
    nonisolated let identity: TermIdentity
    private let view: ClusterView
    private let logger: Logger
    /// Called when an ingest node sends the simulated network.
    private let onDemo: @Sendable () async -> Void
    /// Sessions by the member's name.
    private var sessions: [String: MemberSession] = [:]
    private var lastConnection: UInt64 = 0
    private var definitions: WorkerDefinitions?
    private var waiting: [Waiting] = []
    private var feeds = MemberFeeds()
    private var acting = ActingSessions()
    private let reviews = ChangeSignal()
    private var clocks = IngestClocks()
    private var reports: WorkerReports
    /// The stored map, while a coordinator that has just started waits for its workers: until they join, they refuse its queries.
    private var withheldMap: (map: ShardMap, until: ContinuousClock.Instant)?
    private var isWriting = false, isDrawingID = false
    private var hasEnded = false
    /// Why the map could not be stored at the last attempt. Logged once, not for every attempt.
    private var saidWhy: String?
    /// The missing workers that the log has named.
    private var saidAwaited: [String] = []
    private var loggedBlockingNodes: [String] = []

    /// A heartbeat that waited behind queries would make its member look dead.
    package nonisolated var unownedExecutor: UnownedSerialExecutor { ReservedExecutor.membership.actorExecutor }

    private struct Waiting {
        let version: UInt64
        let continuation: CheckedContinuation<Void, Never>
    }

    /// The key under which the map is kept.
    package static let mapKey = "shard-map"
    /// Interval in which members are checked. Unit: milliseconds.
    private static let tickMilliseconds = 200

    /// - Parameter kept: the stored map of earlier leaders.
    init(
        name: String, _ configuration: Membership.Configuration, terms: ClusterTerms, store: any ClusterStore, kept: StoredValue?,
        sequencer: EventSequencer, identity: TermIdentity, view: ClusterView, logger: Logger,
        onDemo: @escaping @Sendable () async -> Void
    ) throws {
        var map: ShardMap?
        if let found = try kept.map({ try ShardMap(wireBytes: $0.bytes) }) ?? view.newestMap {
            // If the number of shards or replicas has changed, start a new map whose epochs continue.
            map =
                found.shardCount == terms.shardCount && found.replicas == terms.replicas
                ? found : ShardMap(epoch: found.epoch, shardCount: terms.shardCount, replicas: terms.replicas)
        }
        membership = Membership(configuration, map: map, isKept: kept != nil || map == nil, now: monotonicNow)
        keptMap = OwnValue(ClusterLeader.mapKey, in: store, kept: kept)
        self.name = name
        self.terms = terms
        self.sequencer = sequencer
        reports = WorkerReports(sequencer, logger: logger)
        self.view = view
        self.logger = logger
        self.onDemo = onDemo
        self.identity = identity
        if let map, identity.isColdStart {
            withheldMap = (map, .now + .nanoseconds(configuration.rejoinTime))
        } else if let map {
            view.adopt(map)
        }
    }

    /// Monitors the members until the task is cancelled.
    package func run() async {
        async let sequencing: Void = sequencer.run()
        await JobClock.machine.every(.milliseconds(ClusterLeader.tickMilliseconds)) { await review() }
        await sequencing
        hasEnded = true
        for session in sessions.values { session.end() }
        for waiting in waiting { waiting.continuation.resume() }
        waiting = []
    }

    // MARK: Members

    var workerCount: Int { membership.alive(.worker, now: monotonicNow).count }
    var hasWorkers: Bool { workerCount > 0 }

    /// Until when more than half of the map's worker processes count as alive without further heartbeats. A monotonic
    /// time.
    var majorityEnd: Int64 {
        let workers = membership.map.workers
        let heartbeats: [Int64] = workers.compactMap { worker in
            membership.members[worker.name].flatMap { $0.join.incarnation == worker.incarnation ? $0.lastSeen : nil }
        }
        let deciding = heartbeats.ordered { $0 > $1 }.dropFirst(workers.count / 2).first
        return deciding.map { $0 + membership.configuration.silenceMaximum } ?? .min
    }

    /// Whether at least half as many workers as the map has send heartbeats to this leader. Restarted ones count too,
    /// although the map cannot list them without the store.
    var isFollowed: Bool {
        let count = workerCount
        return count > 0 && count * 2 >= membership.map.workers.count
    }

    /// Serves the stream of a member from its first message to its end.
    func serve(_ stream: MessageStream) async throws {
        stream.accept()
        guard case .join(let join)? = try await stream.receive(MemberReport.self) else {
            throw PeerError(.protocolError, "the first message from a member must be a join request")
        }
        let identityRefusal = await identity.admit(try stream.peer)
        guard !hasEnded else { throw PeerError(.closed, "this coordinator is no longer the leader") }
        func reject(_ reason: String) async throws {
            logger.warning("Rejected a member's join request", metadata: ["member": "\(join.name)", "error": "\(reason)"])
            try await stream.send(MemberOrder.refused(reason))
        }
        if let identityRefusal { return try await reject(identityRefusal) }
        lastConnection += 1
        let session = MemberSession(connection: lastConnection, role: join.role)
        do {
            try membership.join(join, host: stream.remoteAddress ?? "", connection: session.connection, now: monotonicNow)
        } catch {
            return try await reject(error.message)
        }
        sessions[join.name]?.end()
        sessions[join.name] = session
        reports.noteJoin(join)
        logger.notice(
            "Member joined", metadata: ["name": "\(join.name)", "role": "\(join.role.name)", "from": "\(stream.remoteAddress ?? "?")"])
        greet(session)
        if join.isDemo { Task { [onDemo] in await onDemo() } }
        defer { left(join.name, session) }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { for await order in session.orders { try await stream.send(order, compress: true) } }
            group.addTask(executorPreference: ReservedExecutor.membership) {
                while let report: MemberReport = try await stream.receive() {
                    guard await self.take(report, from: join, session) else { return }
                }
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func greet(_ session: MemberSession) {
        session.sendIdentity(identity.cluster)
        session.send(.welcome(terms))
        feeds.greet(session)
        guard session.role == .worker else { return }
        if let definitions { session.send(definitions.order(after: nil)) }
        session.sendMap(membership.map)
    }

    private func left(_ name: String, _ session: MemberSession) {
        membership.disconnected(name, connection: session.connection)
        acting.remove(session)
        if sessions[name]?.connection == session.connection { sessions[name] = nil }
        logger.notice("Member disconnected", metadata: ["name": "\(name)"])
    }

    /// - Returns: false when the stream must end.
    private func take(_ report: MemberReport, from join: Join, _ session: MemberSession) async -> Bool {
        switch report {
        case .join: return false
        case .admission(let admission): session.admission.withLock { $0 = admission }
        case .listener(let listener): session.listener.withLock { $0 = listener }
        case .forwarding(let statistics): session.forwarding.withLock { $0 = statistics }
        case .ingestNodes(let nodes): membership.heard(join.name, connection: session.connection, ingestNodes: nodes)
        case .heartbeat(let heartbeat):
            // A review reads all members, so one per heartbeat would cost the square of their number. The next tick suffices.
            let isRoutine = membership.isRoutine(heartbeat, of: join.name, now: monotonicNow)
            guard membership.heard(join.name, connection: session.connection, heartbeat, now: monotonicNow) else { return false }
            if let time = heartbeat.sourceTime, isNews(time) {
                view.note(time)
                // The time decides which values are visible, so confirm it only when all coordinators have it.
                sequencer.tell(time) { session.send(.heard(number: heartbeat.number)) }
            } else {
                session.send(.heard(number: heartbeat.number))
            }
            clocks.check(join.name, heartbeat, logger: logger)
            if !isRoutine { await review() }
        case .outbox(let number, let message):
            guard acting.acceptsReport(on: session, isActing: view.mandate.isActing) else { break }
            return reports.add(message, number: number, of: join, in: membership) { session.send(.taken(number: number)) }
        }
        return true
    }

    /// Whether the clock used for answers must follow this time. Captures do not count while there are live sources.
    private func isNews(_ time: SourceTime) -> Bool {
        time.isCapture ? !membership.hasLiveSource(now: monotonicNow) : view.clock.isCapture
    }

    // MARK: The map

    /// Creates the next map if one is necessary, and informs the members that do not have it.
    private func review() async {
        membership.forgetGone(now: monotonicNow)
        forgetGone()
        acting.update(sessions.values, isActing: view.mandate.isActing)
        await renewIdentity()
        membership.reviewDataPaths(now: monotonicNow)
        await renewMap()
        tellFreeze()
        logBlockedMoves()
        followMap()
        let settled = membership.settledEpoch(now: monotonicNow)
        for session in sessions.values where session.role == .worker { session.sendSettled(settled) }
        for (name, order) in membership.dataPathOrders(now: monotonicNow) { sessions[name]?.sendDataPath(order) }
        for (name, member) in membership.members where membership.isReleased(member, now: monotonicNow) {
            guard let session = sessions[name] else { continue }
            session.release()
            reports.noteRelease(member.join)
        }
        resumeWaiting()
        reviews.notify()
        view.note(snapshot())
    }

    private func renewIdentity() async {
        if identity.cluster.id == nil, !isDrawingID, view.mandate.mayWrite, membership.needsClusterID(now: monotonicNow) {
            isDrawingID = true
            defer { isDrawingID = false }
            do { try await identity.drawID() } catch { logWriteFailure("Failed to persist the cluster ID", "\(error)") }
        }
        identity.noteInheritedID()
        let cluster = identity.cluster
        for session in sessions.values { session.sendIdentity(cluster) }
    }

    private func logWriteFailure(_ message: Logger.Message, _ error: String) {
        if saidWhy != error { logger.error(message, metadata: ["error": "\(error)"]) }
        saidWhy = error
    }

    /// Drops the data kept for members that were removed.
    private func forgetGone() {
        reports.forgetGone(membership)
        guard clocks.count > membership.members.count else { return }
        clocks.retain { membership.members[$0] != nil }
    }

    private func tellFreeze() {
        let awaited = membership.freeze?.awaited ?? []
        guard awaited != saidAwaited else { return }
        saidAwaited = awaited
        guard !awaited.isEmpty else { return logger.notice("Shard map unfrozen") }
        logger.warning(
            "Shard map frozen: too many workers are unresponsive; waiting until they return or freeze.max expires",
            metadata: [
                "unresponsive": "\(awaited.joined(separator: " "))",
                "timeoutSeconds": "\(membership.configuration.freezeMaximum / 1_000_000_000)",
            ])
    }

    private func logBlockedMoves() {
        let nodes = membership.ingestNodesBlockingMoves(now: monotonicNow)
        defer { loggedBlockingNodes = nodes }
        guard !nodes.isEmpty, nodes != loggedBlockingNodes else { return }
        logger.warning(
            "Shard moves are waiting for ingest nodes that reach the workers but not the leader; check their connections, or stop them",
            metadata: ["ingestNodes": "\(nodes.joined(separator: " "))"])
    }

    private func renewMap() async {
        guard !isWriting, view.mandate.mayWrite, let next = membership.nextMap(now: monotonicNow) else { return }
        isWriting = true
        defer { isWriting = false }
        do throws(StoreFault) {
            try await keptMap.write(next.wireBytes)
            saidWhy = nil
        } catch {
            return logWriteFailure("Failed to persist the shard map; shard ownership is unchanged", error.message)
        }
        let previous = membership.map
        let isNews = previous.workers != next.workers
        guard membership.adopt(next) else { return }
        reports.noteLostShards(in: next, after: previous, isColdStart: identity.isColdStart)
        view.note(newest: next)
        // Most maps only bring shards to where they belong.
        logger.log(
            level: isNews ? .notice : .debug, "Shard map updated",
            metadata: ["epoch": "\(next.epoch)", "workers": "\(next.workers.map(\.name).joined(separator: " "))"])
        for session in sessions.values where session.role == .worker { session.sendMap(next) }
    }

    /// Queries use a map once all workers know their shards; datagrams only once the workers also have the definitions.
    private func followMap() {
        if let withheldMap {
            if membership.awaitsWorkers(now: monotonicNow), .now < withheldMap.until { return }
            view.adopt(withheldMap.map)
            self.withheldMap = nil
        }
        let map = membership.map
        guard !map.workers.isEmpty, areWorkersReady(for: 0) else { return }
        view.adopt(map)
        guard map.orphans.isEmpty, areWorkersReady(for: definitions?.version ?? 0) else { return }
        for session in sessions.values where session.role == .ingest { session.sendMap(map) }
    }

    /// A worker that reports why it cannot use the definitions is not waited for.
    private func areWorkersReady(for version: UInt64) -> Bool {
        membership.alive(.worker, now: monotonicNow).map(\.heartbeat).allSatisfy { worker in
            worker.epoch >= membership.map.epoch && (worker.definitionsVersion >= version || worker.error != nil)
        }
    }

    // MARK: Definitions

    /// Sets the initial definitions; each worker gets them when it joins.
    func begin(with initial: WorkerDefinitions) {
        definitions = initial
        reports.reported = initial.reported
    }

    /// Sends definitions to all workers; returns when they are active on all that are alive.
    func spread(_ changed: WorkerDefinitions) async {
        // After the end of its term this leader would never learn that they are active. The next leader finds them in the
        // store.
        guard !hasEnded else { return }
        let next = changed.following(definitions)
        definitions = next
        reports.reported = next.reported
        for (name, session) in sessions where session.role == .worker {
            session.send(next.order(after: membership.members[name]?.heartbeat))
        }
        await withCheckedContinuation { continuation in
            waiting.append(Waiting(version: next.version, continuation: continuation))
            resumeWaiting()
        }
    }

    @discardableResult func publish(_ update: MemberFeeds.Update) -> Bool { feeds.publish(update, to: sessions.values) }

    /// Sends the forwarding definitions to the ingest nodes if they have changed; returns when they are active on all that respond.
    func spreadForwarding(version: UInt64, document: [UInt8]) async {
        guard publish(.forwarding(version: version, document: document)) else { return }
        await reviews.wait(atMost: .seconds(3)) {
            !membership.members.contains { sessions[$0]?.role == .ingest && $1.heartbeat.definitionsVersion < version }
        }
    }

    private func resumeWaiting() {
        guard !waiting.isEmpty, let known = membership.definitionsInForce(now: monotonicNow) else { return }
        for waiting in waiting where waiting.version <= known { waiting.continuation.resume() }
        waiting.removeAll { $0.version <= known }
    }

    // MARK: Snapshot for users

    private func snapshot() -> ClusterSnapshot {
        let now = monotonicNow
        return ClusterSnapshot(
            leader: name, map: membership.map, absent: membership.absentWorkers(now: now),
            freeze: membership.freeze.map {
                ClusterSnapshot.Freeze(awaited: $0.awaited, secondsLeft: Int(max(0, $0.end - now) / 1_000_000_000))
            },
            colocation: membership.colocation,
            shortShards: membership.shortShardCount(now: now), copiesMended: membership.copiesMended,
            definitionsVersion: definitions?.version ?? 0,
            members: membership.members.values.ordered { $0.join.name < $1.join.name }.map { member in
                ClusterSnapshot.Member(
                    join: member.join, address: member.address, state: membership.state(of: member, now: now),
                    silenceMilliseconds: max(0, now - member.lastSeen) / 1_000_000, heartbeat: member.heartbeat,
                    admission: sessions[member.join.name]?.admission.withLock { $0 },
                    listener: sessions[member.join.name]?.listener.withLock { $0 },
                    forwarding: sessions[member.join.name]?.forwarding.withLock { $0 } ?? [],
                    aheadMilliseconds: clocks.aheadMilliseconds(of: member.join.name))
            },
            ingestNodesAtWorkers: membership.ingestNodesAtWorkers(now: now), dataPaths: membership.dataPathStatus(now: now))
    }
}
