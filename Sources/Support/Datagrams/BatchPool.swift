// The reused batches of a source of datagrams.

internal import Synchronization

/// A limited number of batches. When all are in use, sources wait: so the pool limits the queue between a source and
/// the owners, and the kernel counts what it then drops.
package final class BatchPool: Sendable {
    private let batches = Mutex(State())
    private let available = Semaphore()
    private let limit: Int, capacityBytes: Int, envelopesPerBatch: Int

    private struct State {
        var free: [DatagramBatch] = []
        var made = 0
        /// Numbers of batches at the start of `free`: those without memory, and those not used since `releaseUnused`.
        var released = 0, unused = 0
        /// Number of waiting threads, and the waiting tasks.
        var waiting = 0
        var suspended: [CheckedContinuation<DatagramBatch, Never>] = []
    }

    package init(batches limit: Int, capacityBytes: Int, envelopesPerBatch: Int) {
        self.limit = limit
        self.capacityBytes = capacityBytes
        self.envelopesPerBatch = envelopesPerBatch
    }

    /// Returns an empty batch, and blocks until there is one. Must not be called from a task.
    /// - Parameter inUseMax: also blocks while so many batches are in use.
    package func take(inUseMax: Int = .max) -> DatagramBatch {
        while true {
            if let batch = takeFree(inUseMax) { return batch }
            available.wait()
        }
    }

    /// Takes a batch; the task is suspended until there is one.
    package func takeSuspending() async -> DatagramBatch {
        await withCheckedContinuation { continuation in
            let batch = batches.withLock { state in
                let batch = free(&state)
                if batch == nil { state.suspended.append(continuation) }
                return batch
            }
            if let batch { continuation.resume(returning: batch) }
        }
    }

    /// Returns an empty batch, or nil instead of waiting. A source that holds a batch must not wait for another.
    package func takeIfFree(inUseMax: Int = .max) -> DatagramBatch? {
        batches.withLock { $0.made - $0.free.count < inUseMax ? free(&$0) : nil }
    }

    /// Whether fewer than half of the batches are in use, so that the rest can absorb a burst.
    package func hasSpare(inUseMax: Int = .max) -> Bool {
        batches.withLock { $0.made - $0.free.count < min(limit, inUseMax) / 2 }
    }

    /// Returns the memory of batches that have not been used since the last call to the kernel.
    package func releaseUnused() {
        batches.withLock { state in
            for batch in state.free[state.released..<state.unused] { batch.releaseMemory() }
            (state.released, state.unused) = (state.unused, state.free.count)
        }
    }

    private func takeFree(_ inUseMax: Int) -> DatagramBatch? {
        batches.withLock { state in
            let batch = state.made - state.free.count < inUseMax ? free(&state) : nil
            if batch == nil { state.waiting += 1 }
            return batch
        }
    }

    private func free(_ state: inout State) -> DatagramBatch? {
        if let batch = state.free.popLast() {
            (state.released, state.unused) = (
                min(state.released, state.free.count), min(state.unused, state.free.count)
            )
            return batch
        }
        guard state.made < limit else { return nil }
        state.made += 1
        return DatagramBatch(capacityBytes: capacityBytes, envelopes: envelopesPerBatch, pool: self)
    }

    package func giveBack(_ batch: DatagramBatch) {
        batch.empty()
        let (suspended, isAwaited) = batches.withLock { state -> (CheckedContinuation<DatagramBatch, Never>?, Bool) in
            if !state.suspended.isEmpty { return (state.suspended.removeFirst(), false) }
            state.free.append(batch)
            guard state.waiting > 0 else { return (nil, false) }
            state.waiting -= 1
            return (nil, true)
        }
        suspended?.resume(returning: batch)
        if isAwaited { available.signal() }
    }
}
