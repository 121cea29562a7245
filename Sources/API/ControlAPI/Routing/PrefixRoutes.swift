// What neighbours know of routes: the prefixes with the most traffic, and the route to an address.

internal import APISupport
internal import BGP
package import BGPSpeaker
internal import Bytes
package import Definitions
package import FlowLanguage
package import HTTPRouter
internal import JSON
package import TrafficQueries

package struct PrefixRoutes: Sendable {
    /// nil when BGP is disabled.
    private let speaker: Speaker?
    private let definitions: @Sendable () -> DefinitionSet
    private let trafficService: TrafficService
    /// Returns the name of a flow definition, which is created if necessary.
    private let flow: @Sendable (FlowDefinition) async throws -> String
    private let indent: Int

    package init(
        speaker: Speaker?, definitions: @escaping @Sendable () -> DefinitionSet, trafficService: TrafficService,
        flow: @escaping @Sendable (FlowDefinition) async throws -> String, indent: Int
    ) {
        self.speaker = speaker
        self.definitions = definitions
        self.trafficService = trafficService
        self.flow = flow
        self.indent = indent
    }

    package var routes: [Route] {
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
                pathParameters: [Self.router],
                queryParameters: [
                    Route.Parameter("maxPrefixes", "Maximum number of prefixes (default 100).", example: "10"),
                    Route.Parameter("minValue", "Minimum rate of a prefix.", example: "1000"),
                    Self.direction,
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
                let neighbor = try await self.neighbor(of: request)
                let top = try TopPrefixes(request, isIPv6: isIPv6)
                let traffic = try await self.traffic(
                    of: neighbor, isIPv6: isIPv6, bySource: top.isBySource, count: top.ranking.countMax, for: request)
                return top.answer(neighbor, traffic, indent: indent)
            }
        } + [networks, prefix]
    }

    private static let direction = Route.Parameter(
        "direction", "`source` ranks by source address; the default is the destination address.", example: "source")

    private var networks: Route {
        Route(
            .get, "/bgp/topnetworks/{router}/json", needs: .read, group: "BGP",
            summary: "Get the top autonomous systems and AS paths by traffic",
            details:
                """
                Uses the same traffic as `/bgp/topprefixes`, for both IPv4 and IPv6. `networks` lists the origin AS \
                of each path.
                """,
            pathParameters: [Self.router],
            queryParameters: [
                Route.Parameter("maxNetworks", "Maximum number of entries in each list (default 10).", example: "20"),
                Self.direction,
            ],
            answer: .json(schema: #"{"type":"object","additionalProperties":true}"#),
            problems: [404: "neighbor not found"]
        ) { request in
            let neighbor = try await self.neighbor(of: request)
            let isBySource = TopPrefixes.isBySource(request)
            var traffic: [PrefixTraffic] = []
            for isIPv6 in [false, true] {
                traffic.append(
                    try await self.traffic(of: neighbor, isIPv6: isIPv6, bySource: isBySource, for: request))
            }
            return try TopNetworks(request).answer(neighbor, traffic, indent: indent)
        }
    }

    private static let router = Route.Parameter("router", "Name or address of a neighbor.", example: "edge1")

    private var prefix: Route {
        Route(
            .get, "/bgp/prefix/{router}/json", needs: .read, group: "BGP",
            summary: "Look up a neighbor's route for an address",
            details: "Longest prefix match. Routes are stored only for the neighbors named in `/bgp/source`.",
            pathParameters: [Self.router],
            queryParameters: [Route.Parameter("address", "An IP address.", example: "203.0.113.7", isRequired: true)],
            answer: .json(schema: #"{"type":"object","additionalProperties":true}"#),
            problems: [400: "invalid address", 404: "neighbor not found, or it has no route for the address"]
        ) { request in
            let neighbor = try await self.neighbor(of: request)
            guard let address = request.text("address").flatMap({ IPAddress($0) })?.unmapped else {
                throw HTTPProblem.missingParameter("address", "missing parameter address: add ?address=203.0.113.7")
            }
            guard let routes = neighbor.routes, let match = routes.match(address),
                let prefix = AddressPrefix(address, length: Int(match.length))
            else {
                throw HTTPProblem.notFound(
                    "the neighbor has no route for this address, or its routes are not stored; see /bgp/source/json")
            }
            return .json(indent: indent) { json in
                json.object { $0.route(routes.route(match), to: prefix, in: routes) }
            }
        }
    }

    private func neighbor(of request: RouteRequest) async throws -> Neighbor {
        let text: String = request.parameter("router")
        let set: DefinitionSet = definitions()
        let name: String = set.neighborName(text)
        guard set.neighbors[name] != nil else {
            throw HTTPProblem.notFound("unknown neighbor \(text); see /bgp/neighbor/json")
        }
        let status: NeighborStatus? = await speaker?.status(of: name)
        let routes: RouteView? = await speaker?.routes(of: name)
        request.warn(about: trafficService.reader(for: request).caveats(ofNeighbor: name, status))
        return Neighbor(name: name, status: status, routes: routes)
    }

    private func traffic(of neighbor: Neighbor, isIPv6: Bool, bySource: Bool, count: Int = 0, for request: RouteRequest)
        async throws
        -> PrefixTraffic
    {
        try await PrefixTraffic(
            of: neighbor.name, announced: { neighbor.routes?.announced(around: $0) }, isIPv6: isIPv6,
            bySource: bySource, count: count, trafficService.reader(for: request), flow)
    }

    /// The neighbor that a request names.
    struct Neighbor {
        let name: String
        let status: NeighborStatus?
        /// nil when none are kept.
        let routes: RouteView?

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
