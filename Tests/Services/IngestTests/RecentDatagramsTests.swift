// Loop detection with so many datagrams in flight that their hashes collide, whatever the table's seed.

import Testing

@testable import DatagramForwarding

struct RecentDatagramsTests {
    private static let second: Int64 = 1_000_000_000
    private var recent = RecentDatagrams()

    /// Those of the numbered datagrams that are not recognized, and so would be forwarded.
    private mutating func forwarded(_ numbers: [Int], at nanoseconds: Int64) -> [Int] {
        numbers.filter { number in
            withUnsafeBytes(of: (number, number)) { recent.insert($0.bytes, at: nanoseconds) }
        }
    }

    @Test mutating func everyDatagramOfABurstIsRecognized() {
        let burst = Array(0..<4000)
        #expect(forwarded(burst, at: 0).count == burst.count)
        #expect(forwarded(burst, at: 1).isEmpty)
    }

    @Test mutating func aLoopThatOverflowsBucketsEnds() {
        var circulating = Array(0..<150_000)
        for round in Int64(0)..<20 {
            circulating = forwarded(circulating, at: round * 1_000_000)
        }
        let remaining = circulating.count
        #expect(remaining == 0)
    }

    @Test mutating func aDatagramIsRecognizedOnlyWithinTheWindow() {
        #expect(forwarded([1], at: 10 * Self.second) == [1])
        #expect(forwarded([1], at: 10 * Self.second - 1).isEmpty, "another thread has read the clock earlier")
        #expect(forwarded([1], at: 12 * Self.second).isEmpty)
        #expect(forwarded([1], at: 13 * Self.second) == [1])
    }
}
