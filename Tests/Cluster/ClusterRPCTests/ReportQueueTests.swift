// Reports to the leader: they are kept until it has received them, and sent again on a new stream; beyond the limit, the oldest
// are dropped and counted.

import ShardEngine
import Testing
import Wire

@testable import ClusterRPC

@Suite struct ReportQueueTests {
    @Test func reportsAreToldAgainUntilTaken() {
        var queue = ReportQueue()
        for byte: UInt8 in 1...3 { queue.add([byte]) }
        #expect(queue.takeUnsent().map(\.number) == [1, 2, 3])
        #expect(queue.takeUnsent().isEmpty)
        queue.taken(upTo: 2)
        queue.sendAgain()
        #expect(queue.takeUnsent().map(\.bytes) == [[3]])
    }

    @Test func theOldestGoFirstAndAreCounted() {
        var queue = ReportQueue()
        for _ in 0..<(ReportQueue.countMax + 5) { queue.add([0]) }
        #expect(queue.lost == 5)
        #expect(queue.takeUnsent().first?.number == 6)
    }

    @Test func theLeaderLearnsWhatWasDropped() {
        var queue = ReportQueue()
        for _ in 0..<(ReportQueue.countMax + 5) { queue.add(Outbox(eventsLost: 2).encoded(.tagged)) }
        queue.taken(upTo: queue.takeUnsent().last?.number ?? 0)
        #expect(queue.takeUnsent().map(\.bytes) == [Outbox(eventsLost: 10).encoded(.tagged)])
    }

    @Test func droppedCountsWithoutAGapLeaveNone() {
        var queue = ReportQueue()
        let report = Outbox(eventsLost: 1, flowsLost: 1, gaps: Outbox.Gaps()).encoded(.tagged)
        for _ in 0...ReportQueue.countMax { queue.add(report) }
        queue.taken(upTo: queue.takeUnsent().last?.number ?? 0)
        #expect(queue.takeUnsent().map(\.bytes) == [report])
    }
}

@Suite struct PeerAddressTests {
    @Test(arguments: ["10.0.0.1:7343", "[2001:db8::1]:1", "node-1.example:65535"]) func comesBack(text: String) throws {
        #expect(try #require(PeerAddress(text)).description == text)
    }

    @Test(arguments: ["", "host", ":1", "host:0", "host:65536", "host:x", "[]:1"]) func isRefused(text: String) {
        #expect(PeerAddress(text) == nil)
    }
}
