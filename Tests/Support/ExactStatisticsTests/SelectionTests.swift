import SeededRandom
import Testing

@testable import ExactStatistics

/// Compares distributed selection with sorting all values in one place, bit for bit.
struct SelectionTests {
    @Test(arguments: 1...10)
    func everySplitGivesWhatSortingGives(seed: Int) throws {
        var generator = SeededGenerator(seed: seed)
        for kind in Kind.allCases {
            for count in [1, 2, 3, 4, 5, 6, 7, 100, 1_500, 9_000] {
                let values = kind.values(count, using: &generator)
                let parts = values.dealt(to: Int.random(in: 1...9, using: &generator), using: &generator)
                let found = try run(parts.map(ValueSnapshot.init))
                #expect(
                    bits(found.quartiles) == bits(reference(values)),
                    "\(kind), \(count) values in \(parts.map(\.count))")
            }
        }
    }

    @Test func noValues() throws {
        #expect(QuartileSelection(shardCount: 0).next == .done(nil))
        #expect(try QuartileSelection.quartiles(of: [ValueSnapshot(), ValueSnapshot([.nan])]) == nil)
    }

    @Test func smallShardsNeedOneRound() throws {
        let few = try run([ValueSnapshot([4, 1]), ValueSnapshot([]), ValueSnapshot([3, 2])])
        #expect(few.rounds == 1)
        #expect(
            few.quartiles == Quartiles(minimum: 1, firstQuartile: 1.75, median: 2.5, thirdQuartile: 3.25, maximum: 4))
        #expect(few.quartiles?.interquartileRange == 1.5)
        var generator = SeededGenerator(seed: 1)
        let parts = (0..<20).map { _ in Kind.anyMagnitude.values(512, using: &generator) }
        let many = try run(parts.map(ValueSnapshot.init))
        #expect(many.rounds == 1)
        #expect(bits(many.quartiles) == bits(reference(parts.flatMap { $0 })))
    }

    /// Loads, idle ports with a few busy ones, and speeds.
    @Test func valuesAsPortsHaveThemTakeTwoRounds() throws {
        var generator = SeededGenerator(seed: 3)
        let distributions: [(inout SeededGenerator) -> Double] = [
            { Double.random(in: 0...100, using: &$0) },
            { Int.random(in: 0..<10, using: &$0) < 7 ? 0 : Double.random(in: 0...100, using: &$0) },
            { [1e9, 1e10, 1e11].randomElement(using: &$0) ?? 0 },
        ]
        for value in distributions {
            let parts = (0..<4).map { _ in (0..<12_000).map { _ in value(&generator) } }
            let found = try run(parts.map(ValueSnapshot.init))
            #expect(found.rounds <= 2)
            #expect(bits(found.quartiles) == bits(reference(parts.flatMap { $0 })))
        }
    }

    @Test func smallAndLargeShardsTogether() throws {
        var generator = SeededGenerator(seed: 2)
        let parts = [513, 0, 512, 30_000, 3].map { Kind.rates.values($0, using: &generator) }
        let found = try run(parts.map(ValueSnapshot.init))
        #expect(bits(found.quartiles) == bits(reference(parts.flatMap { $0 })))
    }

    /// A shard with the largest allowed number of values, all next to each other; it is simulated.
    @Test func sixRoundsAreEnoughForAnyNumber() throws {
        let count = SelectionLimits.countMax
        let first = OrderedImage.image(of: 1)
        var selection = QuartileSelection(shardCount: 1)
        var rounds = 0
        while case .ask(let gaps, _) = selection.next {
            rounds += 1
            try selection.receive([
                gaps.map { gap in
                    let start = gap.low < first ? 0 : Int(gap.low - first) + 1
                    let end = min(count, Int(clamping: gap.high - first))
                    var outline = Outline(start: start, count: end - start, marks: [])
                    outline.marks = (0..<min(outline.count, 512)).map { first + UInt64(outline.rank(ofMark: $0)) }
                    return outline
                }
            ])
        }
        #expect(rounds <= 6)
        guard case .done(let quartiles?) = selection.next else {
            Issue.record("an answer was expected")
            return
        }
        #expect(OrderedImage.image(of: quartiles.minimum) == first)
        #expect(OrderedImage.image(of: quartiles.maximum) == first + UInt64(count) - 1)
        let quarter = first + UInt64((count - 1) / 4)
        #expect(quarter...quarter + 1 ~= OrderedImage.image(of: quartiles.firstQuartile))
    }

    @Test func infinitiesTakePartInTheOrder() throws {
        let values: [Double] = [-.infinity, 1, 2, 3, .infinity]
        #expect(try run([ValueSnapshot(values)]).quartiles == reference(values))
        #expect(try run([ValueSnapshot([1, .infinity])]).quartiles?.median == .infinity)
        #expect(try run([ValueSnapshot([-.infinity, .infinity])]).quartiles?.median.isNaN == true)
    }

    @Test(arguments: 1...5)
    func imagesKeepOrder(seed: Int) {
        var generator = SeededGenerator(seed: seed)
        for kind in Kind.allCases {
            let values = kind.values(50, using: &generator)
            for (x, y) in zip(values, values.shuffled(using: &generator)) {
                let (a, b) = (OrderedImage.image(of: x), OrderedImage.image(of: y))
                #expect((x < y) == (a < b) && (x == y) == (a == b))
                #expect(OrderedImage.value(of: a) == x && OrderedImage.all.contains(a))
            }
        }
        #expect(OrderedImage.value(of: OrderedImage.image(of: -0.0)).bitPattern == 0)
        #expect(OrderedImage.value(of: OrderedImage.image(of: -0.0) - 1).bitPattern == 0)
    }

    @Test func interpolation() {
        let half = QuartilePosition(quartile: 2, count: 2)
        let most = QuartilePosition(quartile: 3, count: 2)
        let largest = Double.greatestFiniteMagnitude
        #expect(half.interpolate(from: 1, to: 2) == 1.5)
        #expect(half.interpolate(from: -largest, to: largest) == 0)
        #expect(most.interpolate(from: -0x1p1023, to: 0x1p1023) == 0x1p1022)
        #expect(most.interpolate(from: -1, to: largest) == largest * 0.75)
        #expect(half.interpolate(from: largest, to: largest) == largest)
        #expect(most.interpolate(from: 1, to: (1.0).nextUp) == (1.0).nextUp)
        #expect(half.interpolate(from: 0, to: .leastNonzeroMagnitude) == 0)
    }

    /// Sorts everything, and applies the definition literally.
    private func reference(_ values: [Double]) -> Quartiles? {
        let sorted = values.map { $0 == 0 ? 0 : $0 }.sorted()
        guard let first = sorted.first, let last = sorted.last else { return nil }
        let inner = (1...3).map { k -> Double in
            let position = Double(k) * Double(sorted.count - 1) / 4
            let rank = Int(position.rounded(.down))
            guard position > Double(rank) else { return sorted[rank] }
            let (low, high) = (sorted[rank], sorted[rank + 1])
            let fraction = position - Double(rank)
            if low == high { return low }
            return (high - low).isFinite ? low + (high - low) * fraction : low * (1 - fraction) + high * fraction
        }
        return Quartiles(
            minimum: first, firstQuartile: inner[0], median: inner[1], thirdQuartile: inner[2], maximum: last)
    }

    private func bits(_ quartiles: Quartiles?) -> [UInt64]? {
        quartiles.map { [$0.minimum, $0.firstQuartile, $0.median, $0.thirdQuartile, $0.maximum].map(\.bitPattern) }
    }

    /// Runs a selection over the snapshots, and checks the limits of every message and of the number of rounds.
    private func run(_ snapshots: [ValueSnapshot]) throws -> (quartiles: Quartiles?, rounds: Int) {
        let values = snapshots.map { $0.sorted() }
        var selection = QuartileSelection(shardCount: snapshots.count)
        var rounds = 0
        while case .ask(let gaps, let shards) = selection.next {
            rounds += 1
            #expect(!shards.isEmpty && shards == Set(shards).sorted())
            let answers = try shards.map { try values[$0].outlines(of: gaps) }
            #expect(answers.joined().allSatisfy { $0.marks.count <= 512 })
            try selection.receive(answers)
        }
        #expect(rounds <= 6)
        guard case .done(let quartiles) = selection.next else { return (nil, rounds) }
        #expect(try QuartileSelection.quartiles(of: snapshots).map { "\($0)" } == quartiles.map { "\($0)" })
        return (quartiles, rounds)
    }
}
