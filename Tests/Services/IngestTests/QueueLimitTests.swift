import Testing

@testable import Ingest

@Suite struct QueueLimitTests {
    private static func flow(_ bytesPerSecond: Int, seconds: Int = 3) -> ForwardFlow {
        var flow = ForwardFlow()
        let start = ContinuousClock.now
        for tenth in 0...(10 * seconds) { flow.note(bytesPerSecond / 10, at: start + .milliseconds(100 * tenth)) }
        return flow
    }

    @Test(arguments: [
        // A small network, 200,000 datagrams of 1,200 bytes a second, and the same with little memory or many workers.
        (1_000_000, 8 << 30, 1, 64 << 20), (240_000_000, 8 << 30, 1, 720_000_000),
        (240_000_000, 512 << 20, 1, 512 << 20),
        (240_000_000, 8 << 30, 100, (8 << 30) / 100), (240_000_000, 8 << 30, 1_000, 64 << 20),
    ])
    func threeSecondsOfWhatFlows(bytesPerSecond: Int, memory: Int, workers: Int, expected: Int) {
        let bytes = QueueLimit.time(memory: memory).bytes(flow: Self.flow(bytesPerSecond), workers: workers)
        #expect(abs(Double(bytes) / Double(expected) - 1) < 0.11)
        #expect(QueueLimit.bytes(7).bytes(flow: Self.flow(bytesPerSecond), workers: workers) == 7)
    }

    /// A pause of the senders does not shrink the queue at once.
    @Test func lessIsFollowedSlowly() {
        var flow = Self.flow(1_000_000)
        let before = flow.bytesPerSecond
        let later = ContinuousClock.now + .seconds(60)
        flow.note(0, at: later)
        #expect(flow.bytesPerSecond >= before * 0.89 && flow.bytesPerSecond < before)
    }
}
