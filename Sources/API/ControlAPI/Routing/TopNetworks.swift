// Where the traffic of a neighbour's agents goes or comes from: the autonomous systems with the most of it, and the
// paths to them (`/bgp/topnetworks`).

internal import BGP
internal import HTTPRouter
internal import JSON
internal import RestAPI
internal import TrafficQueries
internal import Transport

struct TopNetworks {
    private let countMax: Int

    init(_ request: RouteRequest) throws { countMax = max(0, Int(try request.number("maxNetworks") ?? 10)) }

    /// - Parameter traffic: of both versions of IP.
    func answer(_ neighbor: PrefixRoutes.Neighbor, _ traffic: [PrefixTraffic], indent: Int) -> HTTPResponse {
        var networks: [String: Double] = [:]
        var paths: [String: Double] = [:]
        // Without a path it is the router's own.
        let own = neighbor.status?.system.map { [$0] } ?? []
        for (prefix, value) in traffic.flatMap(\.values) {
            guard let routes = neighbor.routes, let match = routes.match(prefix) else { continue }
            let route = routes.route(match)
            let path = route.path.isEmpty ? own : route.asNumbers
            if let last = route.path.isEmpty ? own.last : route.originAS { networks["\(last)", default: 0] += value }
            paths[path.map(String.init).joined(separator: "-"), default: 0] += value
        }
        return .json(indent: indent) { json in
            json.object { json in
                json.member("valueTotal", traffic.reduce(0) { $0 + $1.total })
                json.member("networks") { write(networks, "as", &$0) }
                json.member("paths") { write(paths, "aspath", &$0) }
            }
        }
    }

    private func write(_ values: [String: Double], _ name: String, _ json: inout JSONWriter) {
        let largest = values.sorted { $0.value == $1.value ? $0.key < $1.key : $0.value > $1.value }.prefix(countMax)
        json.array { json in
            for (text, value) in largest {
                json.element { json in
                    json.object { json in
                        json.member(name, text)
                        json.member("value", value)
                    }
                }
            }
        }
    }
}
