// The routes for live data: agents, metrics and flows. Names, formats and status codes are compatible with clients of
// sFlow-RT; Weir's extensions are marked in their descriptions.

package import APISupport
package import HTTPRouter
internal import QueryDistribution
package import TrafficQueries

package enum RestAPI {
    package static func routes(
        resolver: AgentResolver, flowResolver: FlowResolver, traffic: TrafficService, indent: Int
    ) -> [Route] {
        AgentRoutes(traffic: traffic, resolver: resolver, indent: indent).routes
            + MetricRoutes(resolver: resolver, traffic: traffic, indent: indent).routes
            + TableRoutes(resolver: resolver, traffic: traffic, indent: indent).routes
            + FlowRoutes(resolver: resolver, flowResolver: flowResolver, traffic: traffic, indent: indent).routes
    }
}
