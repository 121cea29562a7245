// A sample counts once, whatever datagrams it arrives in. Genuine samples with repeated numbers all count.

import Bytes
import DatagramBuilding
import SFlow
import Testing

@testable import ShardEngine

@Suite struct SampleCopies {
    private let sender = Sender()

    private var counted: UInt64 { sender.shard.counters.flowSamples }

    private func sample(_ number: UInt32, from: UInt32 = 1) -> Framed {
        .sampled(number, .port(1), input: 1, output: 1 + from, pool: number &* 1_000)
    }

    private func send(
        _ samples: [Framed], from source: UInt32 = 1, number: UInt32, second: UInt32, subAgent: UInt32 = 0
    ) {
        sender.udpSource = IPAddress(v4: 0xC000_0200 + source)
        sender.sendRaw(Datagram(subAgent: subAgent, sequence: number, uptime: 86_400_000 + 1_000 * second, samples))
    }

    /// The first copy counts, because nothing was remembered before it.
    @Test(arguments: [1, 2] as [UInt32], [50, 5_000_000, 0 &- 70_000] as [UInt32])
    func copiesWithTheirOwnDatagramNumbers(source: UInt32, offset: UInt32) {
        for second: UInt32 in 1...200 {
            sender.wait(1)
            // The sample numbers wrap.
            let samples = [sample(2 * second &- 101), sample(2 * second &- 100)].filter {
                $0.body[0..<4] != [0, 0, 0, 0]
            }
            send(samples, number: second, second: second)
            send(samples, from: source, number: second &+ offset, second: second)
        }
        #expect(counted == 399 + 2)
        #expect(sender.view()?.agent.sharedBy == [])
    }

    @Test(arguments: [1, 2] as [UInt32])
    func collectorsShareTheDatagramNumbers(source: UInt32) {
        for second: UInt32 in 1...100 {
            sender.wait(1)
            send([sample(second)], number: 2 * second, second: second)
            send([sample(second)], from: source, number: 2 * second + 1, second: second)
        }
        #expect(counted == 100 + 1)
        #expect(sender.view()?.agent.statistics.lost == 0)
    }

    @Test func eitherFeedIsFasterOrLosesDatagrams() {
        for second: UInt32 in 1...100 {
            sender.wait(1)
            let samples = [
                sample(second), .counters(second, .port(1), [.interface(1, inOctets: UInt64(second) * 500)]),
            ]
            var feeds: [UInt32] = second % 2 == 1 ? [1, 2] : [2, 1]
            if second % 7 == 0 { feeds.removeLast() }
            for feed in feeds { send(samples, from: feed, number: feed * 1_000_000 + second, second: second) }
        }
        #expect(counted == 100 + 1)
        #expect(sender.view()?.agent.sharedBy == [])
        #expect(sender.number("ifinoctets", at: .port(1)) == 500)
    }

    @Test func copiesArePackedDifferently() {
        for second: UInt32 in 1...100 {
            sender.wait(1)
            send([sample(2 * second), sample(2 * second + 1)], number: second, second: second)
            send([sample(2 * second + 1), sample(2 * second + 2)], from: 2, number: 5_000_000 + second, second: second)
        }
        #expect((201...203).contains(counted))
    }

    @Test func aMovedShardKnowsTheOriginals() throws {
        for second: UInt32 in 1...10 {
            send([sample(second)], number: second, second: second)
            if second < 10 { send([sample(second)], from: 2, number: 5_000_000 + second, second: second) }
        }
        let moved = Shard()
        try moved.restore(ShardSnapshot(of: sender.shard).pieces)
        let copy = Datagram(sequence: 5_000_010, uptime: 86_410_000, [sample(10)]).bytes
        moved.ingest(copy.span.bytes, udpSource: IPAddress(v4: 0xC000_0202), arrival: sender.now)
        #expect(moved.counters.flowSamples == counted)
    }

    /// All packets are equal.
    @Test(arguments: [[0, 0, 0], [7, 7, 7], [1, 2, 3], [3, 1, 2]] as [[UInt32]])
    func everyDatagramHasTheSameNumbers(numbers: [UInt32]) {
        for number: UInt32 in 1...50 { send(numbers.map { sample($0) }, number: number, second: number / 10) }
        #expect(counted == 150)
    }

    @Test func samplesShareTheirNumber() {
        for number: UInt32 in 1...60 {
            send([sample(number / 3), sample(number / 3)], number: number, second: number / 3)
        }
        #expect(counted == 120)
    }

    @Test func twoDevicesAndTwoSubAgentsHaveTheSameNumbers() {
        for second: UInt32 in 1...50 {
            sender.wait(1)
            send([sample(second)], number: second, second: second)
            send([sample(second, from: 2)], from: 2, number: 5_000_000 + second, second: second)
            send([sample(second)], number: second, second: second, subAgent: 1)
        }
        #expect(counted == 150)
        #expect(sender.view()?.agent.sharedBy.count == 2)
    }

    @Test func twoDevicesHaveAnEqualIdlePort() {
        for second: UInt32 in 1...50 {
            sender.wait(1)
            for device: UInt32 in 1...2 {
                let number: UInt32 = device * 1_000_000 + 2 * second
                send([sample(second, from: device)], from: device, number: number, second: second)
                send([.counters(second, .port(2), [.interface(2)])], from: device, number: number + 1, second: second)
            }
        }
        #expect(counted == 100 && sender.view()?.agent.sharedBy.count == 2)
    }

    @Test func reorderingAloneRemembersNothing() {
        for number: UInt32 in [1, 2, 4, 3, 5, 8, 6, 7] { send([sample(number)], number: number, second: number) }
        #expect(counted == 8 && sender.view()?.agent.recentSamples == nil)
    }

    @Test func aRebootRemembersNothing() {
        for number: UInt32 in [100, 101, 102, 1, 2, 3] { send([sample(number)], number: number, second: number) }
        #expect(counted == 6 && sender.view()?.agent.recentSamples == nil)
    }

    @Test(arguments: [1, 2] as [UInt32])
    func copiesBeginAtAnAgentThatAlwaysRepeatsANumber(source: UInt32) {
        for number: UInt32 in 1...1_500 {
            let constant: Framed = .counters(7, .port(2), [.interface(2)])
            send([sample(number), constant], number: number, second: number)
            if number > 1_200 { send([sample(number)], from: source, number: 5_000_000 + number, second: number) }
        }
        #expect((1_500...1_564).contains(counted))
    }

    /// Sends one sample per second, and the same again after a delay.
    private func sendTwice(
        _ seconds: ClosedRange<UInt32>, delay: UInt32, from source: UInt32, offset: UInt32, start: UInt32 = 100
    ) {
        for second in seconds {
            sender.wait(1)
            send([sample(second)], number: second, second: second)
            guard second > start + delay else { continue }
            let sent: UInt32 = second - delay
            send([sample(sent)], from: source, number: sent &+ offset, second: sent)
        }
    }

    /// The copies that are under way at first count, because nothing was remembered before them.
    @Test(arguments: [45, 120, 600] as [UInt32], [[2, 0], [2, 5_000_000], [1, 0], [1, 5_000_000]] as [[UInt32]])
    func delayedCopies(delay: UInt32, feed: [UInt32]) {
        let settled: UInt32 = 300 + 3 * delay
        sendTwice(1...settled, delay: delay, from: feed[0], offset: feed[1])
        let before: UInt64 = counted
        print("delay \(delay), feed \(feed): \(before - UInt64(settled)) copies have counted")
        #expect(before >= settled && before <= settled + 2 * delay + 64)
        sendTwice(settled + 1...settled + 400, delay: delay, from: feed[0], offset: feed[1])
        #expect(counted == before + 400 && sender.view()?.agent.sharedBy == [])
    }

    @Test(arguments: [45, 120, 600] as [UInt32], [0, 5_000_000] as [UInt32])
    func copiesUnderWayFromAnotherSourceAreKnownByTheirNumbers(delay: UInt32, offset: UInt32) {
        let end: UInt32 = 900 + 2 * delay
        sendTwice(1...end, delay: delay, from: 2, offset: offset, start: 700)
        #expect(counted >= end && counted <= end + 3)
        #expect(sender.view()?.agent.sharedBy == [])
    }

    @Test func aWrongPresumptionEndsAfterItsDelay() {
        for second: UInt32 in 1...700 {
            sender.wait(1)
            send([sample(second)], number: second, second: second)
            if second > 300 { send([sample(second - 40, from: 2)], from: 2, number: second - 40, second: second - 40) }
        }
        #expect(counted == 700 + 400 - 40 && sender.view()?.agent.sharedBy.count == 2)
    }

    @Test func aDelayedFeedCountsOnceTheOriginalsStop() {
        sendTwice(1...500, delay: 120, from: 2, offset: 0)
        let before: UInt64 = counted
        for second: UInt32 in 381...600 {
            sender.wait(1)
            send([sample(second)], from: 2, number: second, second: second)
        }
        #expect(counted == before + 100)
    }

    @Test func aRestartAndReorderingBesideADelayedFeedLoseNothing() {
        sendTwice(1...700, delay: 120, from: 1, offset: 5_000_000)
        let before: UInt64 = counted
        for second: UInt32 in Array(702...720) + [701] {
            sender.wait(1)
            send([sample(second)], number: second, second: second)
        }
        for second: UInt32 in 1...800 {
            sender.wait(1)
            send([sample(second)], number: second, second: second)
        }
        #expect(counted == before + 20 + 800)
    }

    @Test func aDeviceThatHasBootedLaterIsNoDelayedFeed() {
        for second: UInt32 in 121...700 {
            sender.wait(1)
            send([sample(second)], number: second, second: second)
            send([sample(second - 120, from: 2)], from: 2, number: second - 120, second: second - 120)
        }
        #expect(counted == 2 * 580)
    }

    @Test func aCaptureThatIsReplayedInALoopIsNoDelayedFeed() {
        for _ in 1...4 {
            for second: UInt32 in 100...199 {
                sender.wait(1)
                send([sample(second)], number: second, second: second)
            }
        }
        #expect(counted == 400)
    }

    @Test func aMovedShardKnowsTheDelayedFeed() throws {
        sendTwice(1...500, delay: 120, from: 2, offset: 0)
        let moved = Shard()
        try moved.restore(ShardSnapshot(of: sender.shard).pieces)
        let copy = Datagram(sequence: 381, uptime: 86_781_000, [sample(381)]).bytes
        moved.ingest(copy.span.bytes, udpSource: IPAddress(v4: 0xC000_0202), arrival: sender.now)
        #expect(moved.counters.flowSamples == counted)
    }

    @Test func restartsAndReordering() {
        for _ in 1...4 {
            for number: UInt32 in [1, 2, 4, 3, 5, 6, 7, 8, 9, 10] {
                sender.wait(1)
                send([sample(number)], number: number, second: number)
            }
        }
        #expect(counted == 40)
    }
}
