// Turns a request for statistics of live metrics into a query, and warns of what its result may lack.

package import HTTPRouter
internal import MetricCatalogue
package import Queries
internal import QueryDistribution
internal import QueryScope
package import TrafficQueries

package struct MetricResolver: Sendable {
    private let agents: AgentResolver
    private let traffic: TrafficService

    package init(agents: AgentResolver, traffic: TrafficService) {
        self.agents = agents
        self.traffic = traffic
    }

    /// Reads `{agents}`, `{metrics}`, the label selector and the filters.
    package func query(of request: RouteRequest) async throws -> MetricQuery {
        let nameChecker = NameChecker(traffic)
        let selected: AgentSelector = try await agents.agents(of: request)
        let requested: MetricQuery = try understanding {
            MetricQuery(
                agents: selected, terms: try MetricTerm.list(request.parameter("metrics"), in: traffic.catalogue),
                filter: try nameChecker.filter(request))
        }
        let query: MetricQuery = traffic.reader(for: request).countingLAGsOnce(
            requested, selectedBy: try request.labelSelector())
        nameChecker.warnIfUnknown(metrics: query.terms.map(\.reference.metric.name), in: request)
        await nameChecker.warnAboutFilters(in: request)
        request.warn(about: await traffic.reader(for: request).caveats(of: query))
        return query
    }
}
