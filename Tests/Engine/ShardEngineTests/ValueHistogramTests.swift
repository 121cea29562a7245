// Percentiles against sorted values, and the properties that a cluster relies on.

import SeededRandom
import Testing
import Wire

@testable import FlowLanguage
@testable import ShardEngine

private func histogram(_ values: some Sequence<Double>) -> ValueHistogram {
    values.reduce(into: ValueHistogram()) { $0.add($1, weight: 3) }
}

@Suite struct ValueHistograms {
    @Test(arguments: [7, 16, 32]) func haveTheStatedPrecision(bits: Int) throws {
        var random = SeededGenerator(seed: 1)
        let values = (0..<5000).map { _ in Double(random.next() >> Int.random(in: 64 - bits...63, using: &random)) }
        let found = histogram(values)
        let sorted = values.sorted()
        for permille in 0...1000 {
            let percentile = try #require(Percentile(partsPerMillion: UInt32(1000 * permille)))
            let expected = sorted[max(0, 5 * permille - 1)]
            let tolerance = expected <= 128 || permille == 1000 ? 0 : expected / 128
            #expect(abs(found.value(at: percentile) - expected) <= tolerance, "\(permille)")
        }
    }

    @Test func areBoundedAndIndependentOfTheOrder() throws {
        var random = SeededGenerator(seed: 2)
        let values =
            (0..<6000).map { _ in Double(Float(bitPattern: UInt32(truncatingIfNeeded: random.next()))) } + [
                .infinity, .nan, 0,
            ]
        var merged = histogram(values[4000...].reversed())
        var reader = WireReader(histogram(values[..<4000]).wireBytes)
        merged.merge(try reader.value())
        #expect(merged == histogram(values) && merged.byteCount == 10 * ValueHistogram.bucketsMax)
    }

    @Test func coverTwoWindows() throws {
        let maximum = try #require(Percentile(partsPerMillion: 1_000_000))
        var recent = RecentHistogram()
        var found: [Double] = []
        for (value, window) in [(9.0, Int64(1)), (5, 2), (4, 3), (1, 5), (2, 4)] {
            recent.add(value, weight: .max, window: window)
            found.append(recent.bothWindows.value(at: maximum))
        }
        #expect(found == [9, 9, 5, 1, 2])
    }
}
