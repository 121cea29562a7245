// The usage of the ports that share a label's value, such as those of one provider. Each group is a sum of its own, so
// its rates are added before the percentile is taken.

internal import Bytes
internal import HTTPRouter
internal import History
internal import Labels
internal import Queries
internal import QueryDistribution

struct UsageGroups {
    let label: String
    private(set) var usage: PortUsage
    /// Indexed like the rows.
    let values: [String]

    static let parameter = Route.Parameter(
        "groupBy", "A row for each value of this label, with the sum of its ports.", example: "label.tier")
    /// Enough for one for each switch.
    private static let countMax = 20_000

    /// nil if the request is not grouped.
    init?(_ query: UsageQuery, _ request: RouteRequest, _ context: APIContext) async throws {
        guard let text = request.text(Self.parameter.name) else { return nil }
        guard let name = LabelSelector.labelName(in: text), LabelSyntax.isName(name) else {
            throw HTTPProblem.badRequest("groupBy=\(text): expected a label, such as label.provider")
        }
        label = name
        let table = try await context.labelTable(for: request)
        for warning in table.warnings(aboutLabels: [name]) { request.warnings.add(warning) }
        let groups = try Self.groups(by: name, of: query, in: table)
        var grouped = query
        // That limit is for ports. The result has all groups, and is ranked here.
        grouped.count = min(query.count, UsageQuery.countMax)
        grouped.groups = groups.map { query.summands(among: $0.value, in: table) }
        usage = try await context.queries.history.usage(grouped)
        func rank(_ row: UsageRow) -> Double {
            max(row.total.input[query.ranking] ?? -.infinity, row.total.output[query.ranking] ?? -.infinity)
        }
        let rows = zip(groups, usage.rows).map { (value: $0.key, row: $1) }
        let top = rows.ordered { (rank($1.row), $0.value) < (rank($0.row), $1.value) }.prefix(query.count)
        usage.rows = top.map(\.row)
        values = top.map(\.value)
    }

    private static func groups(
        by label: String, of query: UsageQuery, in table: LabelTable
    ) throws -> [(key: String, value: UsageQuery.Group)] {
        let ports = table.ports(by: label) { agent in
            query.agents.mayInclude(agent) ? query.agents.restriction.ports(of: agent) : nil
        }
        guard ports.count <= countMax else {
            throw HTTPProblem.badRequest(
                "groupBy: '\(label)' has \(ports.count) values, but the limit is \(countMax); add a label selector")
        }
        return ports.ordered { $0.key < $1.key }
    }
}

extension UsageQuery {
    /// Members inherit the labels of their LAG, so one of the two is left out, unless a filter decides between them.
    func summands(among ports: Group, in table: LabelTable) -> Group {
        var distinct = ports
        for (agent, selected) in ports where filter == .none {
            distinct[agent] = table.devices[agent]?.withoutRepeatedLAGs(selected)
        }
        return distinct
    }
}
