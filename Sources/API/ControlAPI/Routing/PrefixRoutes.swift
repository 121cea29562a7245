// What neighbours know of routes: the prefixes with the most traffic, and the route to an address.

internal import BGP
package import BGPSpeaker
internal import Bytes
internal import Definitions
package import FlowLanguage
package import HTTPRouter
internal import JSON
package import RestAPI
internal import TrafficQueries

package enum PrefixRoutes {
    /// - Parameter flow: the name of a flow definition, which is made if necessary.
    package static func routes(
        _ context: APIContext, _ speaker: Speaker?, flow: @escaping @Sendable (FlowDefinition) async throws -> String
    ) -> [Route] {
        [false, true].map { isIPv6 in
            Route(
                .get, "/bgp/topprefixes\(isIPv6 ? "6" : "")/{router}/json", needs: .read, group: "BGP",
                summary: "Get the top IPv\(isIPv6 ? 6 : 4) prefixes by traffic",
                details:
                    """
                    `topPrefixes` lists the prefixes received from the neighbor, with their routes, ranked by the \
                    traffic of the agents \
                    that `/bgp/source` assigns to it. `parentprefix` is the covering prefix. Measurement starts with \
                    the first request \
                    and stops five minutes after the last.
                    """,
                pathParameters: [router],
                queryParameters: [
                    Route.Parameter("maxPrefixes", "Maximum number of prefixes (default 100).", example: "10"),
                    Route.Parameter("minValue", "Minimum rate of a prefix.", example: "1000"),
                    direction,
                    Route.Parameter(
                        "includeCovered",
                        "`true` includes all more-specific prefixes of each prefix, so that a router with only "
                            + "these routes forwards correctly; a prefix whose more-specifics do not fit is omitted.",
                        example: "true"),
                    Route.Parameter("minPrefix", "Minimum prefix length; 1 excludes 0.0.0.0/0.", example: "1"),
                    Route.Parameter(
                        "pruneCovered",
                        """
                        `true` omits prefixes that are covered by another prefix in the response with the same next \
                        hop.
                        """,
                        example: "true"),
                ],
                answer: .json(schema: #"{"type":"object","additionalProperties":true}"#),
                problems: [404: "neighbor not found"]
            ) { request in
                let neighbor = try await Neighbor(request, context, speaker)
                let top = try TopPrefixes(request, isIPv6: isIPv6)
                let traffic = try await PrefixTraffic(
                    of: neighbor, isIPv6: isIPv6, bySource: top.isBySource, count: top.ranking.countMax, context, flow)
                return top.answer(neighbor, traffic, indent: context.indent)
            }
        } + [networks(context, speaker, flow), prefix(context, speaker)]
    }

    private static let direction = Route.Parameter(
        "direction", "`source` ranks by source address; the default is the destination address.", example: "source")

    private static func networks(
        _ context: APIContext, _ speaker: Speaker?, _ flow: @escaping @Sendable (FlowDefinition) async throws -> String
    ) -> Route {
        Route(
            .get, "/bgp/topnetworks/{router}/json", needs: .read, group: "BGP",
            summary: "Get the top autonomous systems and AS paths by traffic",
            details:
                """
                Uses the same traffic as `/bgp/topprefixes`, for both IPv4 and IPv6. `networks` lists the origin AS \
                of each path.
                """,
            pathParameters: [router],
            queryParameters: [
                Route.Parameter("maxNetworks", "Maximum number of entries in each list (default 10).", example: "20"),
                direction,
            ],
            answer: .json(schema: #"{"type":"object","additionalProperties":true}"#),
            problems: [404: "neighbor not found"]
        ) { request in
            let neighbor = try await Neighbor(request, context, speaker)
            let isBySource = TopPrefixes.isBySource(request)
            var traffic: [PrefixTraffic] = []
            for isIPv6 in [false, true] {
                traffic.append(
                    try await PrefixTraffic(of: neighbor, isIPv6: isIPv6, bySource: isBySource, context, flow))
            }
            return try TopNetworks(request).answer(neighbor, traffic, indent: context.indent)
        }
    }

    private static let router = Route.Parameter("router", "Name or address of a neighbor.", example: "edge1")

    private static func prefix(_ context: APIContext, _ speaker: Speaker?) -> Route {
        Route(
            .get, "/bgp/prefix/{router}/json", needs: .read, group: "BGP",
            summary: "Look up a neighbor's route for an address",
            details: "Longest prefix match. Routes are stored only for the neighbors named in `/bgp/source`.",
            pathParameters: [router],
            queryParameters: [Route.Parameter("address", "An IP address.", example: "203.0.113.7", isRequired: true)],
            answer: .json(schema: #"{"type":"object","additionalProperties":true}"#),
            problems: [400: "invalid address", 404: "neighbor not found, or it has no route for the address"]
        ) { request in
            let neighbor = try await Neighbor(request, context, speaker)
            guard let address = request.text("address").flatMap({ IPAddress($0) })?.unmapped else {
                throw HTTPProblem.badRequest("missing parameter address: add ?address=203.0.113.7")
            }
            guard let routes = neighbor.routes, let match = routes.match(address),
                let prefix = AddressPrefix(address, length: Int(match.length))
            else {
                throw HTTPProblem.notFound(
                    "the neighbor has no route for this address, or its routes are not stored; see /bgp/source/json")
            }
            return .json(indent: context.indent) { json in
                json.object { $0.route(routes.route(match), to: prefix, in: routes) }
            }
        }
    }

    /// The one that a request names.
    struct Neighbor {
        let name: String
        let status: NeighborStatus?
        /// nil when none are kept.
        let routes: RouteView?

        fileprivate init(_ request: RouteRequest, _ context: APIContext, _ speaker: Speaker?) async throws {
            let text = request.parameter("router")
            let set = context.definitions()
            let name = set.neighborName(text)
            guard set.neighbors[name] != nil else {
                throw HTTPProblem.notFound("unknown neighbor \(text); see /bgp/neighbor/json")
            }
            self.name = name
            status = await speaker?.status(of: name)
            routes = await speaker?.routes(of: name)
            request.warn(about: context.traffic.caveats(ofNeighbor: name, status))
        }
    }
}

extension JSONWriter {
    /// The members of a route, so that it can be announced as it is.
    mutating func route(_ route: LearnedRoute, to prefix: AddressPrefix, in routes: RouteView) {
        member("prefix", text(prefix))
        if prefix.length > 0, let around = AddressPrefix(prefix.address, length: prefix.length - 1),
            let parent = routes.announced(around: around)
        {
            member("parentprefix", text(parent))
        }
        if let nextHop = route.nextHop { member("nexthop", "\(nextHop)") }
        member("aspath", route.asNumbers.map(String.init).joined(separator: "-"))
        if let preference = route.localPreference { member("localpref", Int(preference)) }
        if !route.communities.isEmpty {
            member("communities", route.communities.map { "\($0 >> 16):\($0 & 0xFFFF)" }.joined(separator: "-"))
        }
    }

    /// With the length, also for a single address.
    private func text(_ prefix: AddressPrefix) -> String { "\(prefix.address)/\(prefix.length)" }
}

extension PrefixTraffic {
    fileprivate init(
        of neighbor: PrefixRoutes.Neighbor, isIPv6: Bool, bySource: Bool, count: Int = 0, _ context: APIContext,
        _ flow: @Sendable (FlowDefinition) async throws -> String
    ) async throws {
        try await self.init(
            of: neighbor.name, announced: { neighbor.routes?.announced(around: $0) }, isIPv6: isIPv6,
            bySource: bySource, count: count, context.traffic, flow)
    }
}
