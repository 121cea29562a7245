// Which tables the samples of which agents belong to. Replaced as a whole when a table or a definition changes.

package import Bytes

package final class AgentRoutes: Sendable {
    /// All but the tables.
    package struct Outline: Equatable, Sendable {
        package var sources: [RoutingPlan.Source] = []
        /// The neighbours' AS numbers, by name.
        package var systems: [String: UInt32] = [:]
        package var nextHops: [IPAddress: MACAddress] = [:]

        package init() {}
    }

    /// What the routers of an agent know.
    package final class Source: Sendable {
        /// The AS in which the router is.
        package let system: UInt32?
        /// For IPv4 and for IPv6 packets, which may come from different neighbours.
        private let ipv4: RouteView?
        private let ipv6: RouteView?
        private let nextHops: [IPAddress: MACAddress]

        package init(system: UInt32?, ipv4: RouteView?, ipv6: RouteView?, nextHops: [IPAddress: MACAddress] = [:]) {
            self.system = system
            self.ipv4 = ipv4
            self.ipv6 = ipv6
            self.nextHops = nextHops
        }

        package func view(for address: IPAddress) -> RouteView? { address.isIPv6 ? ipv6 : ipv4 }

        /// The route to an address.
        /// - Parameter mac: of the router that a packet goes to, or comes from: of several routes it has the one over
        ///   that router.
        package func match(_ address: IPAddress, in view: RouteView, over mac: @autoclosure () -> MACAddress?)
            -> RouteView.Match?
        {
            guard view.hasAlternatives, !nextHops.isEmpty, let mac = mac() else { return view.match(address) }
            return view.match(address) { nextHops[$0] == mac }
        }
    }

    private let byAgent: [IPAddress: Source]
    /// For agents that are not named.
    private let others: Source?

    package init(_ byAgent: [IPAddress: Source], others: Source?) {
        self.byAgent = byAgent
        self.others = others
    }

    /// - Parameter views: the neighbours' tables, by name.
    package convenience init(_ outline: Outline, views: [String: RouteView]) {
        var byAgent: [IPAddress: Source] = [:]
        var others: Source?
        for source in outline.sources {
            let routes = Source(
                system: outline.systems[source.neighbor], ipv4: views[source.neighbor], ipv6: views[source.neighbor6],
                nextHops: outline.nextHops)
            for agent in source.agents where byAgent[agent] == nil { byAgent[agent] = routes }
            if source.agents.isEmpty, others == nil { others = routes }
        }
        self.init(byAgent, others: others)
    }

    package func source(of agent: IPAddress) -> Source? { byAgent[agent] ?? others }
}
