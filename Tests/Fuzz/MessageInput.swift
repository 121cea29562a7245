// Queries and answers between the nodes of a cluster. The first byte selects the kind, the rest is the message. An accepted
// message is encoded and decoded again, and used as its receiver would use it.

import AgentRecords
import ExactStatistics
import MetricCatalogue
import Queries
import QueryScope
import ShardEngine
import Wire

func fuzzMessage(_ input: [UInt8]) {
    guard let kind = input.first else { return }
    let bytes = Array(input.dropFirst())
    switch kind {
    case 0: if let question = read(Question.self, bytes) { ask(question) }
    case 1: if let partial = read(MetricPartial.self, bytes) { merge(partial) }
    case 2: if let rows = read([Row].self, bytes) { merge(rows) }
    case 3: _ = read([AgentSummary].self, bytes)
    case 4: _ = read(Outbox.self, bytes)
    case 5: _ = read([FlowLocation].self, bytes)
    case 6:
        guard var books = read(ShardBooks.self, bytes) else { return }
        books.add(books)
        _ = books.counters.refusedTotal
    case 7:
        guard let outlines = read([Outline].self, bytes) else { return }
        // A single shard answers each round with the next outline, whatever was requested.
        var selection = QuartileSelection(shardCount: 1)
        for outline in outlines {
            guard case .ask(let gaps, _) = selection.next, (try? selection.receive([gaps.map { _ in outline }])) != nil else { return }
        }
    case 8:
        guard let request = read(TopFlowRequest.self, bytes) else { return }
        _ = try? FlowSnapshot(FlowPartial(), mode: .sum).answer(request)
    case 9: if let partial = read(TopFlowPartial.self, bytes) { select(partial) }
    case 10: if let page = read(TextPage.self, bytes) { merge(page) }
    default: break
    }
}

/// In either format.
func decoded<Value: WireCodable>(_ type: Value.Type, _ bytes: [UInt8]) -> Value? {
    (try? Value(wireBytes: bytes)) ?? (try? Value(wireBytes: bytes, .tagged))
}

func read<Value: WireCodable>(_ type: Value.Type, _ bytes: [UInt8]) -> Value? {
    guard let value = decoded(type, bytes) else { return nil }
    let written = value.wireBytes
    check((try? Value(wireBytes: written))?.wireBytes == written, "what was read can be written and read again")
    return value
}

/// Queries an empty shard.
private func ask(_ question: Question) {
    let shards = [Shard()]
    let instant = Instant(nanoseconds: 1)
    switch question {
    case .measure(let query):
        check(query.isAnswered(by: shards.measure(query, at: instant).partials), "a partial fits its query")
    case .rows(let query):
        var cursor = RowCursor(query, at: instant)
        check(cursor.next(in: shards) == nil, "no agents, no rows")
    case .text(let query):
        var cursor = TextCursor(query, at: instant)
        while let page = cursor.next(in: shards) { check(page == TextPage(), "no agents, no text") }
    case .flows(let query):
        check(shards.gather(query, at: instant).count == 0, "no agents, no flows")
    case .gathered(let query): ask(query, shards, at: instant)
    }
}

private func ask(_ query: some GatheredQuery, _ shards: [Shard], at instant: Instant) {
    let answer = query.answer(of: shards, at: instant)
    _ = query.sorted(query.merge([answer, answer]))
}

private func merge(_ partial: MetricPartial) {
    guard let term = try? MetricTerm("sdev:load_one") else { return }
    var twice = partial
    twice.merge(partial)
    let answer = MetricAnswer(term, twice, quartiles: nil)
    _ = Instant(nanoseconds: .max).age(of: answer.tally.oldest)
}

/// The same response to every request. Only several hosts list bounds.
private func select(_ partial: TopFlowPartial) {
    for mode in ActiveFlowsQuery.Mode.allCases {
        let hostCount: Int = if case .bounds = partial { 2 } else { 1 }
        var selection = TopFlowSelection(
            ActiveFlowsQuery(agents: .all, flow: "f", maxFlows: 3, mode: mode), hostCount: hostCount,
            at: Instant(nanoseconds: 0))
        while case .ask(let questions) = selection.next {
            guard (try? selection.receive(questions.map { _ in partial })) != nil else { break }
        }
        if case .done(let flows) = selection.next { check(flows.allSatisfy(\.value.isFinite), "values are finite") }
    }
}

private func merge(_ page: TextPage) {
    var merge = TextMerge(sources: 2)
    for source in merge.starving { merge.receive(page, from: source) }
    let byteCount = merge.next()?.bytes.count ?? 0
    check(byteCount <= 2 * page.bytes.count, "no byte comes twice")
}

private func merge(_ rows: [Row]) {
    guard let query = try? RowQuery.table(agents: .all, columns: "ifname,sort:ifspeed", filter: .none) else { return }
    var merge = RowMerge(query, sources: 2)
    for source in merge.starving { merge.receive(rows, from: source) }
    while let row = merge.next() { _ = Instant(nanoseconds: .max).age(of: row.cells.first??.reading.arrival ?? 0) }
}
