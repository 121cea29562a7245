// Queries that return rows instead of summaries, such as tables. Rows come in sorted pages, so that
// nobody ever holds all of them: shards store their position, and merging takes the next row from whichever shard is first.

package import AgentRecords
internal import Bytes
package import MetricCatalogue
package import QueryScope
package import ShardEngine

package struct RowQuery: Hashable, Sendable {
    package enum Columns: Hashable, Sendable {
        /// All metrics of a row.
        case all
        /// Those of the given metrics that a row has.
        case anyOf([MetricReference])
        /// The row must have all columns that are not optional; its cells have the order of the columns.
        case table([TableColumn])
    }

    package let agents: AgentSelector
    package let columns: Columns
    package let filter: RowFilter
    package let order: RowOrder?
    /// Whether rows include labels.
    package let wantsLabels: Bool

    package init(
        agents: AgentSelector, columns: Columns, filter: RowFilter, order: RowOrder? = nil, wantsLabels: Bool = false
    ) {
        self.agents = agents
        self.columns = columns
        self.filter = filter
        self.order = order
        self.wantsLabels = wantsLabels
    }
}

package struct TableColumn: Hashable, Sendable {
    package let reference: MetricReference
    /// The column's title: the reference as in the query, without `null:` or `sort:`.
    package let name: String
    package let isOptional: Bool

    package init(reference: MetricReference, name: String, isOptional: Bool) {
        self.reference = reference
        self.name = name
        self.isOptional = isOptional
    }
}

/// Sorts by the value of one column.
package struct RowOrder: Hashable, Sendable {
    package let column: Int
    package let isDescending: Bool
    /// Number of rows; nil for all.
    package let limit: Int?

    package init(column: Int, isDescending: Bool, limit: Int?) {
        self.column = column
        self.isDescending = isDescending
        self.limit = limit
    }
}

/// The requested values of one data source.
package struct Row: Hashable, Sendable {
    package struct Cell: Hashable, Sendable {
        package let name: String
        /// The value's data source: the row's, or another one of the same agent that the column specifies.
        package let source: SourceName
        package let reading: Reading
        /// For flow metrics, the largest flows of the data source.
        package var topKeys: [TopKey]?
    }

    package let place: Place
    /// nil where an optional column has no value.
    package let cells: [Cell?]
    /// The value by which the row is sorted.
    package let key: MetricValue?
    /// nil unless asked for.
    package let labels: RowLabels?
}

/// Names for a row, as users know them.
package struct RowLabels: Hashable, Sendable {
    package var hostName: String?
    package var interfaceName: String?
}

extension RowQuery.Columns {
    /// Parses the metrics of `/dump`: `ALL`, or metrics separated by `,` or `;`.
    package init(_ text: String, in catalogue: Catalogue = .standard) throws(QueryError) {
        guard text != "ALL" else {
            self = .all
            return
        }
        var metrics: [MetricReference] = []
        for item in try QueryText.list(text) {
            guard !item.contains(":") else { throw QueryError("invalid metric '\(item)': statistics are only available from /metric") }
            metrics.append(try MetricReference(item, in: catalogue))
        }
        self = .anyOf(metrics)
    }
}

extension RowQuery {
    /// Parses the columns of `/table`: `metric`, `null:metric`, `sort:metric`, `sort:metric:-`, `sort:metric:10`,
    /// `sort:metric:-10`.
    package static func table(
        agents: AgentSelector, columns text: String, filter: RowFilter, in catalogue: Catalogue = .standard
    ) throws(QueryError) -> RowQuery {
        var columns: [TableColumn] = []
        var order: RowOrder?
        for item in try QueryText.list(text) {
            var name = item
            var isOptional = false
            if item.hasPrefix("null:") {
                name = String(item.dropFirst("null:".count))
                isOptional = true
            } else if item.hasPrefix("sort:") {
                guard order == nil else { throw QueryError("more than one sort: column in '\(text)'") }
                (name, order) = try sort(item, column: columns.count)
            }
            guard !name.contains(":") else {
                throw QueryError("invalid column '\(item)': expected metric, null:metric, sort:metric or sort:metric:-10")
            }
            columns.append(
                TableColumn(reference: try MetricReference(name, in: catalogue), name: name, isOptional: isOptional))
        }
        return RowQuery(agents: agents, columns: .table(columns), filter: filter, order: order)
    }

    private static func sort(_ item: String, column: Int) throws(QueryError) -> (String, RowOrder) {
        let parts = item.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2 || parts.count == 3 else {
            throw QueryError("invalid sort column '\(item)': expected sort:metric, sort:metric:10 or sort:metric:-10")
        }
        guard parts.count == 3 else { return (String(parts[1]), RowOrder(column: column, isDescending: false, limit: nil)) }
        if parts[2] == "-" { return (String(parts[1]), RowOrder(column: column, isDescending: true, limit: nil)) }
        guard let count = Int32(parts[2]), count != 0 else {
            throw QueryError(
                """
                invalid row count '\(parts[2])' in '\(item)': use 10 for the lowest ten, -10 for the highest ten, or - for all in \
                descending order
                """)
        }
        return (String(parts[1]), RowOrder(column: column, isDescending: count < 0, limit: Int(count.magnitude)))
    }

    /// Whether `a` precedes `b`: by the sort column, then by agent and data source. The same on every node.
    package func precedes(_ a: Row, _ b: Row) -> Bool {
        guard let order, let left = a.key, let right = b.key, left != right else { return a.place < b.place }
        return order.puts(left, before: right)
    }
}

extension RowOrder {
    /// Whether a value precedes a different one.
    func puts(_ a: MetricValue, before b: MetricValue) -> Bool { isDescending ? b < a : a < b }
}
