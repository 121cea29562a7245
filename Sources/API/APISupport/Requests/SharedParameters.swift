// The documentation of parameters and groups that the routes of several modules have.

package import HTTPRouter

extension Route {
    package static let topologyGroup: String = "Topology"
}

extension Route.Parameter {
    package static let agents = Route.Parameter(
        "agents",
        "ALL, or agents by address, host name or node name, separated by `;` or `,`. TOPOLOGY selects the agents in "
            + "the topology, CORE their link interfaces and EDGE their other interfaces; without a topology these "
            + "select nothing.", example: "ALL")
    package static let metrics = Route.Parameter(
        "metrics", "Metrics separated by `,`. Prefix a data source to select only its metric, as in `4.ifinoctets`.",
        example: "ifinoctets,ifoutoctets")
    package static let part = Route.Parameter(
        "part", "Only this partition of the agents: `3/8` is the third of eight.", example: "1/1", allowsEmpty: false)
    /// A route that lists it only needs to read `filter`.
    package static let match = Route.Parameter(
        "match", "A filter in the style of tcpdump, which may name hosts and workloads. `filter` must hold too.",
        example: "10.1.1.1 and tcp port 443")
}

package enum HistoryParameters {
    package static let group = "History"
    package static let interval = [
        Route.Parameter(
            "from",
            "Start: epoch milliseconds or seconds, RFC 3339, or relative to now (default: 15 minutes before `to`).",
            example: "-15m"),
        Route.Parameter("to", "End, exclusive (default: now).", example: "now"),
    ]
    package static let step = Route.Parameter(
        "step", "Length of a point: milliseconds, or with a unit (default: at most 120 points).", example: "10s")
    package static let exact = Route.Parameter(
        "exact", "true reads all retained data, however long that takes.", example: "false")
}
