// Reads the ports of agents from the shards, in pages that bound the size of a response and a shard's time for it.

internal import Bytes
internal import FabricHealth
internal import Queries
internal import QueryDistribution
internal import ShardEngine

struct DeviceReader {
    enum Page {
        case listed([IPAddress])
        /// A part of all agents. Workers of release 0.3 and earlier support no other.
        case hashed(FabricQuery)
    }

    let queries: QueryCoordinator
    /// All agents, with only their faulty ports.
    let summary: FabricQuery.Answer
    let instant: Instant

    /// Number of ports in one response.
    static let pageSize = 10_000
    private static let pagesMax = 1_000

    var hasRevisions: Bool { summary.devices.allSatisfy { $0.revision != nil } }

    var allPages: [Page] {
        if hasRevisions { return pages(of: summary.devices.map(\.agent)) }
        let count = UInt32(min(summary.sourceCount / DeviceReader.pageSize + 1, DeviceReader.pagesMax))
        return (0..<count).map { .hashed(FabricQuery(allPorts: true, page: $0, pageCount: count)) }
    }

    /// Neighboring addresses often have equally many ports, so they go to different pages.
    func pages(of agents: [IPAddress]) -> [Page] {
        let portsPerAgent = summary.sourceCount / max(1, summary.devices.count)
        let wanted = agents.count * min(portsPerAgent, DeviceReader.pageSize) / DeviceReader.pageSize + 1
        let count = min(wanted, agents.count, DeviceReader.pagesMax)
        return (0..<count).map { .listed(stride(from: $0, to: agents.count, by: count).map { agents[$0] }) }
    }

    /// - Parameter uncompared: the ports of an agent whose packet counts are not needed; nil if none are.
    func read(_ page: Page, uncompared: [IPAddress: [UInt32]]?) async throws -> FabricQuery.Answer {
        try Task.checkCancellation()
        switch page {
        case .hashed(let query):
            return try await queries.gather(query, at: instant)
        case .listed(let agents):
            let selected = Dictionary(agents.map { ($0, uncompared?[$0] ?? []) }) { first, _ in first }
            return try await queries.gather(
                DeviceQuery(agents: selected, includesSeries: uncompared != nil), at: instant)
        }
    }
}
