// Collects live datagrams before they are forwarded to the workers. Each time that messages are sent, some ten threads
// of several processes are woken, which costs as much as processing a hundred datagrams per worker.

package import Datagrams

package final class ForwardingBuffer: DatagramSink {
    /// A third of the time by which a threshold event may be delayed.
    private static let interval = Duration.milliseconds(16)

    package let shardCount: Int
    private let queue = DeferringQueue<[DatagramBatch]>()
    private let stopped = Semaphore()

    package init(before next: any DatagramSink) {
        shardCount = next.shardCount
        startThread(named: "weir-buffer") { [queue, stopped] in
            while let collected = queue.take(interval: ForwardingBuffer.interval) {
                next.accept(Array(collected.joined()))
            }
            stopped.signal()
        }
    }

    package func accept(_ batches: [DatagramBatch]) {
        queue.add(batches, isDeferrable: batches.allSatisfy(\.isDeferrable))
    }

    /// Passes on what has been collected, and ends the thread. Blocks.
    package func stop() {
        queue.close()
        stopped.wait()
    }
}
