// The shards of this process, or some of them, as one host for queries, whichever threads own them.

internal import Bytes
internal import ExactStatistics
internal import Membership
package import Queries
package import QueryScope
package import ShardEngine

package struct LocalShardHost: ShardHost {
    let executors: [ShardExecutor]
    /// The shards to include; nil for all.
    let wanted: ShardSet?
    package let shardCount: Int
    let drops: RecentDrops

    package var recentlyDropped: Dropped? { drops.recent }

    package func measure(_ query: MetricQuery, at instant: Instant) async throws -> any Measurement {
        let parts = try await reduce(into: query.emptyMeasurement, inSlicesOf: query.sliceSize) {
            $0.merge($1.measure(query, at: instant))
        }
        let whole = parts.reduce(into: query.emptyMeasurement) { $0.merge($1) }
        return LocalMeasurement(partials: whole.partials, values: whole.snapshots.map { $0.sorted() })
    }

    package func rows(_ query: RowQuery, at instant: Instant) -> any RowSource {
        LocalRowSource(query, at: instant, of: self)
    }

    package func text(_ query: TextQuery, at instant: Instant) -> any TextSource {
        LocalTextSource(query, at: instant, of: self)
    }

    package func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async throws -> Query.Answer {
        query.merge(try await gather(inSlicesOf: query.sliceSize) { .some(query.answer(of: $0, at: instant)) })
    }
}

private struct LocalMeasurement: Measurement {
    let partials: [MetricPartial]
    /// Values by metric; empty for a metric without quartiles in the query.
    let values: [SortedValues]

    func outlines(ofMetric metric: Int, in gaps: [ImageGap]) async throws -> [Outline] {
        guard values.indices.contains(metric) else { throw SelectionError(.answerDoesNotFitRequest) }
        return try values[metric].outlines(of: gaps)
    }
}

/// The pages of each executor.
private actor ExecutorPages<Cursor: PageCursor> {
    private let host: LocalShardHost
    private let account = QueryAccount()
    private var cursors: [Cursor]

    init(of host: LocalShardHost, cursor: () -> Cursor) {
        self.host = host
        cursors = host.executors.map { _ in cursor() }
    }

    func next(ofExecutor index: Int) async throws -> Cursor.Page? {
        if !cursors[index].isSorted { try await select() }
        let start: (cursor: Cursor, page: Cursor.Page?) = (cursors[index], nil)
        let ends = try await host.run(from: [start], on: [host.executors[index]], account: account) { state, shards, turn in
            state.page = state.cursor.next(in: shards) { turn.isOver }
            return true
        }
        cursors[index] = ends[0].cursor
        return ends[0].page
    }

    private func select() async throws {
        cursors = try await host.run(from: cursors, on: host.executors, account: account) { cursor, shards, turn in
            cursor.select(in: shards) { turn.isOver }
        }
        for index in cursors.indices { cursors[index].sort() }
    }
}

/// The executors' rows, merged while they are read.
private actor LocalRowSource: RowSource {
    private let pages: ExecutorPages<RowCursor>
    private var merge: RowMerge

    /// Number of rows per page, about as many as an executor's.
    private static let pageRows = 512

    init(_ query: RowQuery, at instant: Instant, of host: LocalShardHost) {
        pages = ExecutorPages(of: host) { RowCursor(query, at: instant) }
        merge = RowMerge(query, sources: host.executors.count)
    }

    func next() async throws -> [Row]? {
        var page: [Row] = [], size = 0
        while size < LocalRowSource.pageRows {
            while let index = merge.starving.first {
                let rows = try await pages.next(ofExecutor: index)
                // The merge would take an empty page for the end.
                if rows?.isEmpty != true { merge.receive(rows, from: index) }
            }
            guard let row = merge.next() else { break }
            page.append(row)
            size += row.size
        }
        return page.isEmpty ? nil : page
    }
}

/// The executors' text, merged while it is read.
private actor LocalTextSource: TextSource {
    private let pages: ExecutorPages<TextCursor>
    private var merge: TextMerge

    init(_ query: TextQuery, at instant: Instant, of host: LocalShardHost) {
        pages = ExecutorPages(of: host) { TextCursor(query, at: instant) }
        merge = TextMerge(sources: host.executors.count)
    }

    func next() async throws -> TextPage? {
        for index in merge.starving { merge.receive(try await pages.next(ofExecutor: index), from: index) }
        return merge.next()
    }
}
