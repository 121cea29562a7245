// The time since the last sample of each of the sixteen flows of a chunk, in four bits each. To make room, an expired flow is
// found in nearly all cases without reading any entry.

/// Ages in epochs, ten of which make a lifetime. Ten epochs after that of its last sample a flow may have expired, after eleven
/// it has.
struct FlowAges: Sendable, BitwiseCopyable {
    static let lifetime: Int64 = 10
    /// The age of a flow with a sample in the current epoch, and the largest age, which expired flows keep.
    static let youngest: UInt64 = 4, limit: UInt64 = 15

    /// Sixteen ages, that of the first place in the lowest bits.
    private var bits: UInt64 = 0

    private static let lowest: UInt64 = 0x1111_1111_1111_1111
    private static let eachByte: UInt64 = 0x0101_0101_0101_0101
    private static let lowHalves = 0x0F * eachByte, carries = 0x10 * eachByte

    /// Flows that may have expired, marked in the lowest of their four bits: ages 14 and 15.
    private var candidates: UInt64 {
        @inline(__always) get { bits &>> 3 & bits &>> 2 & bits &>> 1 & FlowAges.lowest }
    }

    /// Whether a flow other than the one at `place` may have expired.
    @inline(__always)
    func mayHaveExpired(besides place: Int) -> Bool { candidates & ~(1 &<< UInt64(place &* 4)) != 0 }

    /// The first place for which `hasExpired` returns true; it is asked only about flows that may have expired.
    func firstExpired(where hasExpired: (_ place: Int) -> Bool) -> Int? {
        var candidates = candidates
        while candidates != 0 {
            let place = candidates.trailingZeroBitCount / 4
            if hasExpired(place) { return place }
            candidates &= candidates - 1
        }
        return nil
    }

    /// Adds to all ages.
    /// - Parameter epochs: 0 to 15.
    @inline(__always)
    mutating func grow(by epochs: UInt64) {
        // Odd and even places separately, one age per byte, which leaves room for the carry.
        let added = epochs &* FlowAges.eachByte
        bits = FlowAges.saturated(bits & FlowAges.lowHalves &+ added) | FlowAges.saturated(bits &>> 4 & FlowAges.lowHalves &+ added) &<< 4
    }

    @inline(__always)
    private static func saturated(_ ages: UInt64) -> UInt64 {
        let tooLarge = ages & carries
        return (ages | (tooLarge &- tooLarge &>> 4)) & lowHalves
    }

    subscript(place: Int) -> UInt64 {
        @inline(__always) get { bits &>> UInt64(place &* 4) & 0xF }
        @inline(__always) set { bits = bits & ~(0xF &<< UInt64(place &* 4)) | newValue &<< UInt64(place &* 4) }
    }
}
