// The prefixes of a neighbour with the most traffic (`/bgp/topprefixes`), such as a router with little room for routes
// should have.

internal import BGP
internal import Bytes
internal import HTTPRouter
internal import JSON
internal import RestAPI
internal import TrafficQueries
internal import Transport

struct TopPrefixes {
    let isIPv6: Bool
    let isBySource: Bool
    let countMax: Int
    private let valueMin: Double
    private let lengthMin: Int
    private let includesCovered: Bool
    private let prunesCovered: Bool

    init(_ request: RouteRequest, isIPv6: Bool) throws {
        self.isIPv6 = isIPv6
        countMax = max(0, Int(try request.number("maxPrefixes") ?? 100))
        valueMin = try request.number("minValue") ?? 0
        lengthMin = Int(try request.number("minPrefix") ?? 0)
        isBySource = TopPrefixes.isBySource(request)
        includesCovered = request.text("includeCovered")?.lowercased() == "true"
        prunesCovered = request.text("pruneCovered")?.lowercased() == "true"
    }

    static func isBySource(_ request: RouteRequest) -> Bool {
        ["source", "ingress"].contains(request.text("direction")?.lowercased())
    }

    private struct Row {
        let prefix: AddressPrefix
        let value: Double
        let route: LearnedRoute
    }

    func answer(_ neighbor: PrefixRoutes.Neighbor, _ traffic: PrefixTraffic, indent: Int) -> HTTPResponse {
        let rows = neighbor.routes.map { selected(traffic, $0) } ?? []
        let covered = rows.reduce(0) { $0 + $1.value }
        return .json(indent: indent) { json in
            json.object { json in
                writeState(neighbor.status, &json)
                json.member("valueTotal", traffic.total)
                json.member("valuePercentCoverage", traffic.total > 0 ? 100 * covered / traffic.total : 0)
                json.member("topPrefixes") { json in
                    json.array { json in
                        for row in rows {
                            json.element { json in
                                json.object { json in
                                    if let routes = neighbor.routes {
                                        json.route(row.route, to: row.prefix, in: routes)
                                    }
                                    json.member("value", row.value)
                                }
                            }
                        }
                    }
                }
            }
        }
    }

    private func selected(_ traffic: PrefixTraffic, _ routes: RouteView) -> [Row] {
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

    /// Without prefixes that make no difference: the next larger one of the answer has the same next hop.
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

    private func writeState(_ status: NeighborStatus?, _ json: inout JSONWriter) {
        json.member("state", status?.state ?? "off")
        let table = status?.table
        json.member("nPrefixes", (isIPv6 ? table?.ipv6Count : table?.ipv4Count) ?? 0)
        json.member("learnedPrefixesAdded", status?.announcedCount ?? 0)
        json.member("learnedPrefixesRemoved", status?.withdrawnCount ?? 0)
        json.member("pushedPrefixesAdded", status?.routesAdvertisedTotal ?? 0)
        json.member("pushedPrefixesRemoved", status?.routesWithdrawnTotal ?? 0)
    }
}
