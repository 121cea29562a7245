import Bytes
import SeededRandom
import Testing

@Suite struct PersistentDictionaryTests {
    @Test(arguments: seeds(20)) func agreesWithDictionaryInEveryVersion(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let keyCount = Int.random(in: 1...2000, using: &random)
        var tested = PersistentDictionary<Int, Int>()
        var reference: [Int: Int] = [:]
        var versions = [(tested, reference)]
        for _ in 0..<6 {
            let removalShare = Double.random(in: 0...1, using: &random)
            for _ in 0..<Int.random(in: 0...keyCount, using: &random) {
                let key = Int.random(in: 0..<keyCount, using: &random)
                let value =
                    Double.random(in: 0...1, using: &random) < removalShare
                    ? nil : Int.random(in: 0...2, using: &random)
                (tested[key], reference[key]) = (value, value)
            }
            versions.append((tested, reference))
        }
        for (old, oldReference) in versions {
            #expect(old.dictionary == oldReference && old.count == oldReference.count)
            #expect((0..<keyCount).allSatisfy { old[$0] == oldReference[$0] })
            #expect(old == PersistentDictionary(oldReference))
            #expect(
                tested.changedKeys(since: old).sorted() == (0..<keyCount).filter { reference[$0] != oldReference[$0] })
        }
    }
}
