// Shares a shard thread among queries. Each runs in short turns, between which the thread processes all datagrams that
// have arrived, so neither one expensive query nor many of them delay ingestion or a cheap query.

internal import Clocks
internal import ShardEngine
private import Synchronization

/// What the turns of one query have in common, on all threads and for all of its pages.
final class QueryAccount: Sendable {
    private let spent = Atomic<Int64>(0)
    private let cancellation = Atomic(false)

    /// The time of its turns so far. Unit: nanoseconds.
    fileprivate var spentTime: Int64 { spent.load(ordering: .relaxed) }
    var isCancelled: Bool { cancellation.load(ordering: .relaxed) }

    func cancel() { cancellation.store(true, ordering: .relaxed) }
    fileprivate func charge(_ time: Int64) { spent.add(time, ordering: .relaxed) }
}

struct Turn {
    /// Unit: nanoseconds.
    static let length: Int64 = 5_000_000

    fileprivate let start = monotonicNow

    /// The time since its start, as a share of its length.
    var usedShare: Double { Double(max(1, monotonicNow - start)) / Double(Turn.length) }
    var isOver: Bool { monotonicNow - start >= Turn.length }
}

/// The work of a query on one thread.
struct Reader: Sendable {
    let account: QueryAccount
    /// Works for about one turn, and returns whether the work is complete.
    let step: @Sendable ([Shard], Turn) -> Bool
    /// Called once: after the last step, or instead of the next one if the query is cancelled.
    let end: @Sendable () -> Void
}

/// All times are monotonic, in nanoseconds.
struct ReaderQueue {
    private struct Entry {
        let reader: Reader
        let shards: [Shard]
        /// The earliest goes first.
        let due: Int64
    }

    private var entries: [Entry] = []
    /// When the thread has last begun to do other work.
    private var otherWorkStart: Int64 = 0

    /// A query gives way to later ones for as long as it has run already, but is not starved by them.
    private static let postponementMax: Int64 = 1_000_000_000
    private static let periodMax: Int64 = 250_000_000

    var isEmpty: Bool { entries.isEmpty }
    /// Whether other work has had the thread for a turn.
    var isDue: Bool { monotonicNow - otherWorkStart >= Turn.length }

    mutating func noteOtherWork() { otherWorkStart = monotonicNow }

    mutating func add(_ reader: Reader, of shards: [Shard]) {
        let postponement = min(reader.account.spentTime, Self.postponementMax)
        entries.append(Entry(reader: reader, shards: shards, due: monotonicNow + postponement))
    }

    /// Runs queries for one turn, or for a quarter of the time that other work has just taken: under overload they must
    /// still complete.
    mutating func run() {
        let start = monotonicNow
        let end = start + min(max(Turn.length, (start - otherWorkStart) / 4), Self.periodMax)
        while let next = entries.indices.min(by: { entries[$0].due < entries[$1].due }) {
            runTurn(of: entries.remove(at: next))
            if monotonicNow >= end { break }
        }
        noteOtherWork()
    }

    private mutating func runTurn(of entry: Entry) {
        let reader = entry.reader
        guard !reader.account.isCancelled else { return reader.end() }
        let turn = Turn()
        let isComplete = reader.step(entry.shards, turn)
        reader.account.charge(monotonicNow - turn.start)
        if isComplete { reader.end() } else { add(reader, of: entry.shards) }
    }
}
