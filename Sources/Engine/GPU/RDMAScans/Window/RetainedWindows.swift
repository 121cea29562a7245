// Retains the windows of a process between requests, until they are idle or memory is short.

internal import History
internal import Synchronization

package final class RetainedWindows: ReaderCache {
    private struct Key: Hashable {
        let source: RDMAScan.Source, archive: UInt64?
    }

    /// Scan threads hold its lock for a whole pass, which saves a copy of the samples. No other thread takes it.
    private final class Slot: Sendable {
        let contents = Mutex<(analysis: UInt64?, window: SampleWindow)>((nil, SampleWindow()))
        let bytes = Atomic(0)
    }

    private struct State {
        var slots: [Key: (slot: Slot, lastUse: Int)] = [:]
        var isExpiring = false
        /// The time, as a number of expiry periods.
        var period = 0
        /// After a release. With their full budget, the windows would reach the memory limit again at once.
        var reducedBudget: (bytes: Int, until: Int)?
    }

    private let state = Mutex(State())
    private let bytesMax: Int

    private static let liveKey = Key(source: .live, archive: nil)
    private static let expiryPeriod = Duration.seconds(30), idlePeriodsMax = 10
    private static let reducedPeriods = 20, reducedBytesMin = 16 << 20

    /// - Parameter bytesMax: for the samples of the live window.
    package init(bytesMax: Int) { self.bytesMax = bytesMax }

    /// - Returns: false if it must be called again.
    func load(_ scope: PassScope, _ context: ScanContext) -> Bool {
        let slot = slot(for: scope)
        let reduced = state.withLock { $0.reducedBudget?.bytes }
        let budget = min(bytesMax, reduced ?? .max) / scope.budgetDivisor
        return slot.contents.withLock { contents in
            guard !context.isCancelled() else { return false }
            if scope.source == .past, contents.analysis != scope.analysis { contents.window = SampleWindow() }
            contents.analysis = scope.analysis
            defer { slot.bytes.store(contents.window.count * SampleWindow.bytesPerSample, ordering: .relaxed) }
            return contents.window.update(to: scope.selection, bins: scope.bins, bytesMax: budget, context)
        }
    }

    /// - Throws: `HistoryError.busy` if the window of this analysis was released or replaced.
    func read<Result: Sendable>(_ scope: PassScope, _ body: (SampleWindow) -> Result) throws -> Result {
        try slot(for: scope).contents.withLock { contents in
            guard contents.analysis == scope.analysis else { throw HistoryError.busy }
            return body(contents.window)
        }
    }

    /// The live window goes last, because the history may no longer have all its samples.
    /// - Returns: whether any memory was released.
    package func release() -> Bool {
        state.withLock { state in
            let sizes = state.slots.mapValues { $0.slot.bytes.load(ordering: .relaxed) }.filter { $0.value > 0 }
            guard let (key, bytes) = sizes.first(where: { $0.key != Self.liveKey }) ?? sizes.first else { return false }
            state.slots[key] = nil
            if key == Self.liveKey {
                state.reducedBudget = (max(bytes / 2, Self.reducedBytesMin), state.period + Self.reducedPeriods)
            }
            return true
        }
    }

    private func slot(for scope: PassScope) -> Slot {
        state.withLock { state in
            let key = Key(source: scope.source, archive: scope.archive)
            let slot = state.slots[key]?.slot ?? Slot()
            state.slots[key] = (slot, state.period)
            if !state.isExpiring { scheduleExpiry() }
            state.isExpiring = true
            return slot
        }
    }

    private func scheduleExpiry() {
        Task.detached { [weak self] in
            repeat { try await Task.sleep(for: Self.expiryPeriod) } while self?.removeIdle() == true
        }
    }

    /// - Returns: whether anything has yet to expire.
    private func removeIdle() -> Bool {
        state.withLock { state in
            state.period += 1
            if state.reducedBudget?.until == state.period { state.reducedBudget = nil }
            let oldest = state.period - Self.idlePeriodsMax
            state.slots = state.slots.filter { $0.value.lastUse >= oldest }
            state.isExpiring = !state.slots.isEmpty || state.reducedBudget != nil
            return state.isExpiring
        }
    }
}

extension ScanContext {
    var rdmaWindows: RetainedWindows {
        get throws {
            guard let windows = ownStore.readerCache as? RetainedWindows else { throw HistoryError.disabled }
            return windows
        }
    }
}
