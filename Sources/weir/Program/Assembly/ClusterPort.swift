// The cluster port of a node: streams between nodes, and a few plain paths for probes and scrapers. It is never the public
// port.

internal import ClusterRPC
internal import HTTPRouter
internal import Logging
internal import Membership
internal import NIOCore
internal import NIOPosix
internal import Prometheus
internal import Settings
internal import Transport

struct ClusterPort {
    private let settings: Settings
    private let logger: Logger
    private let server: HTTPServer

    /// Time that streams in progress may take when the node stops. Unit: seconds.
    private static let drainSeconds = 2.0

    /// - Parameters:
    ///   - peers: the process's connections to other nodes; incoming streams use their counters and TLS settings.
    ///   - isRegistered: whether a coordinator has registered in this node's store.
    ///   - isReady: whether the node does its work.
    init(
        _ settings: Settings, role: String, streams: (any StreamAcceptor)?, peers: PeerDialer, logger: Logger,
        isRegistered: @escaping IdentityGate.RegistrationCheck = { _ in false }, isReady: @escaping @Sendable () -> Bool
    ) throws {
        self.settings = settings
        self.logger = logger
        var configuration = HTTPServerConfiguration(host: clusterListenAddress(settings), port: 0)
        configuration.port = settings.clusterPort ?? (role == "coordinator" ? 7343 : 0)
        configuration.portName = "cluster port"
        configuration.optionPrefix = "--cluster"
        configuration.maxConnections = try OpenFiles.makeRoom(forConnections: configuration.maxConnections)
        configuration.streams = peers.gate.guarding(streams, isRegistered: isRegistered)
        configuration.tls = peers.tls
        configuration.preSharedKeys = peers.secret?.keys
        configuration.requiresOwnUser = true
        configuration.peerCounters = peers.counters
        configuration.errorResponse = { HTTPProblem($0, $1).response }
        let late = LateServer()
        let routes = ClusterPort.probes(isReady) + [StreamRoute.route(peers.counters, server: { late.counters })]
        server = HTTPServer(
            configuration: configuration, responder: Router(routes, access: NoAuthentication(), logger: logger), logger: logger)
        late.set(server)
    }

    /// Also starts the watchdog, since other nodes depend on this one from now on.
    /// - Returns: the port.
    func start() async throws -> Int {
        let port = try await server.start()
        logger.notice("Listening, cluster port \(port)")
        PoolWatchdog(logger: logger).start()
        return port
    }

    func stop() async { await server.shutdown(drainSeconds: ClusterPort.drainSeconds) }

    private static func probes(_ isReady: @escaping @Sendable () -> Bool) -> [Route] {
        @Sendable func text(_ status: Int, _ text: String) -> HTTPResponse {
            HTTPResponse(
                status: status, headers: ["content-type": "text/plain"], body: .bytes(ByteBuffer(string: text + "\n")))
        }
        return [
            Route(.get, "/healthz", needs: .noCredentials, group: "Server", summary: "Liveness probe", answer: .text(example: "ok")) { _ in
                text(200, "ok")
            },
            Route(.get, "/readyz", needs: .noCredentials, group: "Server", summary: "Readiness probe", answer: .text(example: "ready")) {
                _ in
                isReady() ? text(200, "ready") : text(503, "not ready: stopping, or waiting for the shard map or for shard handovers")
            },
        ]
    }
}

/// Its event loop runs until the process exits: a stream or a connection attempt can outlive its owner, and would then
/// schedule work on a loop that has been shut down.
func peerDialer(_ settings: Settings, role: NodeIdentity.Role, logger: Logger) throws -> PeerDialer {
    try checkClusterAddresses(settings)
    let secret = try clusterSecret(settings, logger: logger)
    let cluster = ClusterIdentity(name: role == .coordinator ? clusterName(settings) : settings.clusterName)
    return PeerDialer(
        group: MultiThreadedEventLoopGroup(numberOfThreads: 1), tls: peerTLS(settings), secret: secret,
        identity: LocalIdentity(role, cluster: cluster), logger: logger)
}

let defaultClusterName: String = "weir"

/// A coordinator's `cluster.name`, which is the prefix of its keys in the store.
func clusterName(_ settings: Settings) -> String { settings.clusterName ?? defaultClusterName }

func adoptedClusterID(_ settings: Settings) -> ClusterID? { settings.clusterAdopt.flatMap { ClusterID($0) } }
