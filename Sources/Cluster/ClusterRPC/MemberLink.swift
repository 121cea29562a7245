// Connects a member to the cluster: finds the leading coordinator, joins, and carries out its orders. After any failure it
// joins again; the member's own work continues meanwhile.

internal import Clocks
package import Logging
package import Membership
internal import Synchronization
package import Transport
internal import Wire

/// The duties of a worker or an ingest node in the cluster.
package protocol MemberDuties: Sendable {
    /// The contents of the next heartbeat. It must not wait for the cooperative pool: see `ReservedExecutor`.
    func heartbeat() async -> Heartbeat
    /// Carries out an order of the leader. Errors are reported in the next heartbeat's `error`.
    func follow(_ order: MemberOrder) async
    /// Called after each attempt to join that was refused for a cause that needs an operator, unless another
    /// coordinator may still admit this member.
    func noteRefusal()
    /// What the sFlow allow lists have rejected; nil unless the member receives sFlow.
    var admission: Admission? { get }
    /// nil unless the member has a socket for sFlow.
    var listener: SFlowListener? { get }
    /// What the member has forwarded to other collectors.
    var forwarding: [ForwardingStatistics] { get }
    /// Empty unless the member is a worker.
    var ingestNodes: ConnectedIngestNodes { get }
}

extension MemberDuties {
    package func noteRefusal() {}
    package var admission: Admission? { nil }
    package var listener: SFlowListener? { nil }
    package var forwarding: [ForwardingStatistics] { [] }
    package var ingestNodes: ConnectedIngestNodes { [:] }
}

package final class MemberLink: Sendable {
    package struct Configuration: Sendable {
        /// Cluster ports of coordinators; each of them refers to the leader.
        package var coordinators: [PeerAddress]
        package var join: Join
        /// The cluster whose history this member takes to another one, and which it must not join.
        package var adoptedID: ClusterID?
        /// Interval of heartbeats. Unit: milliseconds.
        package var heartbeatMilliseconds = 1_000

        package init(coordinators: [PeerAddress], join: Join) {
            self.coordinators = coordinators
            self.join = join
        }
    }

    private let configuration: Configuration
    private let peers: PeerDialer
    private let leaderCheck: LeaderCheck
    private let logger: Logger
    private let state = Mutex(State())
    private let progress = ChangeSignal()

    private struct State {
        /// Whether this member has left the cluster for good.
        var hasEnded = false
        var isRejected = false
        /// The cluster's number of shards when this member first joined.
        var shardCount: Int?
        /// The newest map that this member has followed.
        var map: ShardMap?
        /// Wakes the sender on the current stream.
        var wake: AsyncStream<Void>.Continuation?
        var reports = ReportQueue()
        /// Number of the last heartbeat sent on the current stream.
        var beats: UInt64 = 0
        /// For how long the current order has been running; nil between two orders.
        var orderSeconds: Int?
        /// Callers that wait until the leader has processed a heartbeat with a number higher than `after`.
        var waiting: [(after: UInt64, continuation: CheckedContinuation<Void, Never>)] = []

        mutating func takeWaiting(heard number: UInt64) -> [CheckedContinuation<Void, Never>] {
            defer { waiting.removeAll { $0.after < number } }
            return waiting.filter { $0.after < number }.map(\.continuation)
        }
    }

    package var coordinators: [PeerAddress] { configuration.coordinators }

    package init(_ configuration: Configuration, peers: PeerDialer, logger: Logger) {
        self.configuration = configuration
        self.peers = peers
        leaderCheck = LeaderCheck(coordinators: configuration.coordinators, adoptedID: configuration.adoptedID, peers: peers)
        self.logger = logger
    }

    /// Sends a heartbeat now, because it has changes that others wait for.
    package func beat() { _ = state.withLock { $0.wake }?.yield() }

    /// Sends a heartbeat, and waits until the leader has processed it or this member has left.
    package func beatAndWait() async {
        await withCheckedContinuation { continuation in
            let hasEnded = state.withLock { state in
                if !state.hasEnded { state.waiting.append((state.beats, continuation)) }
                return state.hasEnded
            }
            if hasEnded { continuation.resume() } else { beat() }
        }
    }

    /// Sends a report that must not be lost: it is kept until the leader has confirmed it. At most ``ReportQueue/countMax``
    /// reports wait; beyond that the oldest are dropped and counted.
    /// - Parameter bytes: an `Outbox` in the tagged format.
    package func report(_ bytes: [UInt8]) {
        state.withLock { $0.reports.add(bytes) }
        beat()
    }

    /// Whether all coordinators have stopped, or refuse this member.
    package var isRejected: Bool { state.withLock { $0.isRejected } }

    /// Waits until the leader's orders have made a condition true, but not if there can be no leader for this member.
    package func waitForLeader(atMost limit: Duration, until isDone: () -> Bool) async {
        await progress.wait(atMost: limit) { isDone() || isRejected }
    }

    /// Waits until the leader has confirmed all reports.
    package func waitUntilReported(atMost limit: Duration) async {
        await waitForLeader(atMost: limit) { state.withLock { $0.reports.isEmpty } }
    }

    package var reportsLost: UInt64 { state.withLock { $0.reports.lost } }

    /// Waits until a leader accepts this member's cluster ID, without joining.
    /// - Returns: false if the task was cancelled first.
    package func waitForAdmission() async -> Bool {
        var search = LeaderSearch(configuration.coordinators)
        var logged: Set<String> = []
        while !Task.isCancelled {
            let start = ContinuousClock.now
            let client = peers.client(to: search.target, connectTimeoutSeconds: search.connectTimeoutSeconds)
            defer { Task { await client.close() } }
            do throws(PeerError) {
                _ = try await openMemberStream(client, to: search.address)
                _ = try await client.open(ClusterPath.admission)
                return true
            } catch {
                await pause(after: error, since: start, &search, &logged)
            }
        }
        return false
    }

    /// Joins the cluster and stays connected until the task is cancelled.
    /// Throws when the number of shards has changed: this process's state is then useless, and it must restart.
    package func run(_ duties: any MemberDuties) async throws(PeerError) {
        var search = LeaderSearch(configuration.coordinators)
        var logged: Set<String> = []
        defer {
            let waiting = state.withLock { state in
                state.hasEnded = true
                return state.takeWaiting(heard: .max)
            }
            for waiting in waiting { waiting.resume() }
        }
        while !Task.isCancelled {
            let address = search.address, start = ContinuousClock.now
            let client = peers.client(to: search.target, connectTimeoutSeconds: search.connectTimeoutSeconds)
            let error = await stay(with: address, client, duties) {
                search.joined()
                state.withLock { $0.isRejected = false }
                logged = []
            }
            if Task.isCancelled { return }
            if error == MemberLink.otherShards { throw error }
            await pause(after: error, since: start, &search, &logged)
            // One foreign coordinator among the addresses says nothing while another one may become the leader.
            if search.isRejected, isRefusal(error) { duties.noteRefusal() }
        }
    }

    /// Whether a coordinator rejects this member, as opposed to being unavailable, restarted or not the leader.
    private func isRefusal(_ error: PeerError) -> Bool {
        switch error.reason {
        case .tls: true
        case .refused: error.status.map(MemberLink.refusalStatuses.contains) ?? false
        case .identity: error.headers.sender?.cluster.differs(from: peers.identity.cluster) ?? false
        default: false
        }
    }

    /// Another protocol, a missing secret, and a rejected request to join.
    private static let refusalStatuses: Set<Int> = [400, 401, 403]

    /// Selects the coordinator for the next attempt, and waits until that is due.
    private func pause(
        after error: PeerError, since start: ContinuousClock.Instant, _ search: inout LeaderSearch, _ logged: inout Set<String>
    ) async {
        var random = SystemRandomNumberGenerator()
        let address = search.address
        guard let pause = search.failed(error, afterSeconds: start.duration(to: .now) / .seconds(1), using: &random) else { return }
        state.withLock { $0.isRejected = search.isRejected }
        progress.notify()
        // Log each reason once, not for every attempt.
        if logged.insert(error.description).inserted {
            logger.notice("Failed to join the cluster", metadata: ["coordinator": "\(address)", "error": "\(error)"])
        }
        try? await Task.sleep(for: .seconds(pause))
    }

    // MARK: One stream

    /// Returns the reason why the stream has ended.
    private func stay(with address: PeerAddress, _ client: PeerClient, _ duties: any MemberDuties, onWelcome: () -> Void) async -> PeerError
    {
        defer { Task { await client.close() } }
        do throws(PeerError) {
            let stream = try await openMemberStream(client, to: address)
            var join = configuration.join
            join.epoch = await duties.heartbeat().epoch
            join.map = state.withLock { $0.map }
            try await stream.send(MemberReport.join(join))
            let (leaderIdentity, terms) = try await receiveGreeting(on: stream)
            guard isKnown(terms) else { return MemberLink.otherShards }
            peers.identity.update { $0.join(leaderIdentity) }
            await leaderCheck.joined()
            onWelcome()
            logger.notice("Joined the cluster", metadata: ["coordinator": "\(address)"])
            if configuration.join.role == .ingest {
                // Both precede the welcome, which starts the flow of datagrams: their clock, and where to forward them.
                await LeaderTime.read(client)
                await duties.follow(try await receiveOrder(on: stream))
            }
            await duties.follow(.welcome(terms))
            return await speak(on: stream, client, duties, SuccessorSearch(leader: leaderIdentity, at: address))
        } catch {
            return error
        }
    }

    /// Opens a stream to a leader that this member may join.
    private func openMemberStream(_ client: PeerClient, to address: PeerAddress) async throws(PeerError) -> MessageStream {
        let stream = try await client.open(ClusterPath.member)
        if let objection = await leaderCheck.objection(to: try stream.peer, at: address) {
            throw PeerError(.identity, objection)
        }
        return stream
    }

    private func receiveGreeting(on stream: MessageStream) async throws(PeerError) -> (ClusterIdentity, ClusterTerms) {
        let first = try await receiveOrder(on: stream)
        if case .refused(let reason) = first { throw PeerError(.refused, reason, status: 403) }
        guard case .identity(let identity) = first, case .welcome(let terms) = try await receiveOrder(on: stream) else {
            throw PeerError(.protocolError, "the coordinator has sent no welcome")
        }
        return (identity, terms)
    }

    private func receiveOrder(on stream: MessageStream) async throws(PeerError) -> MemberOrder {
        guard let order: MemberOrder = try await stream.receive(within: MemberLink.greetingDeadline) else {
            throw PeerError(.closed, "closed by the coordinator")
        }
        return order
    }

    /// A new leader loads its state before it admits members.
    private static let greetingDeadline = Duration.seconds(30)

    private static let otherShards = PeerError(
        .refused, "the cluster's shard count changed after this process joined: restart the process")

    private func isKnown(_ terms: ClusterTerms) -> Bool {
        state.withLock { state in
            state.shardCount = state.shardCount ?? terms.shardCount
            return state.shardCount == terms.shardCount
        }
    }

    private func speak(
        on stream: MessageStream, _ client: PeerClient, _ duties: any MemberDuties, _ successors: SuccessorSearch
    ) async -> PeerError {
        let (wakes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        state.withLock {
            $0.wake = wake
            $0.reports.sendAgain()
            $0.beats = 0
            $0.waiting = $0.waiting.map { (0, $0.continuation) }
        }
        wake.yield()
        return await withTaskGroup(of: PeerError?.self) { group in
            group.addTask { await self.listen(on: stream, duties, successors) }
            group.addTask {
                await successors.run(among: self.coordinators, peers: self.peers)
                return nil
            }
            group.addTask(executorPreference: ReservedExecutor.membership) {
                await self.tell(on: stream, duties, when: wakes)
            }
            if configuration.join.role == .ingest {
                group.addTask {
                    await LeaderTime.follow(client)
                    return nil
                }
            }
            group.addTask(executorPreference: ReservedExecutor.membership) {
                await JobClock.machine.every(.milliseconds(self.configuration.heartbeatMilliseconds)) { wake.yield() }
                return nil
            }
            if configuration.join.role == .worker {
                group.addTask(executorPreference: ReservedExecutor.membership) { await self.waitForStalledOrder() }
            }
            let first = await group.next() ?? nil
            group.cancelAll()
            // Here, because the group waits for an order that has stalled.
            stream.cancel()
            return first ?? PeerError(.cancelled, "join cancelled")
        }
    }

    /// Changes of definitions and maps wait for every worker that sends heartbeats. So one that cannot apply them leaves until
    /// it has, and its replicas take over. Counts pauses, so that a suspension of the process does not count.
    private func waitForStalledOrder() async -> PeerError? {
        let secondsMax = 30  // The largest topology takes a few seconds.
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            state.withLock { if let seconds = $0.orderSeconds { $0.orderSeconds = seconds + 1 } }
            let seconds: Int = state.withLock { $0.orderSeconds } ?? 0
            guard seconds > secondsMax else { continue }
            logger.error("Leaving the cluster until the leader's last change has been applied", metadata: ["seconds": "\(seconds)"])
            return PeerError(.timeout, "this worker has not applied a change in time")
        }
        return nil
    }

    private func listen(on stream: MessageStream, _ duties: any MemberDuties, _ successors: SuccessorSearch) async -> PeerError {
        do throws(PeerError) {
            while let order: MemberOrder = try await stream.receive() {
                switch order {
                case .taken(let number):
                    state.withLock { $0.reports.taken(upTo: number) }
                    progress.notify()
                case .heard(let number):
                    for waiting in state.withLock({ $0.takeWaiting(heard: number) }) { waiting.resume() }
                case .acting(let isActing): successors.setActive(isActing)
                case .identity(let identity): peers.identity.update { $0.follow(identity) }
                case .welcome, .map, .definitions, .settled, .released, .refused, .tenantPorts, .deviceNames, .outbound, .dataPath:
                    state.withLock { $0.orderSeconds = 0 }
                    await duties.follow(order)
                    state.withLock { $0.orderSeconds = nil }
                    if case .map(let map) = order { state.withLock { if map.epoch > $0.map?.epoch ?? 0 { $0.map = map } } }
                    progress.notify()
                    beat()
                }
            }
            return PeerError(.closed, "closed by the coordinator")
        } catch {
            return error
        }
    }

    private func tell(on stream: MessageStream, _ duties: any MemberDuties, when wakes: AsyncStream<Void>) async -> PeerError {
        do throws(PeerError) {
            var reportedAdmission: Admission?, reportedForwarding: [ForwardingStatistics] = []
            var reportedIngestNodes: ConnectedIngestNodes?, reportedListener: SFlowListener?
            for await _ in wakes {
                if let listener = duties.listener, listener != reportedListener {
                    try await stream.send(MemberReport.listener(listener))
                    reportedListener = listener
                }
                let ingestNodes = duties.ingestNodes
                if ingestNodes != reportedIngestNodes {
                    try await stream.send(MemberReport.ingestNodes(ingestNodes))
                    reportedIngestNodes = ingestNodes
                }
                if let admission = duties.admission, admission != reportedAdmission {
                    try await stream.send(MemberReport.admission(admission))
                    reportedAdmission = admission
                }
                let forwarding = duties.forwarding
                if forwarding != reportedForwarding {
                    try await stream.send(MemberReport.forwarding(forwarding))
                    reportedForwarding = forwarding
                }
                for report in state.withLock({ $0.reports.takeUnsent() }) {
                    let outbox = EncodedMessage(bytes: report.bytes)
                    try await stream.send(MemberReport.outbox(number: report.number, outbox), compress: true)
                }
                // Take the number before creating the heartbeat: changes after this moment are in the next one.
                let number = state.withLock { state in
                    state.beats += 1
                    return state.beats
                }
                var heartbeat = await duties.heartbeat()
                heartbeat.number = number
                heartbeat.warnings = peers.certificateExpiry?.warnings ?? []
                try await stream.send(MemberReport.heartbeat(heartbeat))
            }
            return PeerError(.cancelled, "join cancelled")
        } catch {
            return error
        }
    }
}
