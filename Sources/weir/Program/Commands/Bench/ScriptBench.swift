// `weir bench script`: measures calls of a function by the script of an application, which asks the tables of a
// capture.

internal import ActiveDefinitions
internal import Applications
internal import Benchmarks
internal import DataFiles
internal import Glibc
internal import HTTPRouter
internal import JSON
internal import Logging
internal import NIOCore
internal import ShardEngine
internal import Supervision
internal import Transport

struct ScriptBench {
    private let load: BenchLoad
    private let definitions: BenchDefinitions

    private static let calls = 1_000

    init(_ load: BenchLoad, _ definitions: BenchDefinitions) { (self.load, self.definitions) = (load, definitions) }

    func run() async throws -> String {
        guard let flow = definitions.flows.first?.name else {
            throw CommandError(
                "weir bench script: expected --define FILE with a flow definition for the script to query")
        }
        var template = Array("/tmp/weir-bench-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            throw CommandError("cannot create a temporary directory in /tmp: \(String(cString: strerror(errno)))")
        }
        let directory = String(decoding: template.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
        defer {
            _ = try? ApplicationInstall(directory: directory).remove("bench")
            rmdir(directory)
        }
        try DataDirectory(path: directory + "/bench/scripts", shared: true).replace(
            "bench.js", with: Array(ScriptBench.script(flow).utf8))
        let server = await BenchServer(load, definitions)
        defer { server.stop() }
        var logger = Logger(label: "weir.bench")
        logger.logLevel = .error
        let service = ApplicationService(
            .init(
                directory: directory, secondsMax: 3600, bytesMax: 1 << 30, properties: [:], applicationProperties: [],
                pageHosts: []),
            store: MemoryScriptStore(),
            definitions: DefinitionService(targets: .init(), reservedMetricNames: []) { _ in }, logger: logger)
        let supervisor = Supervisor(logger: logger)
        supervisor.start([service.job(api: server.router)])
        let router = Router(ApplicationRoutes.routes(service, indent: 0), access: NoAuthentication(), logger: logger)
        // The first request waits until the script has loaded.
        guard try await ask(router, "/app/bench/scripts/bench.js/10/json") != nil else {
            await supervisor.stop()
            throw CommandError("the benchmark's script failed to start")
        }

        let start = (
            cpu: BenchResult.cpuSeconds(), wall: BenchResult.wallSeconds(), script: try await scriptSeconds(router)
        )
        let flows = try await ask(router, "/app/bench/scripts/bench.js/\(ScriptBench.calls)/json") ?? .null
        let wall = BenchResult.wallSeconds() - start.wall
        let cpu = BenchResult.cpuSeconds() - start.cpu
        let script = try await scriptSeconds(router) - start.script
        await supervisor.stop()
        let perCall = { (seconds: Double) in decimals(seconds * 1_000 / Double(ScriptBench.calls), 3) }
        return
            "calls=\(ScriptBench.calls) flows=\(flows.text(indent: 0)) "
            + "per_second=\(decimals(Double(ScriptBench.calls) / wall, 1)) server_cpu_ms=\(perCall(cpu)) "
            + "script_cpu_ms=\(perCall(script))\n"
    }

    private static func script(_ flow: String) -> String {
        """
        setHttpHandler(function (request) {
          var flows = [];
          for (var call = 0; call < Number(request.path[0]); call++) flows = activeFlows('ALL', '\(flow)', 10);
          return flows.length;
        });

        """
    }

    /// Processor time of the script's process.
    private func scriptSeconds(_ router: Router) async throws -> Double {
        guard
            case .number(let milliseconds)? = try await ask(router, "/scripts/json")?.object?["bench~bench.js"]?
                .object?["cpuMs"]
        else {
            return 0
        }
        return milliseconds / 1_000
    }

    /// The JSON at a path; nil as long as it is refused.
    private func ask(_ router: Router, _ path: String) async throws -> JSONValue? {
        let response = await router.respond(to: HTTPRequest(method: "GET", path: path, query: nil))
        guard response.status == 200, case .bytes(let bytes) = response.body else { return nil }
        return try RelaxedJSON.parse(Array(buffer: bytes), sizeMax: 1 << 20)
    }
}
