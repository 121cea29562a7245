// Runs a request for statistics of live metrics, and warns of what its result may lack.

package import HTTPRouter
internal import Labels
internal import MetricCatalogue
package import Queries
internal import QueryDistribution
internal import QueryScope
package import ShardEngine
package import TrafficQueries

package struct MetricResolver: Sendable {
    private let agents: AgentResolver
    private let traffic: TrafficService

    package init(agents: AgentResolver, traffic: TrafficService) {
        self.agents = agents
        self.traffic = traffic
    }

    /// Reads `{agents}`, `{metrics}`, the label selector and the filters.
    package func results(of request: RouteRequest) async throws -> (results: [MetricAnswer], instant: Instant) {
        let nameChecker = NameChecker(traffic)
        let selected: AgentSelector = try await agents.agents(of: request)
        let query: MetricQuery = try understanding {
            MetricQuery(
                agents: selected, terms: try MetricTerm.list(request.parameter("metrics"), in: traffic.catalogue),
                filter: try nameChecker.filter(request))
        }
        nameChecker.warnIfUnknown(metrics: query.terms.map(\.reference.metric.name), in: request)
        await nameChecker.warnAboutFilters(in: request)
        let selector: LabelSelector = try request.labelSelector()
        let reader: TrafficReader = traffic.reader(for: request)
        request.warn(about: await reader.caveats(of: query, selectedBy: selector))
        let instant: Instant = traffic.now
        return (try await reader.metrics(query, selectedBy: selector, at: instant), instant)
    }
}
