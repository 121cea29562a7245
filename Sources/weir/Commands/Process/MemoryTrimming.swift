// Returning memory to the system. The allocator keeps what is freed for later use: after a burst of large answers that would be many
// times what the process needs.

internal import Datagrams
internal import Supervision
internal import Synchronization
internal import Transport

/// Amount of released memory after which trimming is worthwhile. Unit: bytes.
private let worthwhileBytes = 16 << 20

/// Trims the allocator's memory after large requests and responses.
func memoryTrimmingJob(after server: HTTPServer) -> Job {
    let trimmedBytes = Atomic(0)
    return Job("memory-trimming", every: .seconds(5)) { _ in
        let releasedBytes = server.counters.releasedBytes
        guard releasedBytes - trimmedBytes.load(ordering: .relaxed) >= worthwhileBytes else { return }
        trimmedBytes.store(releasedBytes, ordering: .relaxed)
        ProcessMemory.release()
    }
}
