// How much of a five-minute slot the polls cover, and which part. The part divides a slot where a label or a query
// begins or ends. Only the hours of release 0.6 and earlier are also divided between sources by it; see `HourOwners`.
//
//     bits 0 to 8     seconds
//     bits 9 to 13    0 if the part is unknown, as in release 0.4; 31 if it ends with the slot; or else 1 + its start
//                     in tens of seconds. A part that passes the end continues at the start, around a gap.
//     bits 14, 15     hasRejectedPoll, isCoarse

struct SlotCoverage: BitwiseCopyable, Equatable {
    private let bits: UInt16

    private static var secondsMask: UInt16 { 0x1FF }
    private static var positionShift: UInt16 { 9 }
    private static var positionAtEnd: UInt16 { 31 }
    private static var secondsPerPosition: Double { 10 }
    private static var rejectedFlag: UInt16 { 0x4000 }
    private static var coarseFlag: UInt16 { 0x8000 }

    static var entire: SlotCoverage {
        SlotCoverage(seconds: PortHour.slotSeconds, start: 0, isCoarse: false, hasRejectedPoll: false)
    }

    /// Marks a row of ``RetainedPolls``. No slot has a position without any seconds.
    static var retainedPolls: SlotCoverage { SlotCoverage(bits: 1 << positionShift) }

    /// Without polls.
    init() { bits = 0 }

    private init(bits: UInt16) { self.bits = bits }

    /// - Parameter start: the seconds from the start of the slot to that of the part; nil if it is unknown.
    init(seconds: Double, start: Double?, isCoarse: Bool, hasRejectedPoll: Bool) {
        let rounded = min(seconds, PortHour.slotSeconds).rounded()
        var position: UInt16 = 0
        if let start, (1..<PortHour.slotSeconds).contains(rounded) {
            let nearest = min(max(0, start), PortHour.slotSeconds - Self.secondsPerPosition) / Self.secondsPerPosition
            position =
                abs(start + seconds - PortHour.slotSeconds) < 1 ? Self.positionAtEnd : 1 + UInt16(nearest.rounded())
        }
        let flags = (isCoarse ? Self.coarseFlag : 0) | (hasRejectedPoll ? Self.rejectedFlag : 0)
        bits = UInt16(rounded) | position << Self.positionShift | flags
    }

    var seconds: Double { Double(bits & Self.secondsMask) }
    /// Whether a poll was left out because the port cannot carry its rate.
    var hasRejectedPoll: Bool { bits & Self.rejectedFlag != 0 }
    /// Whether the rates are the means of a much longer time.
    var isCoarse: Bool { bits & Self.coarseFlag != 0 }

    private var position: UInt16 { bits >> Self.positionShift & Self.positionAtEnd }

    private func part(of slot: Range<Int64>) -> Range<Int64> {
        let start =
            position == Self.positionAtEnd
            ? PortHour.slotSeconds - seconds : Double(position - 1) * Self.secondsPerPosition
        return (0..<Int64(seconds) * second).shifted(by: slot.lowerBound + Int64(start) * second)
    }

    /// The part, and what rounding may have taken from it.
    private func unroundedBounds(in slot: Range<Int64>) -> Range<Int64> {
        let part: Range<Int64> = part(of: slot)
        if position == Self.positionAtEnd { return part.lowerBound - second..<slot.upperBound }
        let rounding: Int64 = Int64(Self.secondsPerPosition) * second / 2
        return part.lowerBound - rounding..<part.upperBound + rounding
    }

    /// A time of a partly covered slot that certainly has polls; nil if none is known.
    func coveredTime(in slot: Range<Int64>) -> Int64? {
        guard position != 0, seconds > Self.secondsPerPosition else { return nil }
        let part = part(of: slot)
        return min(part.lowerBound + Int64(part.count / 2), slot.upperBound - 1)
    }

    /// The latest time at which a part in the middle of a slot may have begun; nil for any other part.
    func latestStart(in slot: Range<Int64>) -> Int64? {
        guard position > 1, position != Self.positionAtEnd else { return nil }
        return part(of: slot).lowerBound + Int64(Self.secondsPerPosition) * second / 2
    }

    /// The covered seconds that fall into some times of a slot. Those of all times that are read add up, although the
    /// part is known only roughly.
    @inline(__always)
    func seconds(during times: Range<Int64>, of slot: Range<Int64>, read: Intervals) -> Double {
        let overlap = Double(times.clamped(to: slot).count) / 1e9
        if seconds == 0 || seconds == PortHour.slotSeconds || overlap == 0 { return min(seconds, overlap) }
        let selectsAllThatIsRead = read.ranges.count == 1 && read.ranges[0].clamped(to: slot) == times.clamped(to: slot)
        if selectsAllThatIsRead { return min(seconds(within: times, of: slot), overlap) }
        return partialSeconds(during: times, of: slot, read: read.clamped(to: slot))
    }

    /// The seconds of the part that may lie within some times. A replica also has polls outside those it reads.
    private func seconds(within times: Range<Int64>, of slot: Range<Int64>) -> Double {
        let times: Range<Int64> = times.clamped(to: slot)
        guard position != 0, times != slot else { return seconds }
        let possible: Range<Int64> = unroundedBounds(in: slot)
        let beforeGap: Range<Int64> = possible.shifted(by: -PortHour.slotLength)
        let overlap: Int = times.clamped(to: possible).count + times.clamped(to: beforeGap).count
        return min(seconds, Double(overlap) / 1e9)
    }

    private func partialSeconds(during times: Range<Int64>, of slot: Range<Int64>, read: Intervals) -> Double {
        let total = min(seconds(within: read.bounds ?? slot, of: slot), Double(read.duration) / 1e9)
        if let bounds = read.bounds, bounds.clamped(to: times) == bounds { return total }
        let part = position == 0 ? slot : part(of: slot)
        let overlap = read.clamped(to: part).union(read.clamped(to: part.shifted(by: -PortHour.slotLength)))
        // A short part, or one with several gaps, can miss them.
        let covered = overlap.isEmpty ? read : overlap
        return total * Double(covered.clamped(to: times).duration) / Double(covered.duration)
    }
}
