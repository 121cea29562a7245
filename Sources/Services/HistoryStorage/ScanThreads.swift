// Runs the scans of one process, each on a thread of its own at a low priority, so that they delay neither ingest nor
// live queries. They also give way to live data in memory: few run at a time, and they are aborted before anything is
// evicted.

internal import Clocks
internal import Datagrams
internal import Glibc
internal import History
internal import Synchronization

package final class ScanThreads: Sendable {
    private struct State {
        /// Scans that are running or waiting.
        var count = 0
        /// Those of them that need memory.
        var largeCount = 0
        /// By the monotonic clock.
        var lastEnd: Int64?
        var isSuspended = false
    }

    private let state = Mutex(State())
    private let slots = Semaphore()
    /// Incremented to abort all scans.
    private let generation = Atomic(0)

    /// From all coordinators together.
    private static let countMax = 2 * HistoryCoordinator.queriesMax
    /// The tables of a large scan take 50 MB, and all scans together should stay within a fifth of the memory.
    private static let memoryPerScan = 256 << 20
    /// How long the result of a scan stays in memory while its response is written. Unit: nanoseconds.
    private static let resultLifetime: Int64 = 500_000_000

    /// Notifications wait for their queries, so these must not wait long for another scan. Unit: nanoseconds.
    private static let waitMax: Int64 = 5_000_000_000

    /// - Parameter processMemoryMax: the limit of the process in bytes.
    init(processMemoryMax: Int) {
        for _ in 0..<min(max(1, processMemoryMax / ScanThreads.memoryPerScan), ScanThreads.countMax) { slots.signal() }
    }

    /// Runs a scan as soon as there is memory for it.
    /// - Parameters:
    ///   - needsMemory: false for a small request, which neither waits nor is aborted.
    ///   - body: gets a function that says whether to stop.
    /// - Throws: `HistoryError.busy` if there are too many scans, or if this one was aborted.
    package func run<Response: Sendable>(
        needsMemory: Bool,
        _ body: @escaping @Sendable (_ isCancelled: @escaping @Sendable () -> Bool) throws -> Response
    ) async throws -> Response {
        // A replay waits for its step anyway, and a thread costs more than a small request.
        if !needsMemory, ReservedExecutor.ofStep != nil { return try body { false } }
        let admitted = try state.withLock { state in
            guard state.count < ScanThreads.countMax, !(needsMemory && state.isSuspended) else {
                throw HistoryError.busy
            }
            state.count += 1
            if needsMemory { state.largeCount += 1 }
            return generation.load(ordering: .relaxed)
        }
        defer {
            state.withLock { state in
                state.count -= 1
                if needsMemory { (state.largeCount, state.lastEnd) = (state.largeCount - 1, monotonicNow) }
            }
        }
        let cancellation = Flag()
        let isCancelled: @Sendable () -> Bool = { [self] in
            cancellation.isSet.load(ordering: .relaxed)
                || (needsMemory && generation.load(ordering: .relaxed) != admitted)
        }
        let response: Response = try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                startThread(named: "weir-scan") { [self] in
                    lowerThreadPriority()
                    guard !needsMemory || takeSlot(unless: isCancelled) else {
                        return continuation.resume(throwing: HistoryError.busy)
                    }
                    defer { if needsMemory { slots.signal() } }
                    continuation.resume(with: Result { try body(isCancelled) })
                }
            }
        } onCancel: {
            cancellation.isSet.store(true, ordering: .relaxed)
        }
        // A scan that was stopped returns a partial result.
        try Task.checkCancellation()
        guard !isCancelled() else { throw HistoryError.busy }
        return response
    }

    private func takeSlot(unless isCancelled: () -> Bool) -> Bool {
        let deadline = monotonicNow + ScanThreads.waitMax
        while !isCancelled(), monotonicNow < deadline { if slots.wait(atMost: .milliseconds(50)) { return true } }
        return false
    }

    /// Aborts the scans at the memory limit, and refuses new ones until ``resume()``: they could postpone eviction
    /// indefinitely.
    /// - Returns: whether scans may still hold memory that they are about to release.
    package func suspend() -> Bool {
        state.withLock { state in
            generation.add(1, ordering: .relaxed)
            state.isSuspended = true
            return state.largeCount > 0 || state.lastEnd.map { monotonicNow - $0 < ScanThreads.resultLifetime } == true
        }
    }

    package func resume() { state.withLock { $0.isSuspended = false } }
}

func lowerThreadPriority() {
    // On Linux this affects only the calling thread.
    let thread = __priority_which_t(PRIO_PROCESS.rawValue)
    setpriority(thread, 0, min(19, getpriority(thread, 0) + 5))
}

private final class Flag: Sendable {
    let isSet = Atomic(false)
}
