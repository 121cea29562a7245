// Reads the ports of agents from the shards, in pages that bound the size of a response and a shard's time for it.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import Queries
internal import QueryDistribution
internal import ShardEngine

struct DeviceReader {
    /// The agents of one request.
    typealias Page = [IPAddress]

    let queries: QueryCoordinator
    /// All agents, with only their faulty ports.
    let summary: FabricQuery.Answer
    let instant: Instant

    /// Number of ports in one response.
    static let pageSize = 10_000
    /// Few of these ports are in the response.
    private static let digestsPerPage = 5 * pageSize
    private static let concurrentPagesMax = 8
    private static let pagesMax = 1_000

    /// The ports of a batch are in memory twice, until they have replaced the former ones.
    var allPagesInBatches: [[Page]] {
        let pages: [Page] = pages(of: summary.devices.map(\.agent))
        let starts = stride(from: 0, to: pages.count, by: Self.concurrentPagesMax)
        return starts.map { Array(pages[$0...].prefix(Self.concurrentPagesMax)) }
    }

    /// Neighboring addresses often have equally many ports, so they go to different pages.
    private func groups(of agents: [IPAddress], portsMax: Int) -> [[IPAddress]] {
        let portsPerAgent = summary.sourceCount / max(1, summary.devices.count)
        let wanted = agents.count * min(portsPerAgent, portsMax) / portsMax + 1
        let count = min(wanted, agents.count, DeviceReader.pagesMax)
        return (0..<count).map { stride(from: $0, to: agents.count, by: count).map { agents[$0] } }
    }

    private func pages(of agents: [IPAddress]) -> [Page] { groups(of: agents, portsMax: Self.pageSize) }

    /// The ports that differ from some digests.
    func readChanges(since known: [IPAddress: PortDigests]) async throws -> [PortChangesQuery.Answer] {
        try await concurrently(groups(of: Array(known.keys), portsMax: Self.digestsPerPage)) { agents in
            let query = PortChangesQuery(since: agents.reduce(into: [:]) { $0[$1] = known[$1] })
            return try await queries.gather(query, at: instant)
        }
    }

    func read(_ agents: [IPAddress], uncompared: [IPAddress: [UInt32]]?) async throws -> [DeviceState] {
        try await read(pages: pages(of: agents), uncompared: uncompared).flatMap(\.devices)
    }

    func read(pages: [Page], uncompared: [IPAddress: [UInt32]]?) async throws -> [FabricQuery.Answer] {
        try await concurrently(pages) { try await read(page: $0, uncompared: uncompared) }
    }

    /// Each query waits for the datagrams that are queued before it, and concurrent ones share that wait.
    private func concurrently<Request: Sendable, Response: Sendable>(
        _ requests: [Request], _ send: @escaping @Sendable (Request) async throws -> Response
    ) async throws -> [Response] {
        guard requests.count != 1 else { return [try await send(requests[0])] }
        return try await withThrowingTaskGroup(of: Response.self) { group in
            var responses: [Response] = []
            for (number, request) in requests.enumerated() {
                if number >= Self.concurrentPagesMax, let next = try await group.next() { responses.append(next) }
                group.addTask { try await send(request) }
            }
            for try await next in group { responses.append(next) }
            return responses
        }
    }

    /// - Parameter uncompared: the ports of an agent whose packet counts are not needed; nil if none are.
    private func read(page: Page, uncompared: [IPAddress: [UInt32]]?) async throws -> FabricQuery.Answer {
        try Task.checkCancellation()
        let selected = Dictionary(page.map { ($0, uncompared?[$0] ?? []) }) { first, _ in first }
        return try await queries.gather(DeviceQuery(agents: selected, includesSeries: uncompared != nil), at: instant)
    }
}
