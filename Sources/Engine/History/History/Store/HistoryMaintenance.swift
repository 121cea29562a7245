// Background work on the history, which would delay ingest if the executors did it: rollups of port counters, and pins.

internal import Bytes
internal import Synchronization

/// Used by one thread.
package final class HistoryMaintenance {
    let store: HistoryStore
    let recorder: Recorder
    private let pins: PinCopier
    private var usage: UsageRecorder
    private var lastAgeCheck: Int64 = 0
    /// The number of ports in the latest rollup.
    var rolledPortCount = 0
    /// By tier.
    var rollupSteps = Layer.portSteps.map { _ in RollupStep() }
    var protectedUsagePeriod: Int64 = UsageProtection.period

    /// Datagrams from other ingest nodes may be this much older than the newest one.
    private static let lateness = 3 * second
    /// A slow layer is compacted after this time, which bounds its journal on disk.
    private static let pendingAgeMax = 600 * second
    /// A check reads from every pending block.
    private static let ageCheckInterval = 5 * second

    package init(_ store: HistoryStore) {
        self.store = store
        recorder = Recorder(store)
        pins = PinCopier(recorder)
        usage = UsageRecorder(recorder)
    }

    /// - Parameter isLast: whether nothing may be postponed.
    package func run(isLast: Bool = false) {
        store.memory.discardUnused(beyond: store.unusedBytes)
        guard let now = store.seen?.upperBound else { return }
        store.withCoverage { _, _ in }
        let settled = max(0, now - HistoryMaintenance.lateness)
        for tier in Layer.portSteps.indices.dropFirst() { rollUp(tier, until: settled) }
        pins.run(settled: settled, now: now, isLast: isLast)
        usage.run(until: settled)
        guard now - lastAgeCheck >= HistoryMaintenance.ageCheckInterval else { return }
        lastAgeCheck = now
        store.protectUsage(for: protectedUsagePeriod)
        store.compact { $0.contains { now - ($0.firstArrival ?? now) > HistoryMaintenance.pendingAgeMax } }
    }
}
