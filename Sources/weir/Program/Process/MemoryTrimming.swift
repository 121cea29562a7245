// Returning memory to the system. The allocator keeps what is freed for later use: after a burst of large answers that
// would be many times what the process needs.

internal import Datagrams
internal import Supervision
internal import Synchronization
internal import Transport

/// Amount of released memory after which trimming is worthwhile. Unit: bytes.
private let worthwhileBytes = 16 << 20
/// An estimate, because a request that gets no response releases no counted memory. 128 of them are worth a trim.
private let bytesPerCancelledRequest: Int = 128 << 10

/// Trims the allocator's memory after large requests and responses, and after many that were cancelled.
func memoryTrimmingJob(after server: HTTPServer) -> Job {
    let state = Mutex((trimmedBytes: 0, trimsLeft: 0))
    return Job("memory-trimming", every: .seconds(5)) { _ in
        let counters: HTTPServerCounters = server.counters
        // A refusal counts as a sent message, although its request does not count as received.
        let requestCount: Int = counters.messagesReceived + counters.refused.values.reduce(0, +)
        let cancelledCount: Int = max(0, requestCount - counters.messagesSent - counters.requestsInFlight)
        let releasedBytes: Int = counters.releasedBytes + cancelledCount * bytesPerCancelledRequest
        state.withLock { state in
            // Several times: on a busy machine, cancelled requests free their memory long after it was counted as
            // released.
            if releasedBytes - state.trimmedBytes >= worthwhileBytes { state = (releasedBytes, 4) }
            guard state.trimsLeft > 0 else { return }
            state.trimsLeft -= 1
            ProcessMemory.release()
        }
    }
}

/// A leader replaces the ports of its devices all the time, which leaves holes in the heap.
func heapTrimmingJob() -> Job {
    let trimmedSize = Mutex(0)
    return Job("heap-trimming", every: .seconds(2)) { _ in
        trimmedSize.withLock { size in
            size = min(size, ProcessMemory.resident)
            guard ProcessMemory.resident - size >= worthwhileBytes else { return }
            ProcessMemory.release()
            size = ProcessMemory.resident
        }
    }
}
