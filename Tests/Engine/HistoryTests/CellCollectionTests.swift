// Sources that send only some of their cells give the same ranking as all cells do.

import Bytes
import FlowLanguage
import QueryScope
import SeededRandom
import Synchronization
import Testing
import Wire

@testable import History

/// Has counted these values, by key.
private final class CountedSource: HistorySource {
    private let table = CellTable(.rate, keyCount: 1, hasOrigins: true)
    let sent = Atomic(0)

    init(_ values: [Int], at origin: CellOrigin = CellOrigin()) {
        var keys = CellIndex()
        for key in values.indices {
            let bytes = Array("\(key)".utf8)
            _ = keys.insert(bytes.span.bytes, origin)
        }
        for (cell, value) in zip(table.cells(keys, inserts: true), values) where value != 0 {
            let tally = Tally(Double(value), SummaryTerm(relativeVariance: 0, samples: 1), arrival: 0)
            table.tallies.add(tally, to: Int(cell))
        }
    }

    var cells: FlowCells { ChosenCells(of: table, .all).cells }

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        let received = try CellsRequest(wireBytes: request.wireBytes)
        let chosen = ChosenCells(of: table, received.choice, isOnlySource: received.isOnlySource)
        sent.add(chosen.cells.index.count, ordering: .relaxed)
        return try Request.Response(wireBytes: Scanned(report: ScanReport(), result: chosen).wireBytes)
    }
}

@Suite struct CellCollectionTests {
    private static let keyCount = 6_000

    /// - Returns: the number of cells that were sent.
    @discardableResult
    private func expectExactRanking(of values: [[Int]], count: Int) async throws -> Int {
        let sources = values.map { CountedSource($0) }
        let selection = Selection(agents: .all, times: [Intervals()])
        let parts: [ScanPlan.Part] = sources.map { (PlannedSource($0, reading: selection), selection) }
        let definition = FlowDefinition(keys: [], value: "bytes")
        let scan = FlowScan(definition: definition, grouping: .none, isEdge: false, isCore: false, source: nil)
        let cells = try await CellCollection(scan, .rate, largest: count, from: parts).cells
        let ranking = FlowRanking(cells, mode: .sum, count: count)
        let sums = values[0].indices.map { key in Double(values.reduce(0) { $0 + $1[key] }) }.sorted(by: >)
        #expect(ranking.top.map(\.value) == Array(sums.prefix(count)))
        #expect(ranking.sumOfRest.value + (cells.omitted?.value(0) ?? 0) == sums.dropFirst(count).reduce(0, +))
        return sources.reduce(0) { $0 + $1.sent.load(ordering: .relaxed) }
    }

    @Test(arguments: [0, 1, 20])
    func skewedFlowsNeedFewCells(count: Int) async throws {
        var random = SeededGenerator(seed: UInt64(count))
        let values = (0..<3).map { _ in (1...Self.keyCount).map { 1_000_000 / $0 }.shuffled(using: &random) }
        #expect(try await expectExactRanking(of: values, count: count) < Self.keyCount)
    }

    @Test func theLargestSumMayBeSmallAtEverySource() async throws {
        let values = (0..<3).map { source in
            (0..<Self.keyCount).map { key in key == 0 ? 9_000 : key % 5 == source ? 10_000 + key : 1 }
        }
        try await expectExactRanking(of: values, count: 2)
    }

    @Test(arguments: [HistoryFlowsQuery.Mode.max, .min])
    func onlyTheBestCellOfEachKeyIsRetained(mode: HistoryFlowsQuery.Mode) async throws {
        var random = SeededGenerator(seed: 1)
        let keyCount = 200
        // Agent 1 has moved, so two sources have parts of its cells. Many values are equal.
        var selection = Selection(agents: .all, times: Array(repeating: Intervals(), count: 4_096))
        selection.sharedShards = [selection.shard(of: IPAddress(v4: 1))]
        let sources = [4, 1, 2, 1, 3, 5].map { (agent: UInt32) in
            let values = (0..<keyCount).map { _ in Int.random(in: 1...4, using: &random) }
            return CountedSource(values, at: CellOrigin(agent: IPAddress(v4: agent), kind: .numbered))
        }
        let definition = FlowDefinition(keys: [], value: "bytes")
        var scan = FlowScan(definition: definition, grouping: .source, isEdge: false, isCore: false, source: nil)
        scan.keptCell = mode == .max ? .largest : .smallest
        let best = try await CellCollection(
            scan, .rate, largest: nil, from: sources.map { (PlannedSource($0, reading: selection), selection) }
        ).cells
        let all = sources.reduce(into: FlowCells(.rate)) { $0.merge($1.cells) }
        func flows(_ cells: FlowCells) -> [String] {
            FlowRanking(cells, mode: mode, count: keyCount).top.map {
                "\(cells.index.key($0.cell)) \(cells.index.origin($0.cell).agent) \($0.value)"
            }
        }
        #expect(flows(best) == flows(all))
        #expect(best.samples == all.samples)
        #expect(best.index.count == 2 * keyCount)
    }

    @Test func equalAndNegativeValues() async throws {
        let equal = Array(repeating: 7, count: Self.keyCount)
        try await expectExactRanking(of: [equal, equal], count: 5)
        try await expectExactRanking(of: [[900, 500] + equal, [-800, 0] + equal], count: 1)
    }
}
