// A server without sockets: executors, the service of definitions, and the routes, which are called by path. It also records
// what was put in force.

import ActiveDefinitions
import AgentRecords
import APISupport
import Bytes
import Clocks
import ControlAPI
import DatagramBuilding
import Definitions
import EventLogs
import FairWaiting
import FlowLanguage
import HTTPRouter
import Ingest
import Logging
import MetricCatalogue
import Monitors
import NetworkTopology
import NIOCore
import QueryDistribution
import RestAPI
import ServerAPI
import ShardEngine
import Synchronization
import TrafficQueries
import Transport
import Worker

final class Plant: Sendable {
    static let start: Int64 = 1_700_000_000_000_000_000

    let pool: ExecutorPool
    let service: DefinitionService
    let record = ForceRecord()
    private let clock = StateClock(.capture)
    private let counters = IngestCounters()
    private let router: Router

    struct Answer: Equatable {
        let status: Int
        let text: String
        /// Values of the warning header.
        var warnings: [String] = []
    }

    /// - Parameters:
    ///   - directory: directory in which the definitions are kept.
    ///   - now: start time; each datagram that is sent advances it. Unit: nanoseconds since the Unix epoch.
    init(
        directory: String? = nil, files: AddressFiles.Paths = .init(), isReadOnly: Bool = false,
        bodyBytesMax: Int = 1 << 20, now: Int64 = start
    ) async throws {
        let pool = ExecutorPool(executors: 2, shards: 3, expiry: .standard, catalogue: .standard)
        self.pool = pool
        let record = record
        service = DefinitionService(
            targets: DefinitionService.Targets(
                setTopology: { topology in
                    await pool.setTopology(topology)
                    record.add(.topology(topology.version))
                },
                setFlows: { flows in
                    await pool.setFlows(flows)
                    record.add(.flows(flows))
                },
                setThresholds: { record.add(.thresholds($0.keys.sorted())) }),
            store: try await Plant.openStore(directory), files: AddressFiles(files),
            reservedMetricNames: Set(Catalogue.standard.names)
        ) { record.report($0) }
        clock.advance(to: now)
        let queries = QueryCoordinator(
            hosts: { [pool] in pool.hosts }, clock: clock, catalogue: .standard, definitions: { [service] in service.active })
        let model = NetworkMonitors(of: queries, clock: .machine, logger: Logger(label: "test"))
        let traffic = TrafficService(queries, model: model)
        let resolver = AgentResolver(traffic: traffic, labels: LabelResolver(model.labels))
        let flowResolver = FlowResolver(traffic: traffic, labels: resolver.labels, hosts: model.hosts) { .databases }
        let routes =
            RestAPI.routes(resolver: resolver, flowResolver: flowResolver, traffic: traffic, indent: 0)
            + TopologyRoutes(resolver: resolver, traffic: traffic, definitions: service, indent: 0).routes
            + DefinitionRoutes.routes(
                service, DefinitionRoutes.Configuration(indent: 0, bodyBytesMax: bodyBytesMax))
        router = Router(
            routes + [OpenAPIDocument.route(describing: routes, version: "0.0-0")], access: NoAuthentication(isReadOnly: isReadOnly),
            logger: Logger(label: "plant"))
    }

    deinit { pool.stop() }

    func ask(_ method: String, _ path: String, _ body: String = "", type: String? = nil) async throws -> Answer {
        let parts = path.split(separator: "?", maxSplits: 1)
        let response = await router.respond(
            to: HTTPRequest(
                method: method, path: String(parts[0]), query: parts.count > 1 ? String(parts[1]) : nil,
                headers: type.map { ["content-type": $0] } ?? [:], body: ByteBuffer(string: body)))
        var text = ""
        switch response.body {
        case .empty: break
        case .bytes(let bytes): text = String(buffer: bytes)
        case .stream(let stream): while let piece = try await stream.next() { text += String(buffer: piece) }
        }
        return Answer(
            status: response.status, text: text.last == "\n" ? String(text.dropLast()) : text, warnings: response.headers.values("warning"))
    }

    func get(_ path: String) async throws -> String { try await ask("GET", path).text }
    func put(_ path: String, _ body: String) async throws -> Int { try await ask("PUT", path, body).status }

    /// Processes datagrams, and advances the time to their arrival.
    func send(_ datagrams: [(bytes: [UInt8], source: IPAddress, arrival: Int64)]) async {
        var filler = BatchFiller(sink: pool, counters: counters)
        for datagram in datagrams {
            filler.add(datagram.bytes.span.bytes, udpSource: datagram.source, arrival: datagram.arrival)
            clock.advance(to: datagram.arrival)
        }
        filler.flush()
        await pool.drain()
    }

    /// Processes datagrams that arrive `seconds` after the start.
    func send(_ datagrams: [Datagram], at seconds: Int64 = 0) async {
        await send(datagrams.map { ($0.bytes, $0.agent, Plant.start + seconds * 1_000_000_000) })
    }
}

/// Records what was put in force, in order, and the reports to the operator.
final class ForceRecord: Sendable {
    enum Entry: Sendable {
        case topology(UInt64)
        case flows([ActiveFlow])
        case thresholds([String])

        var text: String {
            switch self {
            case .topology(let version): "topology \(version)"
            case .flows(let flows): "flows \(flows.map(\.name).joined(separator: ","))"
            case .thresholds(let names): "thresholds \(names.joined(separator: ","))"
            }
        }
    }

    private let state = Mutex<(entries: [Entry], reports: [String])>(([], []))

    func add(_ entry: Entry) { state.withLock { $0.entries.append(entry) } }
    func report(_ line: String) { state.withLock { $0.reports.append(line) } }

    var reports: [String] { state.withLock { $0.reports } }
    var texts: [String] { state.withLock { $0.entries.map(\.text) } }

    /// The flows that were put in force last.
    var flows: [ActiveFlow] {
        state.withLock { state in
            state.entries.reversed().lazy.compactMap { if case .flows(let flows) = $0 { flows } else { nil } }.first ?? []
        }
    }

    /// The entries since the last call.
    func take() -> [String] {
        state.withLock { state in
            defer { state.entries = [] }
            return state.entries.map(\.text)
        }
    }
}

extension Plant {
    /// Opens the store, and waits for a limited time while a previous plant still holds the directory: it releases it shortly
    /// after its last reference.
    private static func openStore(_ directory: String?) async throws -> DefinitionStore? {
        guard let directory else { return nil }
        var store: DefinitionStore?
        _ = try await comesTrue {
            store = try? DefinitionStore(directory: directory)
            return store != nil
        }
        return try store ?? DefinitionStore(directory: directory)
    }
}
