// Routes and rules of a set: what neighbours are to be told, and what has had its time.

package import BGP
package import Bytes
package import FlowLanguage
internal import NetworkTopology

extension DefinitionSet {
    package var routingPlan: RoutingPlan { routingPlan(updating: RoutingPlan(), of: .empty) }

    /// - Parameter plan: that of an earlier set, whose unchanged offers are reused.
    package func routingPlan(updating plan: RoutingPlan, of old: DefinitionSet) -> RoutingPlan {
        // Offers may name neighbors by address.
        let isReusable = neighbors == old.neighbors
        let old = isReusable ? old : .empty
        var plan = isReusable ? plan : RoutingPlan()
        if !isReusable { plan.neighbors = neighbors.dictionary }
        for kind in [DefinitionKind.route, .rule] {
            for name in changedNames(of: kind, since: old) {
                plan.offers["\(kind.name) \(name)"] = offer(of: kind, name: name)
            }
        }
        plan.sources = names(of: .source).compactMap { sources[$0].map(source) }
        plan.nextHops = nextHops.macAddresses
        return plan
    }

    /// The name of a neighbour that is given by name or by address; the text itself where there is none.
    package func neighborName(_ text: String) -> String {
        guard neighbors[text] == nil, let address = IPAddress(text)?.unmapped else { return text }
        return neighbors.first { $0.value.address == address }?.key ?? text
    }

    /// With the names of its neighbours.
    package func source(_ definition: SourceDefinition) -> RoutingPlan.Source {
        .init(
            agents: definition.agents, neighbor: neighborName(definition.neighbor),
            neighbor6: neighborName(definition.neighbor6))
    }

    /// Traffic that belongs to a neighbour's routes.
    package struct Traffic: Hashable, Sendable {
        /// Counts it by prefix.
        package let flow: FlowDefinition
        /// Counts all of it by IP version, including prefixes that are too small for the table of `flow`.
        package let total: FlowDefinition
        /// Empty for all but `others`.
        package var agents: Set<IPAddress>
        package var others: Set<IPAddress> = []
        /// Whether only edge ports of the topology count.
        package let isEdge: Bool
    }

    /// The agents whose samples a neighbour's routes are looked up for. If several sources name an agent, the first
    /// counts.
    package func traffic(of neighbor: String, isIPv6: Bool, bySource: Bool) -> [Traffic] {
        var named: Set<IPAddress> = []
        var hasAll = false
        var found: [Traffic] = []
        for definition in names(of: .source).compactMap({ sources[$0] }) {
            let source = source(definition)
            let isAll = source.agents.isEmpty
            let agents = source.agents.subtracting(named)
            defer {
                named.formUnion(agents)
                hasAll = hasAll || isAll
            }
            guard (isIPv6 ? source.neighbor6 : source.neighbor) == neighbor, isAll ? !hasAll : !agents.isEmpty else {
                continue
            }
            found.append(
                Traffic(
                    flow: definition.traffic(bySource: bySource), total: definition.totalTraffic(bySource: bySource),
                    agents: agents,
                    isEdge: definition.isEdge && !topology.isEmpty))
        }
        for place in found.indices where found[place].agents.isEmpty { found[place].others = named }
        return found
    }

    /// What is to be announced under a name; nil for what is never announced.
    package func offer(of kind: DefinitionKind, name: String) -> RoutingPlan.Offer? {
        if kind == .rule, rules[name]?.isWithheld == true { return nil }
        var offer = definition(of: kind, name: name)?.offer
        if let names = offer?.neighbors, !names.isEmpty { offer?.neighbors = names.map(neighborName) }
        return offer
    }

    /// The rules that may apply to more addresses than was meant, the withheld ones first. Those of scripts are left
    /// out, because they end with their session.
    package var rulesWithoutAddress: [(name: String, warning: DefinitionError)] {
        let found = rules.filter { $0.value.terms.onlySession == nil && $0.value.missingAddress != nil }
        return found.ordered { ($0.value.isWithheld ? 0 : 1, $0.key) < ($1.value.isWithheld ? 0 : 1, $1.key) }
            .compactMap { rule in rule.value.missingAddress.map { (rule.key, $0) } }
    }

    /// The number of routes or rules that are only for this neighbor and end with its session.
    package func sessionBoundCount(of kind: DefinitionKind, neighbor: String) -> Int {
        totals.sessionBound[DefinitionID(kind, name: neighbor)] ?? 0
    }

    /// The prefixes of the routes for a neighbor, except those that end with its session.
    package func prefixes(advertisedTo neighbor: String) -> [AddressPrefix] {
        guard routes.count > sessionBoundCount(of: .route, neighbor: neighbor) else { return [] }
        return routes.values.compactMap { route in
            let names = route.terms.neighbors
            if route.terms.onlySession == neighbor { return nil }
            return names.isEmpty || names.contains { neighborName($0) == neighbor } ? route.prefix : nil
        }
    }

    /// Removals of what has had its time.
    /// - Parameters:
    ///   - now: in seconds since the Unix epoch.
    ///   - connected: names of the neighbours with a session.
    package func removals(at now: Double, connected: Set<String>) -> [DefinitionChange] {
        let isOver = { (terms: OfferTerms) in
            if let expires = terms.expires, expires <= now { return true }
            guard terms.isWhileUp else { return false }
            return terms.neighbors.isEmpty
                ? connected.isEmpty : !terms.neighbors.contains { connected.contains(neighborName($0)) }
        }
        return routes.filter { isOver($0.value.terms) }.map { .delete(.route, name: $0.key) }
            + rules.filter { isOver($0.value.terms) }.map { .delete(.rule, name: $0.key) }
    }
}

extension Definition {
    /// nil unless it is a route or a rule.
    package var terms: OfferTerms? { (value as? RouteDefinition)?.terms ?? (value as? RuleDefinition)?.terms }
    package var offer: RoutingPlan.Offer? { (value as? RouteDefinition)?.offer ?? (value as? RuleDefinition)?.offer }
}
