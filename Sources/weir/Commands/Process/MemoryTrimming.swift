// Returning memory to the system. The allocator keeps what is freed for later use: after a burst of large answers that would be many
// times what the process needs.

internal import Datagrams
internal import Transport

/// Amount of released memory after which trimming is worthwhile. Unit: bytes.
private let worthwhileBytes = 16 << 20

/// Trims the allocator's memory after large requests and responses, until the task is cancelled.
func trimMemory(after server: HTTPServer) -> Task<Void, Never> {
    Task {
        var trimmedBytes = 0
        while (try? await Task.sleep(for: .seconds(5))) != nil {
            let releasedBytes = server.counters.releasedBytes
            guard releasedBytes - trimmedBytes >= worthwhileBytes else { continue }
            trimmedBytes = releasedBytes
            ProcessMemory.release()
        }
    }
}
