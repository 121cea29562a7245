// How many batches may wait for the executors. A long queue absorbs bursts, such as the seconds in which the tables of
// new definitions are allocated. It does not help against lasting overload, and would only delay queries and events.

struct QueueLength {
    /// Unit: batches.
    static let long = 1024, short = 128
    /// Datagrams that exceed a jumbo frame could fill 8 MB per batch. Units: bytes, and batches.
    static let jumboBytes = 9216
    private static let afterOversized = 16
    static let period = Duration.seconds(5)

    private var isOversized = false, wasFull = false
    /// Number of consecutive periods in which the queue was full.
    private var fullPeriods = 0
    /// Jumbo frames take eight times the memory. They shorten the queue until a complete period has passed without any,
    /// after which the unused batches have returned their memory.
    private var periodsSinceJumbo = 2

    var batches: Int {
        isOversized
            ? QueueLength.afterOversized
            : fullPeriods >= 2 || periodsSinceJumbo < 2 ? QueueLength.short : QueueLength.long
    }

    mutating func noteFull() { wasFull = true }

    /// - Parameter byteCount: of the largest datagram of a batch.
    mutating func noteLargest(_ byteCount: Int) {
        if byteCount > ReceiveLoop.headBytes { periodsSinceJumbo = 0 }
        isOversized = byteCount > QueueLength.jumboBytes
    }

    mutating func endPeriod() {
        (fullPeriods, wasFull) = (wasFull ? fullPeriods + 1 : 0, false)
        periodsSinceJumbo += 1
    }
}
