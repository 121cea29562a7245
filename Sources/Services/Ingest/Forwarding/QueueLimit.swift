// How much may wait for a slow worker. By default that is a time, since a queue that is long enough for a small network
// is full within a moment in a large one.

package enum QueueLimit: Sendable {
    /// Unit: bytes.
    case bytes(Int)
    /// Three seconds of what flows now: from half of it on datagrams are thinned, so that a pause of a second costs
    /// nothing. The queues of all workers together take at most `memory`. Unit: bytes.
    case time(memory: Int)

    private static let seconds = 3.0
    /// Unit: bytes.
    private static let least = 64 << 20

    /// The size up to which batches share a message. Downsampling adapts once per message, so a queue must hold many.
    /// Unit: bytes.
    var messageBytes: Int { min(1 << 20, bytes(flow: ForwardFlow(), workers: 1) / 32) }

    /// Unit: bytes.
    func bytes(flow: ForwardFlow, workers: Int) -> Int {
        switch self {
        case .bytes(let bytes): return bytes
        case .time(let memory):
            let wanted = Int(min(flow.bytesPerSecond * QueueLimit.seconds, 1e15))
            return max(QueueLimit.least, min(wanted, memory / max(1, workers)))
        }
    }
}

/// What flows to a worker, or would if nothing were thinned.
struct ForwardFlow: Sendable {
    /// Follows more at once, and less slowly.
    private(set) var bytesPerSecond = 0.0
    private var begin: ContinuousClock.Instant?
    private var byteCount = 0

    mutating func note(_ bytes: Int, at now: ContinuousClock.Instant) {
        byteCount += bytes
        guard let begin else {
            self.begin = now
            return
        }
        let seconds = begin.duration(to: now) / .seconds(1)
        guard seconds >= 1 else { return }
        bytesPerSecond = max(Double(byteCount) / seconds, bytesPerSecond * 0.9)
        (self.begin, byteCount) = (now, 0)
    }
}
