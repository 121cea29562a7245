// The shards of this process, or some of them, as one host for queries, whichever threads own them.

internal import Bytes
internal import ExactStatistics
internal import Membership
package import Queries
package import QueryScope
package import ShardEngine
private import Synchronization

package struct LocalShardHost: ShardHost {
    let executors: [ShardExecutor]
    /// The shards to include; nil for all.
    let wanted: ShardSet?
    package let shardCount: Int
    let drops: RecentDrops

    package var recentlyDropped: Dropped? { drops.recent }

    package func measure(_ query: MetricQuery, at instant: Instant) async -> any Measurement {
        let parts = await gather { $0.measure(query, at: instant) }
        let whole = parts.reduce(into: query.emptyMeasurement) { $0.merge($1) }
        return LocalMeasurement(partials: whole.partials, values: whole.snapshots.map { $0.sorted() })
    }

    package func rows(_ query: RowQuery, at instant: Instant) -> any RowSource {
        LocalRowSource(query, at: instant, executors: executors, wanted: wanted)
    }

    package func text(_ query: TextQuery, at instant: Instant) -> any TextSource {
        LocalTextSource(query, at: instant, executors: executors, wanted: wanted)
    }

    package func answer<Query: GatheredQuery>(_ query: Query, at instant: Instant) async -> Query.Answer {
        query.merge(await gather { query.answer(of: $0, at: instant) })
    }

    /// Runs `body` on all executors concurrently.
    func gather<Part: Sendable>(_ body: @escaping @Sendable ([Shard]) -> Part) async -> [Part] {
        guard !executors.isEmpty else { return [] }
        // The last executor resumes the caller. A task for each would cost more than most queries of a small fabric.
        let gathered = Mutex((parts: [Part?](repeating: nil, count: executors.count), count: 0))
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            for (index, executor) in executors.enumerated() {
                executor.enqueue(on: wanted) { shards in
                    let part = body(shards)
                    let isLast = gathered.withLock { gathered in
                        gathered.parts[index] = part
                        gathered.count += 1
                        return gathered.count == gathered.parts.count
                    }
                    if isLast { continuation.resume() }
                }
            }
        }
        return gathered.withLock { exchange(&$0.parts, with: []) }.compactMap { $0 }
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

/// The executors' rows, merged while they are read.
private actor LocalRowSource: RowSource {
    private let executors: [ShardExecutor]
    private let wanted: ShardSet?
    private var cursors: [RowCursor]
    private var merge: RowMerge

    /// Number of rows per page, about as many as an executor's.
    private static let pageRows = 512

    init(_ query: RowQuery, at instant: Instant, executors: [ShardExecutor], wanted: ShardSet?) {
        self.executors = executors
        self.wanted = wanted
        cursors = executors.map { _ in RowCursor(query, at: instant) }
        merge = RowMerge(query, sources: executors.count)
    }

    func next() async throws -> [Row]? {
        var page: [Row] = [], size = 0
        while size < LocalRowSource.pageRows {
            for place in merge.starving {
                let cursor = cursors[place]
                let (rows, advanced) = try await executors[place].runUnlessCancelled(on: wanted) { shards in
                    var cursor = cursor
                    let rows = cursor.next(in: shards)
                    return (rows, cursor)
                }
                cursors[place] = advanced
                merge.receive(rows, from: place)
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
    private let executors: [ShardExecutor]
    private let wanted: ShardSet?
    private var cursors: [TextCursor]
    private var merge: TextMerge

    init(_ query: TextQuery, at instant: Instant, executors: [ShardExecutor], wanted: ShardSet?) {
        self.executors = executors
        self.wanted = wanted
        cursors = executors.map { _ in TextCursor(query, at: instant) }
        merge = TextMerge(sources: executors.count)
    }

    func next() async throws -> TextPage? {
        for place in merge.starving {
            let cursor = cursors[place]
            let (page, advanced) = try await executors[place].runUnlessCancelled(on: wanted) { shards in
                var cursor = cursor
                let page = cursor.next(in: shards)
                return (page, cursor)
            }
            cursors[place] = advanced
            merge.receive(page, from: place)
        }
        return merge.next()
    }
}

extension ShardExecutor {
    /// Runs `body` like ``run(on:_:)``, unless the task is cancelled before its turn comes: when many clients give up at once, what they
    /// asked for must not delay others.
    fileprivate func runUnlessCancelled<Result: Sendable>(
        on wanted: ShardSet?, _ body: @escaping @Sendable ([Shard]) -> Result
    ) async throws -> Result {
        let cancelled = CancellationFlag()
        let result = await withTaskCancellationHandler {
            await run(on: wanted) { cancelled.isSet.load(ordering: .relaxed) ? nil : body($0) }
        } onCancel: {
            cancelled.isSet.store(true, ordering: .relaxed)
        }
        guard let result else { throw CancellationError() }
        return result
    }
}

private final class CancellationFlag: Sendable {
    let isSet = Atomic<Bool>(false)
}
