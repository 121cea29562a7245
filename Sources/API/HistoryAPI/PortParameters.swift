// The query parameters that select ports in the history.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import History
internal import HTTPRouter
internal import Labels
internal import MetricCatalogue
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
internal import SFlow
internal import TrafficQueries

struct PortParameters {
    let request: RouteRequest
    let traffic: TrafficService
    let resolver: AgentResolver
    /// Those of the route. Others are filters if they name a metric.
    let known: [Route.Parameter]

    static let all = [
        Route.Parameter(
            "iftype", "Only ports of this type; may be repeated.",
            example: "ethernetCsmacd", isRepeatable: true, allowsEmpty: false),
        Route.Parameter(
            "ifname", "Only ports with this name; `*` matches any text.", example: "swp*", isRepeatable: true,
            allowsEmpty: false),
        Route.Parameter(
            "ports", "Only these ports: `agent/ifIndex`, separated by `,`.", example: "10.0.1.1/49,10.0.1.2/49",
            isRepeatable: true, allowsEmpty: false),
        .labelTime,
    ]

    /// The list of ports is sent to each worker, at a byte or two per port.
    private static let livePortsMax = 2_000_000
    /// Each name takes a query.
    private static let listedAgentsMax = 256

    func filter(of agents: AgentSelector) async throws -> PortFilter {
        var recorded: [(name: String, pattern: String)] = []
        var live = recorded
        let names = known.map(\.name)
        for (name, value) in request.query {
            let isRecorded: Bool = PortFilter.Attribute(rawValue: MetricName(name, in: traffic.catalogue).name) != nil
            guard isRecorded || !names.contains(name) else { continue }
            guard isRecorded || !traffic.catalogue.columns(named: name).isEmpty else {
                let filters: [String] = PortFilter.Attribute.allCases.map(\.rawValue) + traffic.catalogue.names
                throw HTTPProblem.unknownParameter(name, among: known + [.label], filters: filters)
            }
            guard !value.isEmpty else { throw HTTPProblem.emptyParameter(name) }
            if isRecorded { recorded.append((name, value)) } else { live.append((name, value)) }
        }
        var filter = PortFilter.none
        filter.attributes = try RowFilter(recorded, in: traffic.catalogue)
        filter.list = try await listedPorts()
        if let name = live.first?.name {
            filter.list = try await livePorts(
                of: agents, matching: RowFilter(live, in: traffic.catalogue), among: filter.list)
            request.warnings.add(
                .filterOnCurrentValue,
                "'\(name)' selects ports by its current value, so ports that no longer report are left out",
                ["name": name])
        }
        return filter
    }

    /// The agents of a flow query, limited to the data sources that the parameters select.
    func agents(during interval: Range<Int64>, selectsByLabels: Bool) async throws -> AgentSelector {
        let named = try await resolver.namedAgents(of: request)
        let agents = selectsByLabels ? try await resolver.restrict(named, toLabelsOf: request, during: interval) : named
        let filter = try await readingHistory { try await self.filter(of: agents) }
        let ports = filter.list?.mapValues { PortSet(Array($0)) }
        return agents.restricted(to: PortRestriction(ports: ports, attributes: filter.attributes))
    }

    private func listedPorts() async throws -> PortFilter.List? {
        var byName: [String: Set<UInt32>] = [:]
        for item in request.values("ports").flatMap({ $0.split(separator: ",", omittingEmptySubsequences: false) }) {
            let parts = item.split(separator: "/")
            guard parts.count == 2, let ifIndex = UInt32(parts[1]) else {
                throw HTTPProblem.invalidParameter(
                    "ports", "ports=\(item): expected agent/ifIndex, such as 10.0.0.1/49")
            }
            byName[String(parts[0]), default: []].insert(ifIndex)
        }
        guard byName.count <= PortParameters.listedAgentsMax else {
            throw HTTPProblem.invalidParameter(
                "ports", "ports: too many agents; the limit is \(PortParameters.listedAgentsMax)")
        }
        var list = PortFilter.List()
        for (name, ifIndexes) in byName {
            guard
                case .listed(let addresses, _) = try await resolver.resolve(
                    AgentSelector(listing: [name]), for: request),
                !addresses.isEmpty
            else {
                throw HTTPProblem.invalidParameter(
                    "ports",
                    "ports: unknown agent '\(name)'; use the address of one that no longer reports")
            }
            for address in addresses { list[address, default: []].formUnion(ifIndexes) }
        }
        return list.isEmpty ? nil : list
    }

    private func livePorts(of agents: AgentSelector, matching filter: RowFilter, among listed: PortFilter.List?)
        async throws -> PortFilter.List
    {
        let query = try RowQuery.table(
            agents: try await resolver.resolve(agents, for: request), columns: "ifindex", filter: filter)
        var rows = try await traffic.queries(for: request).rows(query, at: traffic.now)
        var list = PortFilter.List()
        var count = 0
        while let place = try await rows.next()?.place {
            guard case .numbered(let source) = place.source, source.isInterface else { continue }
            if let listed, listed[place.agent]?.contains(source.index) != true { continue }
            list[place.agent, default: []].insert(source.index)
            count += 1
            guard count <= PortParameters.livePortsMax else {
                throw HTTPProblem.badRequest(
                    "the filter matches more than \(PortParameters.livePortsMax) ports; select fewer agents")
            }
        }
        return list
    }
}
