// All routes of the REST API that return JSON, by group. Names, formats and status codes are compatible with clients of
// sFlow-RT; Weir's extensions are marked in their descriptions.

package import HTTPRouter

package enum RestAPI {
    package static func routes(_ context: APIContext) -> [Route] {
        ServerRoutes.routes(context) + AgentRoutes.routes(context) + MetricRoutes.routes(context)
            + TableRoutes.routes(context) + FlowRoutes.routes(context) + EventRoutes.routes(context)
    }

    package static let topologyGroup = "Topology"

    /// Path parameters that many routes share.
    package static let agents = Route.Parameter(
        "agents",
        "ALL, or agents by address, host name or node name, separated by `;` or `,`. TOPOLOGY selects the agents in the topology, "
            + "CORE their link interfaces and EDGE their other interfaces; without a topology these select nothing.", example: "ALL")
    package static let metrics = Route.Parameter(
        "metrics",
        "Metrics separated by `,`. Prefix a data source to select only its metric, as in `4.ifinoctets`.", example: "ifinoctets,ifoutoctets"
    )
}
