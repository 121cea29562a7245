// Finds the ports that have the names in tenants' filters, and those that are ends of links, for the nodes that forward
// to tenants.

internal import Bytes
internal import Clocks
internal import Definitions
internal import NetworkTopology
package import Queries
package import QueryDistribution
package import Supervision

package actor TenantPortResolver {
    private let queries: QueryCoordinator
    private let publish: @Sendable ([TenantPort]) async -> Void
    private var last: (query: TenantPortQuery, topology: UInt64, at: Duration)?

    private static let refreshInterval = Duration.seconds(5)

    package init(queries: QueryCoordinator, publish: @escaping @Sendable ([TenantPort]) async -> Void) {
        self.queries = queries
        self.publish = publish
    }

    package nonisolated var job: Job {
        Job("tenant-ports", every: .seconds(1), .leaderOnly) { await self.resolve(on: $0) }
    }

    private func resolve(on clock: JobClock) async {
        let definitions = queries.definitions()
        let tenants = definitions.tenants.values
        guard !tenants.isEmpty else { return }
        let query = TenantPortQuery(
            namedAgents: Set(tenants.flatMap(\.ifNames).map(\.agent)).ordered(),
            includesCorePorts: tenants.contains { !$0.prefixes.isEmpty || !$0.macAddresses.isEmpty })
        if let last, last.query == query, last.topology == definitions.topology.version,
            clock.elapsed() - last.at < TenantPortResolver.refreshInterval
        {
            return
        }
        // A partial result would interrupt tenants whose datagrams still arrive.
        guard let (ports, isComplete) = await queries.gatherReportingCompleteness(query), isComplete else { return }
        await publish(ports)
        last = (query, definitions.topology.version, clock.elapsed())
    }
}
