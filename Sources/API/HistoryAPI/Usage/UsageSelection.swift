// The ports of a usage query: those that its labels select, and their groups. Each group is a sum of its own, so its
// rates are added before the percentile is taken.

internal import APISupport
internal import Billing
internal import Bytes
internal import Facts
internal import History
internal import HTTPRouter
internal import Labels
internal import Monitors
internal import QueryScope
internal import TrafficQueries

struct UsageSelection {
    private(set) var query: UsageQuery
    /// The label of `groupBy`, and its value for each of the query's groups.
    let label: String?
    private(set) var values: [String] = []
    let past: LabelMonitor.Past

    static let groupBy = Route.Parameter(
        "groupBy", "A row for each value of this label, with the sum of its ports.", example: "label.tier")
    /// Enough for one for each switch.
    private static let groupsMax = 20_000

    /// - Parameter unlabeled: the query without its labels.
    init(_ unlabeled: UsageQuery, _ request: RouteRequest, _ resolver: AgentResolver, _ reader: TrafficReader)
        async throws
    {
        query = unlabeled
        label = try request.text(Self.groupBy.name).map { text in
            if let name = LabelSelector.labelName(in: text), LabelSyntax.isName(name) { return name }
            throw HTTPProblem.invalidParameter("groupBy", "groupBy=\(text): expected a label, such as label.provider")
        }
        past = try await resolver.labels.past(of: request, during: query.interval)
        let groups =
            if let network = past.network {
                try await select(in: network, request, resolver)
            } else {
                try await selectCurrent(request, resolver, reader)
            }
        guard let label else { return }
        guard groups.count <= Self.groupsMax else {
            throw HTTPProblem.invalidParameter(
                "groupBy",
                "groupBy: '\(label)' has \(groups.count) values, but the limit is \(Self.groupsMax); add a label selector"
            )
        }
        let table = try await resolver.labels.table(for: request)
        for warning in groups.isEmpty ? table.warnings(aboutLabels: [label]) : [] { request.warnings.add(warning) }
        values = groups.keys.ordered()
        query.groups = values.compactMap { groups[$0] }
        // That limit is for ports. The result has all groups, and is ranked afterwards.
        query.count = min(query.count, UsageQuery.countMax)
    }

    /// Whether each byte must count once.
    var addsPorts: Bool { query.isSum || query.listsPeriods || label != nil }

    private mutating func select(in network: PastNetwork, _ request: RouteRequest, _ resolver: AgentResolver)
        async throws
        -> [String: DatedSelection]
    {
        let hasSelector = !request.labelParameters.isEmpty
        guard hasSelector || addsPorts else { return [:] }
        let named = query.agents
        var selected =
            hasSelector
            ? try await resolver.labels.ports(of: request, in: network) : network.ports(matching: LabelSelector())
        selected = Self.limit(selected, to: named, moves: network.moves)
        let lags: DatedLAGs = addsPorts ? network.lags(of: selected.ports.keys) : DatedLAGs()
        let groups = label.map { network.groups(by: $0, among: selected) } ?? [:]
        selected = lags.removingSharedLAGs(from: selected)
        if hasSelector { query.agents = named.restricted(to: PortRestriction(selected, moves: network.moves)) }
        if addsPorts {
            query.facts = UsageQuery.Facts(
                selection: hasSelector ? selected : nil, selectsOnlyByLabels: named == .all, lags: lags,
                presence: network.presence)
        }
        return groups.mapValues(lags.removingSharedLAGs)
    }

    private static func limit(
        _ ports: DatedSelection, to agents: AgentSelector, moves: [(former: IPAddress, current: IPAddress)]
    ) -> DatedSelection {
        // Only the history knows which former agents had a name.
        if case .listed(_, let names) = agents.base, !names.isEmpty { return ports }
        let moved = Set(moves.filter { agents.mayInclude($0.current) }.map(\.former))
        return ports.ports.keys.filter { !agents.mayInclude($0) && !moved.contains($0) }.reduce(into: ports) {
            $0[$1] = .never
        }
    }

    private mutating func selectCurrent(_ request: RouteRequest, _ resolver: AgentResolver, _ reader: TrafficReader)
        async throws -> [String: DatedSelection]
    {
        query.agents = try await resolver.restrict(query.agents, toLabelsOf: request)
        // The current labels select the ports, but only the LAGs of each time show which counters repeat others.
        if query.isSum, label == nil, let network = await resolver.labels.monitor.past(during: query.interval).network {
            query.agents = reader.withoutSharedLAGs(query.agents, try request.labelSelector())
            query.facts = UsageQuery.Facts(
                selection: nil, selectsOnlyByLabels: false, lags: network.lags(at: query.agents),
                presence: network.presence)
            return [:]
        }
        guard let label else {
            let scope = try await resolver.labels.scope(of: request)
            let ports = scope.ports.map { summands(among: $0, in: scope.table) }
            if addsPorts { query.agents = query.agents.restricted(to: PortRestriction(ports: ports)) }
            return [:]
        }
        let table = try await resolver.labels.table(for: request)
        let groups = table.ports(by: label) { [agents = query.agents] in
            agents.mayInclude($0) ? agents.restriction.ports(of: $0) : nil
        }
        // With a filter, LAGs are not left out, and need the warning of a sum.
        query.isSum = query.filter != .none
        return groups.mapValues { DatedSelection(summands(among: $0, in: table)) }
    }

    /// Members inherit the labels of their LAG, so one of the two is left out, unless a filter decides between them.
    private func summands(among ports: [IPAddress: PortSet], in table: LabelTable) -> [IPAddress: PortSet] {
        var distinct = ports
        for (agent, selected) in ports where query.filter == .none {
            distinct[agent] = table.devices[agent]?.lags.preferringLAGs(among: selected)
        }
        return distinct
    }
}
