// Tells the nodes that forward to tenants which ports have the names in their filters, and which are ends of links.

internal import Bytes
internal import Definitions
internal import NetworkTopology
package import Queries
package import QueryDistribution

package struct TenantPortResolver: Sendable {
    package typealias Publisher = @Sendable ([TenantPort]) async -> Void

    private let queries: QueryCoordinator
    private let publisher: @Sendable () async -> Publisher?

    private static let refreshInterval = Duration.seconds(5)

    /// - Parameter publisher: nil while another coordinator is the leader.
    package init(queries: QueryCoordinator, publisher: @escaping @Sendable () async -> Publisher?) {
        (self.queries, self.publisher) = (queries, publisher)
    }

    package func run() async {
        var last: (query: TenantPortQuery, topology: UInt64, at: ContinuousClock.Instant)?
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let definitions = queries.definitions(), tenants = definitions.tenants.values
            guard !tenants.isEmpty, let publish = await publisher() else { continue }
            let query = TenantPortQuery(
                namedAgents: Set(tenants.flatMap(\.ifNames).map(\.agent)).ordered(),
                includesCorePorts: tenants.contains { !$0.prefixes.isEmpty || !$0.macAddresses.isEmpty })
            if let last, last.query == query, last.topology == definitions.topology.version,
                last.at.duration(to: .now) < TenantPortResolver.refreshInterval
            {
                continue
            }
            // A partial result would interrupt tenants whose datagrams still arrive.
            guard let (ports, isComplete) = await queries.gatherReportingCompleteness(query), isComplete else { continue }
            await publish(ports)
            last = (query, definitions.topology.version, .now)
        }
    }
}
