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
        /// A slot is idle since the first call of `removeExpired` after its last use.
        var slots: [Key: (slot: Slot, idleSince: Duration?)] = [:]
        /// As of the last call of `removeExpired`.
        var now: Duration = .zero
        /// After a release. With their full budget, the windows would reach the memory limit again at once.
        var reducedBudget: (bytes: Int, until: Duration)?
    }

    private let state = Mutex(State())
    private let bytesMax: Int

    private static let liveKey = Key(source: .live, archive: nil)
    private static let idleTimeMax: Duration = .seconds(300)
    private static let reducedTime: Duration = .seconds(600)
    private static let reducedBytesMin: Int = 16 << 20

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
                state.reducedBudget = (max(bytes / 2, Self.reducedBytesMin), state.now + Self.reducedTime)
            }
            return true
        }
    }

    private func slot(for scope: PassScope) -> Slot {
        state.withLock { state in
            let key = Key(source: scope.source, archive: scope.archive)
            let slot = state.slots[key]?.slot ?? Slot()
            state.slots[key] = (slot, nil)
            return slot
        }
    }

    package func removeExpired(at now: Duration) {
        state.withLock { state in
            state.now = now
            if let reduced = state.reducedBudget, reduced.until <= now { state.reducedBudget = nil }
            for (key, entry) in state.slots {
                let idleSince: Duration = entry.idleSince ?? now
                state.slots[key] = now - idleSince <= Self.idleTimeMax ? (entry.slot, idleSince) : nil
            }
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
