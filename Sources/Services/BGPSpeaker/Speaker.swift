// The BGP speaker: performs the socket operations that `BGP.Neighbor` requests. The actor runs on the event loop of the
// sockets, so no lock is needed.

package import BGP
internal import Bytes
package import Logging
internal import NIOCore
internal import NIOPosix
internal import Transport

package actor Speaker {
    package struct Configuration: Sendable {
        /// To listen on; nil for every address.
        package var address: String?
        package var port: Int

        package init(address: String?, port: Int) {
            self.address = address
            self.port = port
        }
    }

    private struct Connection {
        let channel: any Channel
        let neighbor: String
    }

    private let configuration: Configuration
    private let logger: Logger
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private nonisolated let loop: any EventLoop
    package nonisolated var unownedExecutor: UnownedSerialExecutor { loop.executor.asUnownedSerialExecutor() }

    private var listener: (any Channel)?
    private var neighbors: [String: Neighbor] = [:]
    private var offers = PersistentDictionary<String, RoutingPlan.Offer>()
    private var exportSets = ExportSets()
    /// When offers may be announced again. Unit: seconds since the start.
    private var nextAnnouncement = 0.0
    private var isAnnouncementDue = false
    private var tables: Tables
    private var connections: [Neighbor.ConnectionID: Connection] = [:]
    private var lastID = 0
    private var throttle = LogThrottle()
    private var ticking: RepeatedTask?
    private let started = NIODeadline.now()

    /// How long after the start the Restart State bit is set. Unit: seconds.
    private static let restartSeconds = 120.0
    private static let tickMilliseconds: Int64 = 100
    /// Offers that come after others within this time are announced together: hundreds of them cost little more than
    /// one. Unit: seconds.
    private static let announcementPause = 0.01

    /// - Parameter deliver: takes the neighbors' tables to where samples are evaluated; nil when there are none.
    package init(
        _ configuration: Configuration, logger: Logger,
        deliver: @escaping @Sendable (AgentRoutes?) async -> Void = { _ in }
    ) {
        tables = Tables(deliver: deliver)
        self.configuration = configuration
        self.logger = logger
        loop = group.next()
    }

    /// Begins to listen, and to connect to neighbors that are connected to.
    /// - Returns: the port.
    package func start() async throws -> Int {
        let channel = try await Listening(configuration, group: group).open { [weak self] channel in
            self?.accepted(channel)
        }
        listener = channel
        setPasswords(of: neighbors.values.map(\.definition))
        ticking = loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(Speaker.tickMilliseconds)) {
            [weak self] _ in
            self?.assumeIsolated { $0.tick() }
        }
        return channel.localAddress?.port ?? configuration.port
    }

    /// Ends all sessions, gracefully where graceful restart was negotiated.
    package func stop() async {
        ticking?.cancel()
        for name in neighbors.keys { change(name) { neighbor, _ in neighbor.end(nil) } }
        try? await listener?.close()
        try? await group.shutdownGracefully()
    }

    // MARK: Configuration

    /// UPDATEs are sent before this returns, or within 10 ms during a burst of changes.
    package func follow(_ plan: RoutingPlan) {
        for (name, neighbor) in neighbors where plan.neighbors[name] != neighbor.definition {
            change(name) { neighbor, _ in neighbor.end(plan.neighbors[name] == nil ? .deconfigured : .changed) }
            neighbors[name] = nil
            if plan.neighbors[name] == nil { setPassword(nil, of: neighbor.definition) }
        }
        for (name, definition) in plan.neighbors where neighbors[name] == nil {
            neighbors[name] = Neighbor(definition)
            setPassword(definition.password, of: definition)
        }
        offers = plan.offers
        (tables.outline.sources, tables.outline.nextHops) = (plan.sources, plan.nextHops)
        let read = plan.sources.reduce(into: Set<String>()) { $0.formUnion([$1.neighbor, $1.neighbor6]) }
        for name in neighbors.keys {
            change(name) { neighbor, now in neighbor.keepTable(read.contains(name), now: now) }
        }
        guard !isAnnouncementDue else { return }
        isAnnouncementDue = true
        guard now < nextAnnouncement else { return announceIfDue() }
        loop.scheduleTask(in: .nanoseconds(Int64((nextAnnouncement - now) * 1e9))) { [weak self] in
            self?.assumeIsolated { $0.announceIfDue() }
        }
    }

    private func announceIfDue() {
        guard isAnnouncementDue else { return }
        isAnnouncementDue = false
        announce()
        nextAnnouncement = now + Speaker.announcementPause
    }

    /// Neighbors with the same export set share the work.
    private func announce() {
        var differences: [[ObjectIdentifier]: Set<Announcement.NLRI>] = [:]
        // The old ones stay alive until the end, so that each keeps its identity.
        let before = neighbors.mapValues(\.exportSet)
        for (name, new) in exportSets.update(to: offers, neighbors: neighbors.mapValues(\.definition)) {
            guard let old = before[name] else { continue }
            let step = [ObjectIdentifier(old), ObjectIdentifier(new)]
            let difference = differences[step] ?? old.difference(to: new)
            differences[step] = difference
            change(name) { neighbor, now in neighbor.export(new, difference: difference, now: now) }
        }
    }

    /// nil for a neighbor that does not exist.
    package func status(of name: String) -> NeighborStatus? { neighbors[name]?.status(now: now) }

    /// The status of all neighbors, in the order of their names.
    package var statuses: [(name: String, status: NeighborStatus)] {
        neighbors.map { ($0.key, $0.value.status(now: now)) }.ordered { $0.name < $1.name }
    }

    /// Names of the neighbors with a session.
    package var connected: Set<String> { Set(neighbors.keys.filter { neighbors[$0]?.isEstablished == true }) }

    /// Number of defined routes or rules.
    package func offerCount(flowSpec: Bool) -> Int {
        offers.values.count { $0.announcement.nlri.family.isFlowSpec == flowSpec }
    }

    /// The state of an announcement at each neighbor that it is for.
    package func states(of offer: RoutingPlan.Offer) -> [String: AdjRIBOut.State] {
        announceIfDue()
        return neighbors.filter { offer.isFor($0.key) }.mapValues { $0.state(of: offer.announcement) }
    }

    /// The families that were negotiated with a neighbor.
    package func families(of name: String) -> Set<Family> { neighbors[name]?.families ?? [] }

    /// What is to be advertised to a neighbor.
    package func exportSet(of name: String) -> ExportSet? {
        announceIfDue()
        return neighbors[name]?.exportSet
    }

    // MARK: Events

    /// Unit: seconds since the start.
    private var now: Double { Double((NIODeadline.now() - started).nanoseconds) / 1e9 }

    private func tick() {
        for name in neighbors.keys { change(name) { neighbor, now in neighbor.tick(now: now) } }
        tables.refresh(&neighbors, now: now)
    }

    /// Which agents need whose routes.
    package var outline: AgentRoutes.Outline {
        var outline = tables.outline
        outline.systems = neighbors.compactMapValues(\.system)
        return outline
    }

    /// The changes of a neighbor's Adj-RIB-In since a position; nil if it has none.
    package func news(of name: String, since position: RoutePosition?) -> RouteChanges? {
        neighbors[name]?.news(since: position)
    }

    /// What a neighbor has announced, as of a second ago; nil when that is not kept.
    package func routes(of name: String) -> RouteView? { tables.views[name] }

    /// Applies an event to a neighbor and performs the resulting actions.
    private func change(_ name: String, _ body: (inout Neighbor, Double) -> Void) {
        guard var neighbor = neighbors.removeValue(forKey: name) else { return }
        body(&neighbor, now)
        let actions = neighbor.takeActions()
        neighbors[name] = neighbor
        for action in actions { perform(action, name, neighbor.definition) }
    }

    private func perform(_ action: Neighbor.Action, _ name: String, _ definition: NeighborDefinition) {
        switch action {
        case .connect: connect(name, definition)
        case .send(let id, let bytes):
            guard let channel = connections[id]?.channel else { return }
            channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil)
        case .close(let id): connections.removeValue(forKey: id)?.channel.close(promise: nil)
        case .report(let event): report(event, name, definition)
        }
    }

    private func report(_ event: Neighbor.Event, _ name: String, _ definition: NeighborDefinition) {
        let (message, level, reason): (Logger.Message, Logger.Level, String?) =
            switch event {
            case .up: ("BGP session established", .notice, nil)
            case .down(let why): ("BGP session down", .warning, why)
            case .fault(let why): ("Malformed BGP UPDATE treated as withdrawal", .warning, why)
            case .heldBack(let rule):
                (
                    "FlowSpec rule held back", .error,
                    "the neighbor resets the session at rule \(rule.digest); /bgp/flow/json shows its state"
                )
            }
        guard let swallowed = throttle.admit("\(name) \(message) \(reason ?? "")", nowSeconds: now) else { return }
        var metadata: Logger.Metadata = ["neighbor": "\(name)", "address": "\(definition.address)"]
        if let reason { metadata["reason"] = "\(reason)" }
        if swallowed > 0 { metadata["suppressed"] = "\(swallowed)" }
        logger.log(level: level, message, metadata: metadata)
    }

    // MARK: Sockets

    private func connect(_ name: String, _ definition: NeighborDefinition) {
        let bootstrap = ClientBootstrap(group: loop).connectTimeout(.seconds(10)).channelInitializer { channel in
            SocketSecurity(definition).apply(to: channel, isIPv6: definition.address.isIPv6)
        }
        let attempt = bootstrap.connect(host: "\(definition.address)", port: definition.port ?? 179)
        attempt.whenComplete { [weak self] result in
            self?.assumeIsolated { speaker in
                switch result {
                case .success(let channel): speaker.add(channel, to: name, definition, isOutgoing: true)
                case .failure(let error): speaker.change(name) { $0.connectFailed(words(of: error), now: $1) }
                }
            }
        }
    }

    private nonisolated func accepted(_ channel: any Channel) {
        assumeIsolated { speaker in
            guard let address = IPAddress(channel.remoteAddress) else { return channel.close(promise: nil) }
            guard let (name, neighbor) = speaker.neighbors.first(where: { $0.value.definition.address == address })
            else {
                channel.close(promise: nil)
                if let swallowed = speaker.throttle.admit("", nowSeconds: speaker.now) {
                    speaker.logger.warning(
                        "Rejected a BGP connection from an unconfigured neighbor",
                        metadata: ["address": "\(address)", "suppressed": "\(swallowed)"])
                }
                return
            }
            let definition = neighbor.definition
            SocketSecurity(definition).applyHops(to: channel, isIPv6: channel.localAddress?.protocol == .inet6)
                .whenComplete {
                    [weak speaker] _ in
                    speaker?.assumeIsolated { $0.add(channel, to: name, definition, isOutgoing: false) }
                }
        }
    }

    /// The neighbor may have been removed, or changed, in the meantime.
    private func add(_ channel: any Channel, to name: String, _ definition: NeighborDefinition, isOutgoing: Bool) {
        guard neighbors[name]?.definition == definition, let local = IPAddress(channel.localAddress) else {
            return channel.close(promise: nil)
        }
        lastID += 1
        let id = lastID
        connections[id] = Connection(channel: channel, neighbor: name)
        let handler = ConnectionHandler { [weak self] event in self?.assumeIsolated { $0.take(event, of: id) } }
        do {
            try channel.pipeline.syncOperations.addHandler(handler)
        } catch {
            return channel.close(promise: nil)
        }
        let isRestarting = now < Speaker.restartSeconds
        change(name) { $0.connected(id, isOutgoing: isOutgoing, local: local, isRestarting: isRestarting, now: $1) }
        // Nothing was read before there was somebody to read it.
        channel.setOption(.autoRead, value: true).whenFailure { _ in channel.close(promise: nil) }
    }

    private func take(_ event: ConnectionHandler.Event, of id: Neighbor.ConnectionID) {
        guard let name = connections[id]?.neighbor else { return }
        switch event {
        case .received(let bytes): change(name) { $0.received(bytes.readableBytesView, on: id, now: $1) }
        case .writable(let isWritable): change(name) { $0.setWritable(isWritable, id, now: $1) }
        case .ended(let why):
            connections[id] = nil
            change(name) { $0.disconnected(id, why, now: $1) }
        }
    }

    // MARK: Passwords

    private func setPasswords(of definitions: [NeighborDefinition]) {
        for definition in definitions { setPassword(definition.password, of: definition) }
    }

    /// The system refuses segments of the neighbor that are not signed with it, from the first one on.
    private func setPassword(_ password: String?, of definition: NeighborDefinition) {
        guard let listener else { return }
        let isIPv6 = listener.localAddress?.protocol == .inet6
        SocketSecurity(definition).setPassword(password, on: listener, isIPv6: isIPv6).whenFailure { [logger] error in
            // None to remove.
            guard password != nil else { return }
            logger.error(
                "Failed to set the TCP MD5 password of a BGP neighbor",
                metadata: ["address": "\(definition.address)", "error": "\(words(of: error))"])
        }
    }
}
