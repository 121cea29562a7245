// `weir ingest`: receives sFlow, or replays a capture, and forwards each datagram to the workers that own its agent's shard. It
// keeps no state: there may be any number of ingest nodes, and each may receive any datagram.

internal import Clocks
internal import ClusterRPC
internal import DatagramForwarding
internal import Datagrams
internal import Ingest
internal import Logging
internal import Membership
internal import Settings
internal import Supervision
internal import Transport

struct IngestCommand {
    private let settings: Settings
    private let logger: Logger

    /// Time that received datagrams may take to reach the workers when the process stops. Unit: seconds.
    private static let drainSeconds = 5.0
    /// Time that the leader may then take to answer the node's last heartbeat. Unit: seconds.
    private static let goodbyeSeconds = 2.0
    /// How long a service manager waits for the sFlow port before it restarts the node that shares it. Without a limit, the
    /// service would fail to start whenever the cluster has no leader.
    private static let startTimeMax: Duration = .seconds(10)

    init(_ settings: Settings) {
        self.settings = settings
        logger = makeLogger(settings)
    }

    func run() async throws {
        ProcessMemory.retainFreed()
        let ends = EndOfService()
        let peers = try peerDialer(settings, role: .ingest, logger: logger)
        let incarnation = peers.identity.incarnation
        let isReplay = settings.replay != nil
        let clock = StateClock(isReplay && settings.replayPace == .fast ? .capture : .machine)
        let collectors = DatagramForwarder(isLive: !isReplay && settings.demo == .no, nodeName: settings.name ?? machineName())
        let node = IngestNode(
            clock: clock, isCapture: isReplay && settings.replayPace == .fast, allowLists: allowLists(settings), collectors: collectors)
        let cluster = try ClusterPort(settings, role: "ingest", streams: nil, peers: peers, logger: logger) {
            node.isForwarding && !ends.hasEnded
        }
        let port = try await cluster.start()
        let name = nodeName(settings, port: port)
        peers.identity.setName(name)
        var join = Join(role: .ingest, name: name, incarnation: incarnation, port: port, epoch: 0, version: Weir.version)
        join.location = nodeLocation(settings)
        join.isDemo = settings.demo != .no
        let link = MemberLink(
            MemberLink.Configuration(coordinators: settings.coordinator.map { PeerAddress(host: $0.host, port: $0.port) }, join: join),
            peers: peers, logger: logger)
        let sources = DatagramSources(settings, demo: try DemoScenario(settings), logger: logger)
        func openSource() throws -> (any DatagramSource, String) {
            let opened = try sources.open(clock: clock, counters: node.counters, collectors: collectors) { report in
                Task { await finish(report, node, link, ends) }
            }
            tellServiceManagerReady()
            return opened
        }
        // The sFlow port opens only after joining, but mistakes in the settings are reported at once.
        if sources.isLive { try UDPReceiver.check(try sources.receiverConfiguration()) }
        let recording = sources.isLive ? nil : try openSource()
        Task {
            await JobClock.machine.sleep(IngestCommand.startTimeMax)
            tellServiceManagerReady()
        }
        let membership = ends.stay(link, node)
        defer { membership.cancel() }

        let ending = Task {
            let reason = await ends.wait()
            node.stopWaiting()
            return reason
        }
        // The leader decides the number of shards, without which nothing can be forwarded.
        guard let terms = await node.terms else {
            let reason = await ending.value
            logger.notice("Stopping before a coordinator was reached", metadata: ["reason": "\(reason)"])
            membership.cancel()
            await membership.value
            return await cluster.stop()
        }
        let (source, sflow) = try recording ?? openSource()
        let sflowPort = (source as? UDPReceiver).map { receiver in
            SFlowPort(receiver, logger: logger) { ends.end(EndReason(description: $0.description, error: $0)) }
        }
        let forwarder = ShardForwarder(
            shardCount: terms.shardCount, name: name, incarnation: incarnation,
            queue: settings.workerQueue.map { .bytes($0) } ?? .time(memory: availableMemory / 4),
            waitsForRoom: !sources.isLive,
            peers: peers, logger: logger, onSettled: link.beat)
        node.begin(forwarder, port: sflowPort)
        link.beat()
        say("ready role=ingest name=\(name) cluster=\(port) sflow=\(sflow)\n")
        let buffer = sources.isLive ? ForwardingBuffer(before: forwarder) : nil
        source.start(into: collectors.start(before: buffer ?? forwarder, listener: source.listener))
        let supervisor = Supervisor(logger: logger)
        supervisor.start(sources.idleTimeJobs(of: source) { forwarder.advance(to: $0) })

        let reason = await ending.value
        logger.notice("Stopping", metadata: ["reason": "\(reason)"])
        // kube-proxy moves a pod's UDP flows only after its readiness probe has failed. A silent socket does not show
        // that they have moved, because an agent may send rarely, so the delay is fixed.
        await ends.waitForShutdownDelay(seconds: settings.shutdownDelay)
        forwarder.stopHolding()
        source.stop()
        collectors.stop()
        buffer?.stop()
        await supervisor.stop()
        if await drain(forwarder) { await sayGoodbye(node, link, membership) }
        membership.cancel()
        await membership.value
        await cluster.stop()
        logger.notice("Stopped", metadata: ["datagrams": "\(node.counters.snapshot.datagramsReceived)"])
        if let error = reason.error { throw error }
    }

    /// - Returns: whether the workers have processed everything that was received.
    private func drain(_ forwarder: ShardForwarder) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask {
                await forwarder.finish()
                return true
            }
            group.addTask {
                try? await Task.sleep(for: .seconds(IngestCommand.drainSeconds))
                return false
            }
            let isThrough = await group.next() ?? false
            group.cancelAll()
            // Closing the links ends a drain that takes too long.
            forwarder.stop()
            return isThrough
        }
    }

    /// Tells the leader that this node ends, so that it need not wait for the node's heartbeats before it moves shards.
    private func sayGoodbye(_ node: IngestNode, _ link: MemberLink, _ membership: Task<Void, Never>) async {
        node.leave()
        let patience = Task {
            try await Task.sleep(for: .seconds(IngestCommand.goodbyeSeconds))
            membership.cancel()
        }
        await link.beatAndWait()
        patience.cancel()
    }

    /// Reports the end of a replay after the workers have processed all of it.
    private func finish(_ report: ReplaySource.Report, _ node: IngestNode, _ link: MemberLink, _ ends: EndOfService) async {
        guard let forwarder = node.forwarder else { return }
        if report.end == .hold { forwarder.advance(to: report.time) }
        await forwarder.drain()
        node.hold(at: report.time)
        await link.beatAndWait()
        ends.replayed(report)
    }
}
