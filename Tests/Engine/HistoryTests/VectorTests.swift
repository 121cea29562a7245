// Columns return what was stored, and tuples are numbered as by a dictionary.

import FlowLanguage
import SeededRandom
import Testing
import Vectors
import Wire

@testable import History

@Suite struct VectorTests {
    @Test(arguments: 0...32) func everyWidthIsUnpacked(width: Int) {
        var random = SeededGenerator(seed: UInt64(width))
        let range = UInt32((1 << width) - 1)
        let base = UInt32.random(in: 0...UInt32.max - range, using: &random)
        let values = [base, base + range] + (0..<203).map { _ in base + .random(in: 0...range, using: &random) }
        let packing = BitPacking(for: values)
        let bytes = packing.pack(values) + repeatElement(0xFF, count: BitPacking.paddingBytes)
        let all = packing.unpack(bytes.span.bytes, count: values.count)
        let some = packing.unpack(bytes.span.bytes, count: values.count, rows: [68, 0, 33])
        #expect(packing.width == width && all == values)
        #expect(some == [values[68], values[0], values[33]])
        let mostRows = Vector(indicesBelow: values.count) { $0 % 29 != 3 }
        let most = packing.unpack(bytes.span.bytes, count: values.count, rows: mostRows)
        #expect(most == mostRows.map { values[Int($0)] })
    }

    /// The sizes are on both sides of those that fit into a register.
    @Test(arguments: [1, 8, 9, 32, 33, 500]) func acceleratedLoopsEqualSimpleOnes(tableCount: Int) {
        var random = SeededGenerator(seed: UInt64(tableCount))
        let table = (0..<tableCount).map { _ in UInt32.random(in: 0...UInt32.max, using: &random) }
        let isOdd = table.map { $0 % 2 == 1 }
        for count in [0, 7, 8, 9, 603] {
            let valid = (0..<count).map { _ in UInt32.random(in: 0..<UInt32(tableCount), using: &random) }
            for values in [valid, valid.map { $0 % 3 == 0 ? ~$0 : $0 }, Vector(indicesBelow: count)] {
                func rows(_ isIncluded: (Int) -> Bool) -> Vector {
                    values.indices.filter { isIncluded(Int(values[$0])) }.map { UInt32($0) }
                }
                let elements = values.map { table[min(Int($0), tableCount - 1)] }
                let odd = rows { $0 < tableCount && isOdd[$0] }
                #expect(values.largest == values.max() ?? 0)
                #expect(table.clampedLookUp(values) == elements)
                #expect(values.indices(selecting: isOdd) == odd)
                #expect(values.indices(in: 2...6) == rows((2...6).contains))
            }
        }
    }

    @Test func aFewTuplesAreFoundAmongManyRows() {
        var numbering = TupleNumbering(width: 2)
        _ = numbering.numbers([[7, 5_000], [7, 1]], count: 2)
        let all = Vector(indicesBelow: 10_000)
        #expect(numbering.find([all, all], count: all.count) == all.map { $0 == 7 ? 0 : TupleNumbering.absent })
    }

    @Test(arguments: seeds(2)) func integersAreTalliedLikeOtherNumbers(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        func column(_ range: ClosedRange<UInt32>) -> Vector {
            (0..<500).map { _ in .random(in: range, using: &random) }
        }
        var batch = HitBatch(datagramOfHit: column(0...2).sorted(), scales: column(1...70_000))
        batch.datagrams.arrivals = [7, 9, 8]
        var integers = Tallies(.rate, count: 3_000)
        var numbers = integers
        for weights in [[1, 1, 1], [1, 4, 16], [1, 1, 1]] as [Vector] {
            let (values, cells) = (HitValues.integers(column(0...9_000)), column(0...2_999))
            batch.datagrams.weights = weights
            batch.isUnweighted = false
            numbers.add(CellTerms(values: .numbers(values.doubles)), of: batch, to: cells)
            batch.isUnweighted = weights.largest == 1
            integers.add(CellTerms(values: values), of: batch, to: cells)
            #expect(integers.encoded(.tagged) == numbers.encoded(.tagged))
        }
    }

    /// Each batch adds 2^60.
    @Test func integerSumsDoNotOverflow() {
        let count = 1 << 10
        var batch = HitBatch(datagramOfHit: Vector(zeros: count), scales: Vector(repeating: 1 << 31, count: count))
        batch.datagrams.arrivals = [5]
        batch.datagrams.weights = [1]
        batch.isUnweighted = true
        let terms = CellTerms(values: .integers(Vector(repeating: 1 << 19, count: count)))
        var one = Tallies(.rate, count: 1)
        var (added, merged) = (one, one)
        one.add(terms, of: batch, to: Vector(zeros: count))
        for number in 1...20 {
            added.add(terms, of: batch, to: Vector(zeros: count))
            merged.merge(one)
            #expect(added.values == [Double(number) * 0x1p60])
            #expect(merged.values == added.values)
            #expect(merged[0].error == added[0].error)
        }
    }

    @Test(arguments: 0...5) func tuplesAreNumberedInOrder(width: Int) {
        var random = SeededGenerator(seed: UInt64(width))
        var numbering = TupleNumbering(width: width)
        var reference: [Vector: UInt32] = [:]
        for count in [0, 1, 7, 1_024, 1_025, 3_000] {
            let limit: UInt32 = width == 1 ? 3_000 : width == 2 ? 60 : 8
            let tuples = (0..<count).map { _ in
                (0..<width).map { _ in UInt32.random(in: 0...limit, using: &random) << 20 }
            }
            let columns = (0..<width).map { column in tuples.map { $0[column] } }
            #expect(numbering.find(columns, count: count) == tuples.map { reference[$0] ?? TupleNumbering.absent })
            for tuple in tuples where reference[tuple] == nil { reference[tuple] = UInt32(reference.count) }
            #expect(numbering.numbers(columns, count: count) == tuples.map { reference[$0] })
        }
        let before = (0..<width).map(numbering.column)
        numbering.retain(Vector(indicesBelow: reference.count) { $0 % 2 == 0 })
        let expected = (0..<UInt32(reference.count)).map { $0 % 2 == 0 ? $0 / 2 : TupleNumbering.absent }
        #expect(numbering.find(before, count: reference.count) == expected)
    }

    /// The table changes between an array and a hash table in both directions.
    @Test func numbersRemainWhileTuplesGrow() {
        var random = SeededGenerator(seed: 2)
        var numbering = TupleNumbering(width: 2)
        var reference: [Vector: UInt32] = [:]
        for (limit, count) in [(1, 9), (3, 50), (255, 9), (255, 5_000), (3, 50), (1 << 20, 9), (3, 50)] {
            let tuples = (0..<count).map { _ in
                (0..<2).map { _ in UInt32.random(in: 0...UInt32(limit), using: &random) }
            }
            let columns = (0..<2).map { column in tuples.map { $0[column] } }
            #expect(numbering.find(columns, count: count) == tuples.map { reference[$0] ?? TupleNumbering.absent })
            for tuple in tuples where reference[tuple] == nil { reference[tuple] = UInt32(reference.count) }
            #expect(numbering.numbers(columns, count: count) == tuples.map { reference[$0] })
        }
        #expect(reference.allSatisfy { tuple, number in tuple == (0..<2).map { numbering[Int(number), $0] } })
    }

    @Test func everyCodecReturnsItsValues() throws {
        var random = SeededGenerator(seed: 1)
        var codecs: Set<ColumnCodec> = []
        // On both sides of the limit of a dictionary.
        for distinct in [1, 2, 256, 257, 3_000] as [UInt32] {
            let keys = (0..<4_000).map { _ in UInt32.random(in: 0..<distinct, using: &random) }
            for values in [keys, keys.sorted()].map({ $0.map { ($0 + 1) &* 0x0101_0F01 } }) {
                let encodings = try #require(ColumnEncodings(values, keys: keys, ColumnWriter()))
                for bytes in [encodings.smallest, encodings.fastest] {
                    let stored = try StoredColumn(
                        SectionReader(bytes + repeatElement(0, count: BitPacking.paddingBytes)))
                    let isPacked = stored.codec == .packed
                    let found =
                        try isPacked ? stored.unpack(rows: nil) : stored.decompress(with: ColumnReader(), keys: keys)
                    #expect(found == values)
                    codecs.insert(stored.codec)
                }
            }
        }
        #expect(codecs.count == 3)
    }

    @Test func smallOperations() {
        #expect(([0x21A, 0x20A, 0x21A] as Vector).varyingBits == 0x10)
        #expect(Vector(runsEndingAt: [0, 2, 2, 19, 19]) == [1, 1] + Vector(repeating: 3, count: 17))
        #expect(
            [[], [4], [5], [.max], [1 << 31]].map { ($0 as Vector).allAre(below: 5) } == [
                true, true, false, false, false,
            ])
        #expect(([4, 4, 0, 4] as Vector).runEnds == [2, 3, 4])
        #expect(!([0] as Vector).allAre(below: 0))
        let codes = Vector(count: 1_003) { [7, 8, 600, 1_002].contains($0) ? 1 : UInt32($0 % 2 * 9) }
        #expect(codes.indices(selecting: [false, true]) == [7, 8, 600, 1_002])
        let numbers: [Double] = [0, 7, 0x1p52 - 1, 0x1p52, 0.5, -1, -0.1, .infinity, .nan]
        #expect(numbers.compactMap(FixedSum.smallInteger) == [0, 7, 1 << 52 - 1])
    }

    @Test func stepsAreFoundAtTheirBoundaries() throws {
        for length in [1, 3, second, historyTimeMax / 10_000 - 1] {
            let steps = try Steps(7..<7 + 9_999 * length, step: length)
            for index in stride(from: 0, to: steps.count, by: 97) {
                #expect(steps.index(of: steps[index].lowerBound) == index)
                #expect(steps.index(of: steps[index].upperBound - 1) == index)
            }
        }
    }
}
