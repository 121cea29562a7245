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
    private(set) var groups: [(value: String, portCount: Int)] = []

    static let parameter = Route.Parameter(
        "groupBy", "A row for each value of this label, with the sum of its ports.", example: "label.tier")
    /// Each takes a scan of its switches.
    private static let countMax = 1_000

    /// nil if the request is not grouped.
    init?(_ query: UsageQuery, _ request: RouteRequest, _ context: APIContext) async throws {
        guard let text = request.text(Self.parameter.name) else { return nil }
        guard let name = LabelSelector.labelName(in: text), LabelSyntax.isName(name) else {
            throw HTTPProblem.badRequest("groupBy=\(text): expected a label, such as label.provider")
        }
        guard query.ranking != .utilization else {
            throw HTTPProblem.badRequest("sort=utilization: the sums of groupBy have no utilization")
        }
        label = name
        let table = try await context.labelTable(for: request)
        // The empty sum validates the query, and has the gaps of all shards.
        usage = try await context.queries.history.usage(query.sum(of: [:], in: table))
        for warning in table.warnings(aboutLabels: [name]) { request.warnings.add(warning) }
        var rows: [(value: String, portCount: Int, row: UsageRow)] = []
        for (value, part) in try parts(of: query, in: table) {
            let sum = try await context.queries.history.usage(part)
            usage.isTruncated = usage.isTruncated || sum.isTruncated
            if let row = sum.rows.first { rows.append((value, sum.portCount ?? 0, row)) }
        }
        func rank(_ row: UsageRow) -> Double {
            max(row.total.input[query.ranking] ?? -.infinity, row.total.output[query.ranking] ?? -.infinity)
        }
        let top = rows.ordered { (rank($1.row), $0.value) < (rank($0.row), $1.value) }.prefix(query.count)
        usage.portCount = nil
        usage.rows = top.map(\.row)
        groups = top.map { ($0.value, $0.portCount) }
    }

    private func parts(of query: UsageQuery, in table: LabelTable) throws -> [(value: String, query: UsageQuery)] {
        let ports = table.ports(by: label) { agent in
            query.agents.mayInclude(agent) ? query.agents.restriction.ports(of: agent) : nil
        }
        guard ports.count <= Self.countMax else {
            throw HTTPProblem.badRequest(
                "groupBy: '\(label)' has \(ports.count) values, but the limit is \(Self.countMax); add a label selector"
            )
        }
        let stepCount = query.step.map { query.interval.count / Int($0) } ?? 1
        guard stepCount * ports.count <= UsageQuery.pointsMax else {
            throw HTTPProblem.badRequest("too many points; use a longer step, or add a label selector")
        }
        return ports.ordered { $0.key < $1.key }.map { ($0.key, query.sum(of: $0.value, in: table)) }
    }
}

extension UsageQuery {
    /// Members inherit the labels of their LAG, so one of the two is left out, unless a filter decides between them.
    func sum(of ports: [IPAddress: PortSet], in table: LabelTable) -> UsageQuery {
        var distinct = ports
        for (agent, selected) in ports where filter == .none {
            distinct[agent] = table.devices[agent]?.withoutRepeatedLAGs(selected)
        }
        var query = self
        query.isSum = true
        query.agents = agents.restricted(to: PortRestriction(ports: table.addingFormerAddresses(to: distinct)))
        return query
    }
}
