// Jobs wait only while all of them may, and none is lost or reordered. An interval of a day stands for "never by
// itself".

import Datagrams
import Testing

@Suite(.timeLimit(.minutes(15))) struct DeferringQueueTests {
    private static let day = Duration.seconds(86_400)
    private let queue = DeferringQueue<Int>()

    /// All that a thread takes until the queue is closed.
    private func taken(interval: Duration) -> AsyncStream<[Int]>.Iterator {
        let (stream, continuation) = AsyncStream.makeStream(of: [Int].self)
        startThread(named: "taker") { [queue] in
            while let jobs = queue.take(interval: interval) { continuation.yield(jobs) }
            continuation.finish()
        }
        return stream.makeAsyncIterator()
    }

    @Test func deferredUntilAnUrgentJobOrTheEnd() async {
        var taken = taken(interval: Self.day)
        queue.add(0, isDeferrable: true)
        #expect(await taken.next() == [0], "a job after a silence does not wait")
        for job in 1...10_000 { queue.add(job, isDeferrable: job < 10_000) }
        #expect(await taken.next() == Array(1...10_000))
        queue.add(-1, isDeferrable: true)
        queue.close()
        #expect(await taken.next() == [-1])
        #expect(await taken.next() == nil)
    }

    @Test func deferredJobsRunAfterTheInterval() async {
        var taken = taken(interval: .milliseconds(20))
        let start = ContinuousClock.now
        for job in 0...3 {
            queue.add(job, isDeferrable: true)
            #expect(await taken.next() == [job])
        }
        #expect(start.duration(to: .now) >= .milliseconds(60))
        queue.close()
    }

    /// Each job is added while the thread goes to sleep after the one before.
    @Test(arguments: [false, true]) func noWakeUpIsLost(isDeferrable: Bool) async {
        var taken = taken(interval: isDeferrable ? .microseconds(20) : Self.day)
        for job in 0..<5_000 {
            queue.add(job, isDeferrable: isDeferrable)
            #expect(await taken.next() == [job])
        }
        queue.close()
    }
}
