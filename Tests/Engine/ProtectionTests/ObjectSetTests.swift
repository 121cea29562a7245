import Bytes
import SeededRandom
import Testing

@testable import Protection

struct ObjectSetTests {
    private final class Item {
        let key: Int
        init(_ key: Int) { self.key = key }
    }

    /// Few distinct hashes give long runs, which wrap around the end of the table.
    @Test("finds what a dictionary finds", arguments: seeds(4), [3, 50, Int.max])
    func equalsADictionary(_ seed: UInt64, hashCount: Int) {
        var random = SeededGenerator(seed: seed)
        var set = ObjectSet<Item>()
        var reference: [Int: Item] = [:]
        let hashes = (0..<300).map { _ in -1 - Int.random(in: 0..<hashCount, using: &random) }
        for _ in 0..<2000 {
            let key = Int.random(in: hashes.indices, using: &random)
            #expect(set.find(hashes[key]) { $0.key == key }?.object === reference[key], "seed \(seed)")
            if random.chance(100) {
                let divisor = Int.random(in: 1...5, using: &random)
                var visits = 0
                set.removeAll { item in
                    visits += 1
                    return item.key % divisor == 0
                }
                #expect(visits == reference.count)
                reference = reference.filter { $0.key % divisor != 0 }
                #expect(set.map(\.key).sorted() == reference.keys.sorted(), "seed \(seed)")
            } else if reference[key] == nil {
                let item = Item(key)
                reference[key] = item
                set.insert(item, hash: hashes[key])
            }
            #expect(set.count == reference.count)
        }
    }
}
