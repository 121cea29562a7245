// Routes for hosts: the ports at which an address was seen, and the hosts seen at ports.

internal import ActiveDefinitions
internal import AgentRecords
internal import APISupport
internal import Bytes
internal import HTTPRouter
internal import JSON
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
internal import ShardEngine
internal import TrafficQueries
internal import Transport

extension TopologyRoutes {
    var locate: Route {
        Route(
            .get, "/topology/locate/json", needs: .read, group: Self.group, summary: "Locate a host",
            details: Self.own + hostDetails,
            queryParameters: [
                Route.Parameter("address", "A MAC, IPv4 or IPv6 address.", example: "0001E8D95A67", isRequired: true)
            ],
            answer: .json(schema: #"{"type":"array","items":\#(APISchemas.hostLocation)}"#),
            problems: [400: "the address is missing or invalid"]
        ) { request in
            guard let text = request.values("address").last else {
                throw HTTPProblem.missingParameter("address", "missing parameter address: add ?address=…")
            }
            let address = try understanding { try HostAddress(text) }
            return try await hosts(HostQuery(agents: .topology, address: address, hostsMax: HostQuery.hostsMaxMax), for: request)
        }
    }

    var located: Route {
        Route(
            .get, "/topology/hosts/{agents}/json", needs: .read, group: Self.group, summary: "List located hosts",
            details: Self.own + "Ordered by MAC address. " + hostDetails, pathParameters: [.agents],
            queryParameters: [
                Route.Parameter("ifindex", "Filter by ifIndex.", example: "3", allowsEmpty: false),
                Route.Parameter("maxHosts", "Maximum number of hosts (default 1000).", example: "100"),
                Route.Parameter("offset", "Number of hosts to skip.", example: "0"),
                Route.Parameter("minMac", "Start at this MAC address.", example: "000000000000"),
                Route.Parameter("search", "Words that must all occur in a host's addresses, node, port or agent.", example: "leaf"),
            ],
            answer: .json(schema: #"{"type":"array","items":\#(APISchemas.hostLocation)}"#),
            problems: [400: "invalid parameter"]
        ) { request in
            let ifIndex = try request.values("ifindex").last.map { text in
                guard let number = UInt32(text) else { throw HTTPProblem.invalidParameter("ifindex", "ifindex=\(text): expected a number") }
                return number
            }
            let offset = try request.count("offset", default: 0, max: HostQuery.hostsMaxMax)
            let count = min(Int(try request.number("maxHosts") ?? 1000), HostQuery.hostsMaxMax)
            // A shortened page would look like the last one to a client that pages only by offset.
            guard offset + count <= HostQuery.hostsMaxMax || request.text("minMac") != nil else {
                throw HTTPProblem.invalidParameter(
                    "offset", "offset + maxHosts exceeds \(HostQuery.hostsMaxMax); continue with minMac instead of offset")
            }
            var query = HostQuery(agents: try await resolver.agents(of: request), ifIndex: ifIndex, hostsMax: offset + count)
            query.lowestMAC = try lowestMAC(of: request)
            return try await hosts(query, from: offset, matching: request.page(size: 0).words, for: request)
        }
    }

    private func lowestMAC(of request: RouteRequest) throws -> MACAddress? {
        guard let text = request.text("minMac") else { return nil }
        guard case .mac(let mac)? = try? HostAddress(text) else {
            throw HTTPProblem.invalidParameter("minMac", "minMac=\(text): expected a MAC address")
        }
        return mac
    }

    private var hostDetails: String {
        "Hosts are learned from packets sampled on ingress at edge ports of the topology and expire five minutes after the last "
            + "packet. `ipaddress` and `ip6address` are the most recently seen; for a router they belong to hosts behind it."
    }

    private func hosts(_ query: HostQuery, from offset: Int = 0, matching words: SearchWords = SearchWords(""), for request: RouteRequest)
        async throws -> HTTPResponse
    {
        let instant = traffic.now
        let vendors = await definitions.vendorNames
        let matches = try await traffic.queries(for: request).gather(HostSearchQuery(query, matching: words), at: instant)
        let all: [HostLocation] = matches.first
        if all.count == query.hostsMax, all.count == HostQuery.hostsMaxMax || request.text("maxHosts") == nil {
            request.warnings.add(.listTruncated, "only the first \(all.count) hosts are listed; continue with minMac", ["limit": all.count])
        }
        let found = all.latestPerPort.dropFirst(offset)
        let response = HTTPResponse.json(indent: indent) { json in
            json.array { json in
                for location in found { json.element { write(location, vendors, instant, &$0) } }
            }
        }
        return response.counting(matches.count)
    }
}
