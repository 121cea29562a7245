// Addresses spread over the buckets of a hash table like random values.

import Bytes
import Testing

@Suite struct KeyedHasherTests {
    @Test(arguments: [0, 8, 16, 36]) func regularAddressesFillTheBuckets(shift: UInt64) {
        let buckets = Set((0..<UInt64(4_096)).map { MACAddress($0 << shift)._rawHashValue(seed: 1) & 4_095 })
        // Random values fill 2,589 with a standard deviation of 20.
        #expect(buckets.count > 2_000)
    }

    @Test func theBoundariesOfTextsCount() {
        let lists: [[String?]] = [
            ["ab", "c"], ["a", "bc"], ["abc", ""], ["abc", nil], ["Ethernet1"], ["Ethernet2"],
        ]
        let hashes = lists.map { $0.reduce(into: KeyedHasher()) { $0.combine(text: $1) }.finalize() }
        #expect(Set(hashes).count == lists.count)
    }
}
