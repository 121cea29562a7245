// `weir worker`: owns some of a cluster's shards. It listens for ingest nodes and coordinators, joins the cluster, and follows
// the leading coordinator until it is told to stop; then it first hands over its shards.

internal import ActiveDefinitions
internal import BGP
internal import ClusterRPC
internal import DataFiles
internal import Datagrams
internal import Glibc
internal import HistoryStorage
internal import Logging
internal import Membership
internal import MetricCatalogue
internal import Settings
internal import Supervision
internal import Synchronization
internal import Transport
internal import Worker

struct WorkerCommand {
    private let settings: Settings
    private let logger: Logger

    /// Time that a stopping worker waits for others to take over its shards. Unit: seconds.
    private static let drainSeconds = 20.0
    private static let lingerSeconds = 0.5

    init(_ settings: Settings) {
        self.settings = settings
        logger = makeLogger(settings)
    }

    func run() async throws {
        ProcessMemory.retainFreed()
        let ends = EndOfService()
        let peers = try peerDialer(settings, role: .worker, logger: logger)
        let incarnation = peers.identity.incarnation
        // Routes are only asked for while there are sources of them.
        let (routesWanted, wish) = AsyncStream.makeStream(of: Bool.self, bufferingPolicy: .bufferingNewest(1))
        let supervisor = Supervisor(logger: logger)
        let definitions = WorkerDefinitions(settings, supervisor: supervisor, logger: logger) { wish.yield($0) }
        var parts = WorkerNode.Parts(
            incarnation: incarnation, executors: executorCount(settings), agentsMax: settings.agentsMax,
            memoryMax: memoryMax(settings), catalogue: .standard, peers: peers, adoptDefinitions: definitions.adopt)
        let volume = try WorkerVolume(settings, outbound: parts.outbound, logger: logger)
        peers.identity.update { $0.id = volume.clusterID }
        parts.history = { volume.history }
        let node = WorkerNode(parts, supervisor: supervisor, logger: logger)
        let cluster = try ClusterPort(settings, role: "worker", streams: node, peers: peers, logger: logger) { node.checkReadiness() }
        let port = try await cluster.start()

        var join = Join(
            role: .worker, name: workerName(settings, port: port), incarnation: incarnation, port: port, epoch: 0,
            version: Weir.version)
        join.location = nodeLocation(settings)
        peers.identity.setName(join.name)
        var linkConfiguration = MemberLink.Configuration(
            coordinators: settings.coordinator.map { PeerAddress(host: $0.host, port: $0.port) }, join: join)
        linkConfiguration.adoptedID = adoptedClusterID(settings)
        let link = MemberLink(linkConfiguration, peers: peers, logger: logger)
        node.report(over: link)
        let membership = ends.stay(link, node) { try await volume.openOnceAdmitted(by: link) }
        supervisor.start([volume.clusterIDJob(peers.identity)])
        let routes = RouteFollower(node, coordinators: link.coordinators, peers: peers, logger: logger)
        supervisor.start([Job(continuous: "bgp-routes") { _ in await routes.run(while: routesWanted) }])
        supervisor.start([node.workloadJob(coordinators: link.coordinators, peers: peers)])
        supervisor.start([node.labelJob(coordinators: link.coordinators, peers: peers)])
        say("ready role=worker name=\(join.name) cluster=\(port)\n")

        let reason = await ends.wait()
        logger.notice("Stopping", metadata: ["reason": "\(reason)"])
        if reason.error == nil {
            await node.drain(atMost: .seconds(WorkerCommand.drainSeconds))
            // Answers queries from nodes that have not yet heard of the new owners.
            try? await Task.sleep(for: .seconds(WorkerCommand.lingerSeconds))
        }
        StopWatchdog(history: volume.history, logger: logger).start()
        if reason.error == nil { await onFileThread { () throws(Never) in volume.history?.handOver() } }
        membership.cancel()
        await membership.value
        await cluster.stop()
        await supervisor.stop()
        node.stop()
        volume.history?.stop()
        logger.notice("Stopped")
        if let error = reason.error { throw error }
    }
}

/// The definitions of a worker: one service for its only executor pool.
private final class WorkerDefinitions: Sendable {
    private let settings: Settings
    private let supervisor: Supervisor
    private let logger: Logger
    private let wantRoutes: @Sendable (Bool) -> Void
    private let state = Mutex<DefinitionService?>(nil)

    /// - Parameter wantRoutes: told whether samples need what BGP neighbours know.
    init(_ settings: Settings, supervisor: Supervisor, logger: Logger, wantRoutes: @escaping @Sendable (Bool) -> Void) {
        self.settings = settings
        self.supervisor = supervisor
        self.logger = logger
        self.wantRoutes = wantRoutes
    }

    func adopt(_ document: [UInt8], _ pool: ExecutorPool, _ catalogue: Catalogue) async throws {
        let service = state.withLock { state in
            if let state { return state }
            var targets = pool.definitionTargets(catalogue: catalogue)
            targets.setRouting = { [wantRoutes] in wantRoutes(!$0.sources.isEmpty) }
            let service = DefinitionService(
                targets: targets, files: addressFiles(settings),
                reverseNames: reverseNames(settings), reservedMetricNames: Set(Catalogue.standard.names), report: reporter(logger))
            pool.history?.setEnvironment { await service.flowEnvironment }
            supervisor.start([service.addressDatabaseJob])
            state = service
            return service
        }
        try await service.adopt(document)
    }
}

func addressFiles(_ settings: Settings) -> AddressFiles {
    let paths = AddressFiles.Paths(countries: settings.geoCountry, systems: settings.geoAsn, vendors: settings.ouiNames)
    return AddressFiles(paths, environment: Weir.environment())
}

func reverseNames(_ settings: Settings) -> ReverseNameDirectory {
    ReverseNameDirectory(servers: settings.dnsServers.map { (address: $0.host, port: $0.port) })
}

func machineName() -> String {
    var buffer = [CChar](repeating: 0, count: 256)
    guard gethostname(&buffer, buffer.count - 1) == 0 else { return "localhost" }
    return String(decoding: buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
}
