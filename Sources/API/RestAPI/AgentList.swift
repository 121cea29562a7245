// Searches, sorts and pages the list of agents, and adds up their statistics.

internal import APISupport
internal import Bytes
internal import HTTPRouter
internal import JSON
internal import NetworkModel
internal import Queries
internal import QueryDistribution
internal import ShardEngine
internal import TrafficQueries

enum AgentList {
    private enum Order: String, CaseIterable {
        case address, name, relevance, dataSources, datagrams, flowSamples, counterSamples, lost, drops, lastSeen,
            uptime, faults
    }

    private static let orders = Order.allCases.map(\.rawValue).joined(separator: ", ")

    static let parameters =
        Route.Parameter.paging(searching: "the name or address") + [
            Route.Parameter("sort", "One of \(orders); a leading `-` reverses it.", example: "-lost")
        ]

    /// - Returns: also the number on all pages.
    static func select(_ all: [AgentSummary], _ request: RouteRequest) throws -> (ArraySlice<AgentSummary>, Int) {
        let page = try request.page()
        var agents = all.filter { page.matches([$0.configuredName, $0.hostName, $0.address.description]) }
        if let sort = request.text("sort") {
            let isReversed = sort.hasPrefix("-")
            guard let order = Order(rawValue: String(sort.dropFirst(isReversed ? 1 : 0))) else {
                throw HTTPProblem.invalidParameter("sort", "sort=\(sort): expected one of \(orders)")
            }
            let search = (request.text("search") ?? "").lowercased()
            let keys = agents.map {
                (rank(of: $0, by: order, search), order == .name ? sortableName(of: $0) : "", $0.address)
            }
            agents = keys.indices.ordered { isReversed ? keys[$1] < keys[$0] : keys[$0] < keys[$1] }.map { agents[$0] }
        }
        return (page.part(of: agents), agents.count)
    }

    private static func rank(of agent: AgentSummary, by order: Order, _ search: String) -> Double {
        let statistics = agent.statistics
        switch order {
        case .address, .name: return 0
        case .relevance:
            let name = agent.displayName?.lowercased() ?? ""
            let isExact = [name, String(name.prefix { $0 != "." }), agent.address.description.lowercased()].contains(
                search)
            return isExact ? -1 : Double(name.utf8.count)
        case .dataSources: return Double(max(agent.flow.dataSources, agent.counter.dataSources))
        case .datagrams: return Double(statistics.datagrams) / max(1, Double(agent.lastArrival - agent.firstArrival))
        case .flowSamples: return Double(agent.flow.samples)
        case .counterSamples: return Double(agent.counter.samples)
        case .lost: return Double(statistics.lost) / max(1, Double(statistics.datagrams))
        case .drops: return Double(agent.flow.drops)
        case .lastSeen: return -Double(agent.lastArrival)
        case .uptime: return Double(agent.uptimeMilliseconds)
        case .faults: return statistics.faults.reduce(0) { $0 + Double($1.value) }
        }
    }

    /// Each number is preceded by its length, so that leaf9 comes before leaf10.
    private static func sortableName(of agent: AgentSummary) -> String {
        let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        var bytes: [UInt8] = []
        var lengthIndex: Int?
        for byte in (agent.displayName ?? agent.address.description).lowercased().utf8 {
            if !digits.contains(byte) {
                lengthIndex = nil
            } else if let lengthIndex {
                bytes[lengthIndex] = min(bytes[lengthIndex] + 1, digits.upperBound)
            } else {
                lengthIndex = bytes.count
                bytes.append(digits.lowerBound)
            }
            bytes.append(byte)
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    static func totals(_ traffic: TrafficService, indent: Int) -> Route {
        Route(
            .get, "/agents/totals/json", needs: .read, group: "Agents", summary: "Get the totals of all agents",
            details: "Weir extension. The numbers of `agents` and `dataSources`, and of received and lost datagrams.",
            answer: .object
        ) { request in
            let totals = try await traffic.queries(for: request).gather(AgentCensusQuery(listing: nil), at: traffic.now)
                .totals
            let body = JSONValue.members([
                "agents": .number(Double(totals.agents)), "dataSources": .number(Double(totals.dataSources)),
                "sFlowDatagramsReceived": .number(Double(totals.received)),
                "sFlowDatagramsLost": .number(Double(totals.lost)),
            ])
            return .json(indent: indent) { $0.value(body) }
        }
    }
}
