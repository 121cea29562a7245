// In the hours of release 0.6 and earlier, a slot's polls count once when its shard changes nodes.

import Testing

@testable import History

@Suite struct SlotCoverageTests {
    private func seconds(ofPolls polls: Range<Int64>, read: Range<Int64>) -> Double {
        let coverage = SlotCoverage(
            seconds: Double(polls.count), start: Double(polls.lowerBound), isCoarse: false, hasRejectedPoll: false)
        return seconds(of: coverage, read: read)
    }

    private func seconds(of coverage: SlotCoverage, read: Range<Int64>) -> Double {
        let times = read.lowerBound * 1_000_000_000..<read.upperBound * 1_000_000_000
        return coverage.seconds(during: times, of: 0..<PortHour.slotLength, read: Intervals(times))
    }

    @Test(arguments: [60, 182, 240] as [Int64])
    func bothNodesHaveThePollsOfANewAgent(handover: Int64) {
        let total = seconds(ofPolls: 182..<300, read: 0..<handover) + seconds(ofPolls: 182..<300, read: handover..<300)
        #expect(abs(total - 118) <= 1)
    }

    @Test(arguments: [60, 118, 123, 240] as [Int64])
    func bothNodesHaveThePollsOfAPortThatStops(handover: Int64) {
        let total = seconds(ofPolls: 0..<118, read: 0..<handover) + seconds(ofPolls: 0..<118, read: handover..<300)
        #expect((118...123).contains(total))
    }

    /// The polls cover the first 60 and the last 140 seconds.
    @Test(arguments: [30, 100, 200] as [Int64])
    func bothNodesHaveThePollsAroundAGap(handover: Int64) {
        let total = seconds(ofPolls: 160..<360, read: 0..<handover) + seconds(ofPolls: 160..<360, read: handover..<300)
        #expect((200...210).contains(total))
    }

    /// A replica is down from second 60 to 170, and is read only after it has returned.
    @Test(arguments: [[45..<60, 170..<300], [0..<60, 170..<250], [0..<60, 170..<300]] as [[Range<Int64>]])
    func aReturnedWorkerCountsItsNewPolls(polls: [Range<Int64>]) throws {
        let covered = try coverage(ofPolls: polls)
        #expect(seconds(of: covered, read: 170..<polls[1].upperBound) == Double(polls[1].count))
    }

    @Test func bothNodesHaveThePollsOfANewPortWithAGap() throws {
        let covered = try coverage(ofPolls: [182..<210, 240..<300])
        #expect([0..<150, 150..<300].map { seconds(of: covered, read: $0) } == [0, 88])
    }

    private func coverage(ofPolls polls: [Range<Int64>]) throws -> SlotCoverage {
        var sums = HourSums(hour: 0..<PortHour.length, counted: 0..<PortHour.length)
        let port = sums.addPort()
        for poll in polls {
            let run = UsagePolls.Run(start: 0, end: 1, from: poll.lowerBound * second, until: poll.upperBound * second)
            let rates = UsagePolls(octets: ([1e6], [0]), utilizations: ([1], [0]), ports: [UInt32(port)], runs: [run])
            sums.add(rates, during: 0..<PortHour.length)
        }
        var hours: [PortHour] = []
        sums[port].finish(as: 1, into: &hours) { false }
        let hour = try #require(hours.first)
        return hour.covers[0]
    }

    @Test(arguments: Int64(0)..<20)
    func roundingLosesNoneOfANodesOwnPolls(start: Int64) {
        #expect(seconds(ofPolls: start..<200, read: 0..<200) == Double(200 - start))
        #expect(seconds(ofPolls: start..<200, read: start..<300) == Double(200 - start))
        #expect(seconds(ofPolls: start..<200, read: start..<200) == Double(200 - start))
    }
}
