// The shards' side of a row query: pages of rows in the query's order.

internal import AgentRecords
internal import Bytes
internal import MetricCatalogue
internal import QueryScope
package import ShardEngine

/// The position of one executor's shards in a row query. Unsorted rows are read agent by agent when they are requested, so only
/// the agents' addresses are stored. Sorted rows need the order of all rows first, which takes 40 bytes per row.
package struct RowCursor: PageCursor {
    package let query: RowQuery
    package let instant: Instant
    private var slices = ShardSlices()
    package private(set) var isSorted = false
    /// For unsorted queries: the selected agents.
    private var agents: [IPAddress] = []
    /// For sorted queries: the rows without their cells while they are selected, and then only their places.
    private var candidates: [Row] = [], places: [Place] = []
    /// The sort key of the last row that can still be part of the answer.
    private var worst: MetricValue?
    /// Number of agents or rows that are done. The lists themselves do not change, since a cursor is copied for each page.
    private var doneCount = 0
    /// For each selected agent the index of its shard.
    private var homes: [IPAddress: Int] = [:]

    /// Approximate number of rows per page, since pages end with an agent.
    private static let pageRows = 512

    package init(_ query: RowQuery, at instant: Instant) {
        self.query = query
        self.instant = instant
    }

    package mutating func select(in shards: [Shard], until isTurnOver: () -> Bool) -> Bool {
        var slices = slices
        slices.forEachView(of: query.agents, in: shards, at: instant, until: isTurnOver) { view, shard in
            homes[view.agent.address] = shard
            if let order = query.order { addCandidates(of: view, order) } else { agents.append(view.agent.address) }
        }
        self.slices = slices
        return slices.isDone
    }

    package mutating func sort() {
        agents = agents.ordered()
        candidates.sort(by: query.precedes)
        places = candidates.prefix(query.order?.limit ?? .max).map(\.place)
        candidates = []
        isSorted = true
    }

    package mutating func next(in shards: [Shard], until isTurnOver: () -> Bool) -> [Row]? {
        let page = query.order == nil ? nextInPlaceOrder(in: shards, until: isTurnOver) : nextSorted(in: shards)
        return page.isEmpty && doneCount == agents.count + places.count ? nil : page
    }

    private mutating func nextInPlaceOrder(in shards: [Shard], until isTurnOver: () -> Bool) -> [Row] {
        var rows: [Row] = [], size = 0
        while size < RowCursor.pageRows, doneCount < agents.count {
            let address = agents[doneCount]
            doneCount += 1
            guard let view = view(of: address, in: shards), view.isVisible else { continue }
            query.forEachRow(of: view) { row in
                rows.append(row)
                size += row.size
            }
            if isTurnOver() { break }
        }
        return rows
    }

    private mutating func nextSorted(in shards: [Shard]) -> [Row] {
        var rows: [Row] = [], size = 0
        while size < RowCursor.pageRows, doneCount < places.count {
            let place = places[doneCount]
            doneCount += 1
            if let view = view(of: place.agent, in: shards), let source = view.agent.source(named: place.source),
                let row = query.row(view, source: source, hostName: query.hostName(view))
            {
                rows.append(row)
                size += row.size
            }
        }
        return rows
    }

    private func view(of address: IPAddress, in shards: [Shard]) -> AgentView? {
        guard let home = homes[address], let agent = shards[home].agents[address] else { return nil }
        return AgentView(agent, at: instant, of: shards[home])
    }

    /// With a limit, it retains only rows that can be among the first.
    private mutating func addCandidates(of view: AgentView, _ order: RowOrder) {
        let query = query
        query.forEachKey(order, view) { source, key in
            if let worst, order.puts(worst, before: key) { return }
            if let row = query.row(view, source: source, hostName: nil) { candidates.append(row.withoutCells) }
        }
        guard let limit = order.limit, candidates.count > 2 * limit else { return }
        candidates.sort(by: query.precedes)
        candidates.removeLast(candidates.count - limit)
        worst = candidates.last?.key
    }
}

extension Row {
    /// Size relative to an ordinary row of a few cells. A dump has all metrics of a data source in a row, and a flow metric up to a
    /// thousand keys.
    package var size: Int { cells.reduce(1 + cells.count / 4) { $0 + ($1?.topKeys?.count ?? 0) / 8 } }

    fileprivate var withoutCells: Row { Row(place: place, cells: [], key: key, labels: nil) }
}

extension RowQuery {
    /// Calls `body` with the rows of one agent, by data source.
    fileprivate func forEachRow(of view: AgentView, _ body: (Row) -> Void) {
        if case .anyOf(let metrics) = columns, !metrics.contains(where: { view.mayHave($0.metric) }) { return }
        let hostName = hostName(view)
        for source in candidateSources(view) {
            if let row = row(view, source: source, hostName: hostName) { body(row) }
        }
    }

    /// The data sources to examine. A table with only qualified columns (`2.1.load_one`) has one row per agent, that of its
    /// first column.
    fileprivate func candidateSources(_ view: AgentView) -> [Int] {
        if case .table(let columns) = columns, columns.allSatisfy({ $0.reference.source != nil }) {
            return columns.lazy.compactMap { $0.reference.source.flatMap(view.agent.source(named:)) }.prefix(1).map { $0 }
        }
        return view.agent.sortedSources
    }

    /// The host name for labels: the assigned one, the one that the agent reports, or else its node in the topology.
    fileprivate func hostName(_ view: AgentView) -> String? {
        wantsLabels ? view.labelName : nil
    }

    /// Calls `body` with the data sources that have the value by which rows are sorted.
    fileprivate func forEachKey(_ order: RowOrder, _ view: AgentView, _ body: (_ source: Int, MetricValue) -> Void) {
        guard case .table(let columns) = columns else { return }
        let reference = columns[order.column].reference
        guard let name = reference.source else {
            return view.forEachReading(of: reference.metric) { source, reading in body(source, reading.value) }
        }
        guard let place = view.agent.source(named: name), let key = view.reading(of: reference.metric, source: place)?.value else { return }
        for source in candidateSources(view) { body(source, key) }
    }

    fileprivate func row(_ view: AgentView, source: Int, hostName: String?) -> Row? {
        guard agents.selects(view, source: source), let cells = cells(view, source: source),
            filter.selects(view, source: source)
        else { return nil }
        var key: MetricValue?
        if let order {
            key = cells[order.column]?.reading.value
            if key == nil { return nil }
        }
        return Row(
            place: Place(agent: view.agent.address, source: view.agent.sources[source]), cells: cells, key: key,
            labels: wantsLabels ? view.labels(source: source, hostName: hostName) : nil)
    }

    /// nil when the row is not part of the answer.
    private func cells(_ view: AgentView, source: Int) -> [Row.Cell?]? {
        let name = view.agent.sources[source]
        switch columns {
        case .all:
            var cells: [Row.Cell?] = []
            view.forEachMetric(source: source) { metric, reading in
                let topKeys = view.topKeys(ofFlow: metric, source: source)
                cells.append(Row.Cell(name: metric, source: name, reading: reading, topKeys: topKeys))
            }
            return cells.isEmpty ? nil : cells
        case .anyOf(let metrics):
            let cells: [Row.Cell?] = metrics.compactMap { reference in
                guard reference.source == nil || reference.source == name else { return nil }
                return view.reading(of: reference.metric, source: source)
                    .map { cell(reference.metric.name, reference.metric, name, $0, view, source) }
            }
            return cells.isEmpty ? nil : cells
        case .table(let columns):
            var cells: [Row.Cell?] = []
            for column in columns {
                let place = column.reference.source.map { view.agent.source(named: $0) } ?? source
                let reading = place.flatMap { view.reading(of: column.reference.metric, source: $0) }
                guard reading != nil || column.isOptional else { return nil }
                cells.append(
                    reading.map {
                        cell(column.name, column.reference.metric, column.reference.source ?? name, $0, view, place ?? source)
                    })
            }
            return cells
        }
    }
}

extension RowQuery {
    private func cell(
        _ name: String, _ metric: MetricName, _ sourceName: SourceName, _ reading: Reading, _ view: AgentView, _ source: Int
    ) -> Row.Cell {
        Row.Cell(
            name: name, source: sourceName, reading: reading,
            topKeys: view.topKeys(ofFlow: metric.name, source: source))
    }
}

extension AgentView {
    fileprivate func labels(source: Int, hostName: String?) -> RowLabels {
        RowLabels(hostName: hostName, interfaceName: displayName(ofSource: source))
    }
}
