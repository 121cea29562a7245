import SeededRandom
import Testing

@testable import ExactStatistics

/// Shards and coordinators that violate the protocol: each fault has its own error, nothing traps, and a refused round can be
/// repeated.
struct HostileSelectionTests {
    @Test func outlinesThatNoValuesHave() {
        let images = [1.0, 2, 3].map(OrderedImage.image)
        func expect(start: Int = 0, _ count: Int, _ marks: [UInt64]) {
            var selection = QuartileSelection(shardCount: 2)
            let honest = [Outline(start: 0, count: 3, marks: images)]
            #expect(throws: SelectionError(.badOutline, shard: 1)) {
                try selection.receive([honest, [Outline(start: start, count: count, marks: marks)]])
            }
        }
        for start in [1, -1, .min, .max] { expect(start: start, 3, images) }
        for count in [2, 4, 0, -1, .min, .max, 1 << 41] { expect(count, images) }
        expect(3, images.reversed())
        expect(1, [OrderedImage.all.lowerBound - 1])
        expect(1, [OrderedImage.all.upperBound + 1])
        expect(600, [UInt64](repeating: images[0], count: 600))
        expect(600, [UInt64](repeating: images[0], count: 511))
    }

    @Test func outlinesOfOtherValuesThanBefore() throws {
        let values = ValueSnapshot((0..<100_000).map(Double.init)).sorted()
        var selection = QuartileSelection(shardCount: 1)
        try selection.receive([values.outlines(of: [.all])])
        guard case .ask(let gaps, _) = selection.next else {
            Issue.record("a second round was expected")
            return
        }
        let honest = try values.outlines(of: gaps)
        func refuses(_ outline: Outline) {
            #expect(throws: SelectionError(.badOutline, shard: 0)) { try selection.receive([[outline] + honest.dropFirst()]) }
        }
        refuses(Outline(start: 0, count: honest[0].count, marks: honest[0].marks))
        refuses(Outline(start: honest[0].start + 1, count: honest[0].count, marks: honest[0].marks))
        refuses(Outline(start: honest[0].start, count: honest[0].count, marks: honest[0].marks.map { $0 + 1 << 50 }))
        let others = ValueSnapshot((0..<100_000).map { Double($0) / 2 }).sorted()
        #expect(throws: SelectionError(.badOutline, shard: 0)) { try selection.receive([others.outlines(of: gaps)]) }
        #expect(throws: SelectionError(.answerDoesNotFitRequest, shard: 0)) { try selection.receive([honest + honest]) }
        #expect(throws: SelectionError(.answerDoesNotFitRequest)) { try selection.receive([]) }
        try selection.receive([honest])
        guard case .done(let quartiles) = selection.next else {
            Issue.record("an answer was expected")
            return
        }
        #expect(quartiles?.median == 49_999.5)
        #expect(throws: SelectionError(.answerDoesNotFitRequest)) { try selection.receive([]) }
    }

    @Test func requestsBeyondTheLimits() throws {
        let values = ValueSnapshot([1, 2]).sorted()
        #expect(throws: SelectionError(.limitExceeded)) { try values.outlines(of: Array(repeating: .all, count: 7)) }
        #expect(ImageGap(low: 1, high: 1) == nil && ImageGap(low: 1, high: 0) == nil)
        let everything = try #require(ImageGap(low: 0, high: .max))
        #expect(try values.outlines(of: [everything, .all]).map(\.count) == [2, 2])
    }

    /// The answers of one shard are changed at random: the result is an error that names the shard, or an answer, never a trap,
    /// and never more rounds than promised.
    @Test(arguments: 1...200)
    func randomFaults(seed: Int) {
        var generator = SeededGenerator(seed: seed)
        let kind = Kind.allCases[seed % Kind.allCases.count]
        let shards = (0..<3).map { _ in
            ValueSnapshot(kind.values(Int.random(in: 0...3_000, using: &generator), using: &generator)).sorted()
        }
        let culprit = Int.random(in: 0..<3, using: &generator)
        var selection = QuartileSelection(shardCount: 3)
        for _ in 0..<6 {
            guard case .ask(let gaps, let asked) = selection.next else { return }
            var answers = asked.compactMap { try? shards[$0].outlines(of: gaps) }
            if let place = asked.firstIndex(of: culprit) {
                answers[place][Int.random(in: gaps.indices, using: &generator)].spoil(using: &generator)
            }
            do {
                try selection.receive(answers)
            } catch {
                #expect(error.shard == culprit)
                return
            }
        }
        guard case .done = selection.next else {
            Issue.record("more than six rounds")
            return
        }
    }
}

extension Outline {
    /// Changes one number, by much or by little.
    fileprivate mutating func spoil(using generator: inout SeededGenerator) {
        let number = Int(bitPattern: UInt(generator.next())) >> Int.random(in: 0..<64, using: &generator)
        switch Int.random(in: 0..<4, using: &generator) {
        case 0: start &+= number
        case 1: count &+= number
        case 2:
            // Keeps the outline consistent.
            count = number & (SelectionLimits.countMax - 1)
            marks = (0..<UInt64(min(count, 512))).map { OrderedImage.all.lowerBound + $0 }
        default:
            guard let place = marks.indices.randomElement(using: &generator) else { return }
            marks[place] &+= UInt64(bitPattern: Int64(number))
        }
    }
}
