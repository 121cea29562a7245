// Rates are the same whether or not all samples fit into the log, and with only one cell of each key.

import Bytes
import FlowLanguage
import Queries
import SeededRandom
import Testing

@testable import History

@Suite struct RateLogTests {
    private struct Sample {
        let key: Int, agent: Int, port: Int, value: Int, weight: Int
    }

    private static let shardCount = 4
    private static let keyCount = 10

    private func samples(_ count: Int, seed: UInt64) -> [Sample] {
        var random = SeededGenerator(seed: seed)
        func below(_ limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }
        return (0..<count).map { _ in
            Sample(
                key: below(Self.keyCount), agent: below(6), port: below(2), value: 1 + below(2), weight: 1 + below(2))
        }
    }

    private func cells(
        of samples: some Sequence<Sample>, countMax: Int, keeping kept: FlowScan.KeptCell?, shared: [Int] = []
    ) -> FlowCells {
        var cells = FlowCells(.rate)
        let deferred = DeferredCells(countMax: countMax, ignoresDownsampling: false)
        for (index, sample) in samples.enumerated() {
            let key = [UInt8(sample.key)]
            let number = deferred.number(of: key.span.bytes, &cells)
            let agent = IPAddress(v4: UInt32(sample.agent))
            deferred.beginTerm(at: CellOrigin(agent: agent, kind: .numbered, source: UInt64(sample.port)), &cells)
            let datagram = CountedDatagram(number: index + 1, weight: sample.weight)
            deferred.log.append(Double(sample.value), scale: 10, nil, of: datagram, to: number)
        }
        var selection = Selection(agents: .all, times: Array(repeating: Intervals(), count: Self.shardCount))
        selection.sharedShards = shared
        deferred.finish(&cells, keeping: kept, selection)
        return cells
    }

    /// Each is a key, an agent, a port and a total.
    private func flows(_ cells: FlowCells, _ kept: FlowScan.KeptCell) -> Set<[Int]> {
        let rows = FlowRanking(cells, mode: kept == .largest ? .max : .min, count: Self.keyCount).top
        return Set(
            rows.map { row -> [Int] in
                let origin = cells.index.origin(row.cell)
                return cells.index.key(row.cell).map(Int.init) + [
                    Int(origin.agent.low), Int(origin.source), Int(row.value),
                ]
            })
    }

    private func reference(_ samples: [Sample], _ kept: FlowScan.KeptCell) -> Set<[Int]> {
        var sums: [[Int]: Int] = [:]
        for one in samples { sums[[one.key, one.agent, one.port], default: 0] += 10 * one.value * one.weight }
        func rank(_ flow: [Int]) -> [Int] { [kept == .largest ? -flow[3] : flow[3]] + flow }
        let byKey = Dictionary(grouping: sums.map { $0 + [$1] }) { $0[0] }
        return Set(byKey.values.compactMap { $0.min { rank($0).lexicographicallyPrecedes(rank($1)) } })
    }

    /// A limit of 4 is below the number of keys and of agents. With 16, the log holds 160 samples.
    @Test(arguments: [(4, 200), (16, 160), (16, 161), (16, 900)], [FlowScan.KeptCell.largest, .smallest])
    func limitsChangeNoResult(size: (countMax: Int, samples: Int), kept: FlowScan.KeptCell) {
        for seed in 0..<20 as Range<UInt64> {
            let samples = samples(size.samples, seed: seed)
            let cells = cells(of: samples, countMax: size.countMax, keeping: kept)
            #expect(flows(cells, kept) == reference(samples, kept))
            #expect(cells.samples == samples.count)
            #expect((cells.index.count == Self.keyCount) == (size == (16, 160)))
        }
    }

    @Test(arguments: [FlowScan.KeptCell.largest, .smallest])
    func aShardThatHasMovedKeepsAllCells(kept: FlowScan.KeptCell) {
        func shard(_ agent: Int) -> Int { Selection.shard(of: IPAddress(v4: UInt32(agent)), count: Self.shardCount) }
        for seed in 0..<20 as Range<UInt64> {
            let samples = samples(400, seed: seed)
            let byHost = Dictionary(grouping: samples.indices) { $0 >= 200 && shard(samples[$0].agent) == shard(0) }
            var merged = FlowCells(.rate)
            for indices in byHost.values {
                merged.merge(cells(of: indices.map { samples[$0] }, countMax: 1_000, keeping: kept, shared: [shard(0)]))
            }
            #expect(flows(merged, kept) == reference(samples, kept))
        }
    }
}
