// `weir bench query`: measures REST requests, answered from the tables of a capture by everything except the socket.

internal import Benchmarks
internal import HTTPRouter
internal import NIOCore
internal import Transport

struct QueryBench {
    private let load: BenchLoad
    private let definitions: BenchDefinitions

    /// Queries to measure if the settings name none.
    private static let usual = [
        "/metric/ALL/max:ifinutilization,med:ifinutilization/json",
        "/metric/ALL/sum:ifinoctets,avg:ifinoctets,sdev:ifinoctets/json",
        "/table/ALL/ifindex,sort:ifinutilization:-10/json",
        "/dump/ALL/ifinoctets/json",
        "/dump/ALL/ALL/json",
        "/prometheus/metrics/ALL/ifinoctets,ifoutoctets/txt",
        "/agents/json",
    ]

    init(_ load: BenchLoad, _ definitions: BenchDefinitions) { (self.load, self.definitions) = (load, definitions) }

    func run(_ query: String?, seconds: Double) async throws -> [String] {
        let server = await BenchServer(load, definitions)
        defer { server.stop() }
        return try await QueryBench.measure(query.map { [$0] } ?? QueryBench.usual, server.router, seconds: seconds)
    }

    static func measure(_ queries: [String], _ router: Router, seconds: Double) async throws -> [String] {
        var lines: [String] = []
        for query in queries { lines.append(try await measure(query, router, seconds: seconds / Double(queries.count))) }
        return lines
    }

    private static func measure(_ query: String, _ router: Router, seconds: Double) async throws -> String {
        let parts = query.split(separator: "?", maxSplits: 1).map(String.init)
        let request = HTTPRequest(method: "GET", path: parts[0], query: parts.count > 1 ? parts[1] : nil)
        var milliseconds: [Double] = []
        var bytes = 0
        let start = (cpu: BenchResult.cpuSeconds(), wall: BenchResult.wallSeconds())
        repeat {
            let began = BenchResult.wallSeconds()
            bytes = try await answer(request, router)
            milliseconds.append((BenchResult.wallSeconds() - began) * 1_000)
        } while BenchResult.wallSeconds() - start.wall < seconds
        let cpu = (BenchResult.cpuSeconds() - start.cpu) * 1_000 / Double(milliseconds.count)
        milliseconds.sort()
        return "query=\(query) p50_ms=\(decimals(percentile(milliseconds, 50), 3))"
            + " p99_ms=\(decimals(percentile(milliseconds, 99), 3)) cpu_ms=\(decimals(cpu, 3)) bytes=\(bytes)"
            + " requests=\(milliseconds.count)\n"
    }

    private static func answer(_ request: HTTPRequest, _ router: Router) async throws -> Int {
        let response = await router.respond(to: request)
        guard response.status == 200 else { throw CommandError("\(request.path) returned status \(response.status)") }
        switch response.body {
        case .empty: return 0
        case .bytes(let buffer): return buffer.readableBytes
        case .stream(let stream):
            var bytes = 0
            while let piece = try await stream.next() { bytes += piece.readableBytes }
            return bytes
        }
    }

    private static func percentile(_ sorted: [Double], _ percent: Int) -> Double {
        sorted[min(sorted.count - 1, sorted.count * percent / 100)]
    }
}
