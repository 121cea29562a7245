// Counters that stand still are stored a shorter way, which must lead to the same values.

import SeededRandom
import SFlow
import Testing

@testable import AgentRecords
@testable import MetricCatalogue
@testable import ShardEngine

@Suite struct IdleCounters {
    @Test(arguments: seeds(20)) func haveTheValuesOfOthers(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let catalogue = Catalogue.standard
        let index = try #require(catalogue.structures(of: .interfaceCounters).first)
        let structure = catalogue.structures[Int(index)]
        var table = StructureTable(
            key: StructureTable.Key(structure: StructureID(index: index), instance: 0), structure: structure)
        _ = table.openRow(source: 0, arrival: 1, expiry: .standard)
        var followed = table
        // The record's 22 words: the fourth is the port's speed, and counters start with the seventh.
        var words = [UInt32](repeating: 0, count: 22)
        words[3] = [0, 10_000_000, .max].randomElement(using: &random) ?? 0
        for poll in 1...80 {
            for place in 6..<words.count {
                switch Int.random(in: 0..<16, using: &random) {
                case 0..<4: words[place] &+= UInt32.random(in: 0...10_000, using: &random)
                case 4: words[place] = [0, .max, 1 << 31].randomElement(using: &random) ?? 0
                default: break
                }
            }
            let body = words.flatMap { word in (0..<4).map { UInt8(truncatingIfNeeded: word >> UInt32(24 - 8 * $0)) } }
            let time = RecordArrival(
                arrival: Int64(poll) * 20_000_000_000, uptimeMilliseconds: UInt32(poll) * 20_000, elementOffset: 0)
            // An unexplained leap in the data source, here of a column that does not exist, has all counters looked at.
            followed.leaps[0, default: [:]][.max] = CounterReading.Discontinuity(before: 0)
            table.update(row: 0, structure: structure, body: body.span.bytes, offsets: [], at: time)
            followed.update(row: 0, structure: structure, body: body.span.bytes, offsets: [], at: time)
            #expect(
                table.numbers(of: 0).map(\.bitPattern) == followed.numbers(of: 0).map(\.bitPattern),
                "seed \(seed), poll \(poll)")
            #expect(table.counterWords(of: 0) == followed.counterWords(of: 0))
            #expect(table.leaps[0] ?? [:] == followed.leaps[0]?.filter { $0.key != .max })
        }
    }
}
