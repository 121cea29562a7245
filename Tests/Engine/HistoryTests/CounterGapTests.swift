// Which differences of counters are traffic.

import Bytes
import Testing

@testable import Billing
@testable import History

@Suite struct CounterGapTests {
    /// The last poll was at second 1,000 with 1e9 octets, and polls resume at second 1,100.
    @Test(
        arguments: [
            (1.5e9, 0, 0.5e9), (1e9 - 10, 0, 0),
            // Only the agent has restarted; the switch has rebooted.
            (1.5e9, 1_050, 0.5e9), (2e8, 1_050, 2e8),
            // The counters were cleared; they have jumped; they are those of another switch.
            (2e8, 0, nil), (5e13, 0, nil), (9e9, 1_050, nil),
        ] as [(Double, Int64, Double?)])
    func volume(octets: Double, boot: Int64, expected: Double?) {
        let resumption = Resumption(
            port: PortID(agent: IPAddress(v4: 1), ifIndex: 1),
            counters: CounterValue(time: 1_100 * second, octets: OctetCounts(octets, 0)),
            bootTime: boot * second, rateMax: 1e8)
        let gap = CounterGap(from: CounterValue(time: 1_000 * second, octets: OctetCounts(1e9, 0)), to: resumption)
        #expect(gap.map { Double($0.input) * Double($0.interval.count) / 1e9 } == expected)
    }

    /// The gap begins with the poll at second 1,000. The worker that had the shard from second 1,008 has returned.
    @Test(arguments: [(true, 1_000), (false, 1_008)] as [(Bool, Int64)])
    func theFirstPollOfAReturnedWorkerCountsOnce(isUndivided: Bool, start: Int64) throws {
        let resumption = Resumption(
            port: PortID(agent: IPAddress(v4: 1), ifIndex: 1),
            counters: CounterValue(time: 1_100 * second, octets: OctetCounts(2e9, 0)), bootTime: 0, rateMax: 1e8)
        let last = CounterValue(time: 1_000 * second, octets: OctetCounts(1e9, 0))
        let gap = try #require(CounterGap(from: last, to: resumption))
        let hours: Intervals? = isUndivided ? Intervals(0..<PortHour.length) : nil
        let polled = gap.polledTimes(returned: Intervals(1_008 * second..<1_100 * second), undividedHours: hours)
        #expect(polled == Intervals(start * second..<1_100 * second))
        #expect(gap.polledTimes(returned: Intervals(), undividedHours: hours).isEmpty)
    }

    /// Of 120 polls at 1 Gbit/s, some consecutive ones have ten times that rate.
    @Test(
        arguments: [(1, false, 3_570), (2, false, 3_540), (2, true, 3_600), (60, false, 3_600)]
            as [(Int64, Bool, Double)])
    func jumps(count: Int64, isVirtual: Bool, seconds: Double) throws {
        var sums = HourSums(hour: 0..<PortHour.length, counted: 0..<PortHour.length)
        let port = sums.addPort()
        for poll in 0..<Int64(120) {
            let percent: Float = (50..<50 + count).contains(poll) ? 1_000 : 10
            let interval = (0..<30 * second).shifted(by: 30 * second * poll)
            let run = UsagePolls.Run(start: 0, end: 1, from: interval.lowerBound, until: interval.upperBound)
            let polls = UsagePolls(
                octets: ([percent * 1.25e6], [0]), utilizations: ([percent], [0]), ports: [UInt32(port)], runs: [run])
            sums.add(polls, during: interval)
        }
        var hours: [PortHour] = []
        sums[port].finish(as: 1, into: &hours) { isVirtual }
        let hour = try #require(hours.first)
        #expect(PortHour.slots.reduce(0) { $0 + hour.covers[$1].seconds } == seconds)
    }
}
