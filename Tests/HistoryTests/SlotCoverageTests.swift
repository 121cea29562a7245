// A slot's polls count once when its shard changes hosts.

import Testing

@testable import History

@Suite struct SlotCoverageTests {
    private func seconds(ofPolls polls: Range<Int64>, read: Range<Int64>) -> Double {
        let coverage = SlotCoverage(
            seconds: Double(polls.count), start: Double(polls.lowerBound), isCoarse: false, hasRejectedPoll: false)
        let times = read.lowerBound * 1_000_000_000..<read.upperBound * 1_000_000_000
        return coverage.seconds(during: times, of: 0..<PortHour.slotLength, read: Intervals(times))
    }

    @Test(arguments: [60, 182, 240] as [Int64])
    func bothHostsHaveThePollsOfANewAgent(handover: Int64) {
        let total = seconds(ofPolls: 182..<300, read: 0..<handover) + seconds(ofPolls: 182..<300, read: handover..<300)
        #expect(abs(total - 118) <= 1)
    }

    @Test(arguments: [60, 118, 123, 240] as [Int64])
    func bothHostsHaveThePollsOfAPortThatStops(handover: Int64) {
        let total = seconds(ofPolls: 0..<118, read: 0..<handover) + seconds(ofPolls: 0..<118, read: handover..<300)
        #expect((118...123).contains(total))
    }

    /// The polls cover the first 60 and the last 140 seconds.
    @Test(arguments: [30, 100, 200] as [Int64])
    func bothHostsHaveThePollsAroundAGap(handover: Int64) {
        let total = seconds(ofPolls: 160..<360, read: 0..<handover) + seconds(ofPolls: 160..<360, read: handover..<300)
        #expect((200...210).contains(total))
    }

    @Test(arguments: Int64(0)..<20)
    func roundingLosesNoneOfAHostsOwnPolls(start: Int64) {
        #expect(seconds(ofPolls: start..<200, read: 0..<200) == Double(200 - start))
        #expect(seconds(ofPolls: start..<200, read: start..<300) == Double(200 - start))
        #expect(seconds(ofPolls: start..<200, read: start..<200) == Double(200 - start))
    }
}
