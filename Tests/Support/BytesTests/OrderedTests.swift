// The shared sort against that of the standard library.
import Bytes
import SeededRandom
import Testing

@Suite struct OrderedTests {
    @Test(arguments: [0, 1, 2, 3, 64, 1000])
    func isTheSameAsSorted(count: Int) {
        var random = SeededGenerator(seed: count)
        let numbers = (0..<count).map { _ in Int.random(in: 0..<10, using: &random) }
        #expect(numbers.ordered() == numbers.sorted())
        #expect(numbers.dropFirst().ordered(by: >) == numbers.dropFirst().sorted(by: >))
    }

    @Test func equalElementsKeepTheirOrder() {
        #expect(
            ["two", "a", "one", "c", "six", "b"].ordered { $0.count < $1.count } == [
                "a", "c", "b", "two", "one", "six",
            ])
    }
}
