// The routes for live data: agents, metrics and flows. Names, formats and status codes are compatible with clients of
// sFlow-RT; Weir's extensions are marked in their descriptions.

package import APISupport
package import HTTPRouter
package import QueryDistribution
package import TrafficQueries

package enum RestAPI {
    package static func routes(
        queries: QueryCoordinator, resolver: AgentResolver, flowResolver: FlowResolver, traffic: TrafficService, indent: Int
    ) -> [Route] {
        AgentRoutes(queries: queries, resolver: resolver, indent: indent).routes
            + MetricRoutes(queries: queries, resolver: resolver, traffic: traffic, indent: indent).routes
            + TableRoutes(queries: queries, resolver: resolver, traffic: traffic, indent: indent).routes
            + FlowRoutes(queries: queries, resolver: resolver, flowResolver: flowResolver, traffic: traffic, indent: indent).routes
    }
}
