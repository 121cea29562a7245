// Ranks a neighbor's prefixes and autonomous systems by their traffic.

package import BGP
package import Bytes

/// Selects the prefixes that a router with a small forwarding table should have.
package struct PrefixRanking {
    package struct Row {
        package let prefix: AddressPrefix
        package let value: Double
        package let route: LearnedRoute
    }

    package let countMax: Int
    package var valueMin = 0.0
    package var lengthMin = 0
    package var includesCovered = false
    package var prunesCovered = false

    package init(countMax: Int) { self.countMax = countMax }

    package func rows(of traffic: PrefixTraffic, _ routes: RouteView) -> [Row] {
        let largest = traffic.values.filter { $0.value >= valueMin && $0.key.length >= lengthMin }
            .sorted { $0.value == $1.value ? "\($0.key)" < "\($1.key)" : $0.value > $1.value }.map(\.key)
        let chosen = includesCovered ? withCovered(largest, routes) : Array(largest.prefix(countMax))
        let rows = chosen.compactMap { prefix in
            routes.match(prefix).map {
                Row(prefix: prefix, value: traffic.values[prefix] ?? 0, route: routes.route($0))
            }
        }
        return prunesCovered ? pruned(rows) : rows
    }

    /// A router that knows a prefix, and not a longer one inside of it, sends packets for that one astray. So each
    /// comes with all that it covers, or not at all.
    private func withCovered(_ largest: [AddressPrefix], _ routes: RouteView) -> [AddressPrefix] {
        var chosen: [AddressPrefix] = []
        var isChosen: Set<AddressPrefix> = []
        for prefix in largest where chosen.count < countMax && !isChosen.contains(prefix) {
            let new = [prefix] + routes.prefixes(inside: prefix).filter { !isChosen.contains($0) }
            guard chosen.count + new.count <= countMax else { continue }
            chosen += new
            isChosen.formUnion(new)
        }
        return chosen
    }

    /// Without prefixes that make no difference: the next larger one of the result has the same next hop.
    private func pruned(_ rows: [Row]) -> [Row] {
        let hops = Dictionary(rows.map { ($0.prefix, $0.route.nextHop) }, uniquingKeysWith: { first, _ in first })
        return rows.filter { row in
            let around = (0..<row.prefix.length).reversed().lazy.compactMap {
                AddressPrefix(row.prefix.address, length: $0)
            }
            .first { hops[$0] != nil }
            return around.map { hops[$0] != row.route.nextHop } ?? true
        }
    }
}

package struct ASTraffic {
    package private(set) var byOrigin: [String: Double] = [:]
    package private(set) var byPath: [String: Double] = [:]

    package init(_ traffic: [PrefixTraffic], _ routes: RouteView?, _ neighbor: NeighborStatus?) {
        guard let routes else { return }
        // A route with an empty AS path originates in the neighbor's own AS.
        let own = neighbor?.system.map { [$0] } ?? []
        for (prefix, value) in traffic.flatMap(\.values) {
            guard let match = routes.match(prefix) else { continue }
            let route = routes.route(match)
            let path = route.path.isEmpty ? own : route.asNumbers
            if let last = route.path.isEmpty ? own.last : route.originAS { byOrigin["\(last)", default: 0] += value }
            byPath[path.map(String.init).joined(separator: "-"), default: 0] += value
        }
    }
}
