// The leader's housekeeping in the store: garbage collection, compaction, and a reserve of free space that only
// mitigations, the shard map and the election may use up. A full etcd rejects all of these.

internal import Clocks
package import ClusterStore
internal import Definitions
internal import Logging

/// The state of the store as the leader last saw it.
package struct StoreStatus: Sendable {
    /// nil if the store does not report it.
    package var usage: StoreUsage?
    package var isMaintenanceFailing = false
    /// Size of the definitions that workers receive.
    package var definitionBytes = 0
    package static let definitionBytesMax = DefinitionSections.bytesMax(of: .analytics)
}

extension StoreUsage {
    package var reservedBytes: Int { min(capacityBytes / 5, 256 << 20) }
    var isLow: Bool { freeBytes < 2 * reservedBytes }
    /// Below this usage, operators retain etcd's history for recovery.
    var compactionThresholdBytes: Int { min(capacityBytes / 4, 128 << 20) }
    var needsCompaction: Bool { usedBytes > compactionThresholdBytes }
}

actor StoreMaintenance {
    static let interval = Duration.seconds(10)
    /// Every this many passes, chunks are checked without a preceding write, and a store of unknown size is compacted.
    private static let passesPerFullPass = 30
    /// Upper bound of the space that a write takes beside its value, for partly filled pages.
    private static let overheadBytes = 16 << 10
    private static let writeAmplification = 3
    /// etcd's usage includes a write only after its next commit; this is the default of `--backend-batch-interval`.
    private static let commitInterval = Duration.milliseconds(100)
    /// Rejected writes are retried several times per second, which must not cause as many compactions.
    private static let retryInterval = Duration.seconds(1)

    private let store: any ClusterStore
    /// That of the definitions; nil unless this coordinator leads.
    private var writer: DocumentWriter?
    private let logger: Logger
    private(set) var status = StoreStatus()
    /// Upper bound of the space taken since `status.usage` was measured.
    private var writtenBytes = 0
    private var hasGarbage = true
    private var passCount = 0
    private var lastCompaction = CompactionResult.unnecessary
    private var wasLow = false
    /// When the last pass of this leader term ended.
    private var lastPass: ContinuousClock.Instant?
    private var isReclaiming = false
    private let reclaimed = ChangeSignal()

    init(store: any ClusterStore, logger: Logger) {
        self.store = store
        self.logger = logger
    }

    func beginTerm(writer: DocumentWriter) {
        self.writer = writer
        hasGarbage = true
        // Another leader may have written since.
        lastPass = nil
    }

    func endTerm() { writer = nil }

    func noteWrite() { hasGarbage = true }

    /// Accounts for a write, or rejects it if it would leave less than a share of the reserve free even after
    /// reclaiming space.
    func admit(_ byteCount: Int, reserveShare: Double) async throws(StoreFault) {
        let needed = byteCount + byteCount / 4 + StoreMaintenance.overheadBytes
        func isShort() -> Bool {
            status.usage.map { Double($0.freeBytes - writtenBytes - needed) < Double($0.reservedBytes) * reserveShare }
                ?? false
        }
        // Mitigations never wait for housekeeping.
        if reserveShare > 0 {
            if lastPass == nil { try? await measure() }
            if isPassDue || isShort() { await waitUntilReclaimed() }
            if isPassDue || isShort() && mayHaveChanged { await reclaim(isUrgent: isShort()) }
            if isShort(), let usage = status.usage {
                throw StoreFault(
                    .tooLarge,
                    "the store has \(usage.freeBytes) bytes free, this change needs \(needed), and "
                        + "\(usage.reservedBytes) are reserved for DDoS mitigation; delete definitions, or compact or "
                        + "enlarge the store")
            }
            if let usage = status.usage, usage.allocatedBytes + min(needed, store.valueBytesMax) > usage.capacityBytes {
                throw StoreFault(
                    .tooLarge, "the database file of etcd has nearly reached its quota; run etcdctl defrag")
            }
        }
        writtenBytes += needed
    }

    /// A burst of writes cannot wait for the periodic pass, or until space is short. etcd's file never shrinks, and a
    /// large value needs contiguous free pages, so the file grows a little each time it is nearly full, and finally
    /// reaches the quota.
    private var isPassDue: Bool {
        mayHaveFilledFile || status.usage.map { writtenBytes > $0.compactionThresholdBytes / 2 } ?? false
    }

    /// A commit also copies neighboring values, so the file can have grown by a multiple of what was written.
    private var mayHaveFilledFile: Bool {
        guard let usage = status.usage, writtenBytes > 0 else { return false }
        let growth = StoreMaintenance.writeAmplification * writtenBytes
        return usage.capacityBytes - usage.allocatedBytes - growth < store.valueBytesMax && usage.allocatedBytes > 0
    }

    /// Whether another pass could find more space than the last one.
    private var mayHaveChanged: Bool {
        guard let lastPass, writtenBytes == 0 else { return true }
        return lastPass.duration(to: .now) > StoreMaintenance.retryInterval
    }

    /// The periodic pass.
    func run() async {
        await waitUntilReclaimed()
        await reclaim(isUrgent: false)
        passCount += 1
    }

    private func waitUntilReclaimed() async {
        while isReclaiming, !Task.isCancelled {
            await reclaimed.wait(atMost: StoreMaintenance.interval) { !isReclaiming }
        }
    }

    private func reclaim(isUrgent: Bool) async {
        guard !isReclaiming else { return }
        isReclaiming = true
        defer {
            lastPass = .now
            isReclaiming = false
            reclaimed.notify()
        }
        let isFullPass = passCount % StoreMaintenance.passesPerFullPass == StoreMaintenance.passesPerFullPass - 1
        var failure: StoreFault?
        do throws(StoreFault) {
            if hasGarbage || isFullPass { try await collectGarbage() }
        } catch {
            failure = error
        }
        do throws(StoreFault) {
            try await measure()
            if status.usage.map({ isUrgent || $0.needsCompaction }) ?? isFullPass { try await compact() }
        } catch {
            failure = error
        }
        guard !Task.isCancelled else { return }
        if let failure, !status.isMaintenanceFailing {
            logger.warning("Cluster store maintenance failed; retrying", metadata: ["error": "\(failure.message)"])
        }
        status.isMaintenanceFailing = failure != nil
        if let usage = status.usage, usage.isLow, !wasLow {
            logger.warning(
                "Cluster store is running out of space; delete definitions, or compact or enlarge the store",
                metadata: ["freeBytes": "\(usage.freeBytes)", "capacityBytes": "\(usage.capacityBytes)"])
        }
        wasLow = status.usage?.isLow ?? false
    }

    private func collectGarbage() async throws(StoreFault) {
        guard let writer else { return }
        // Cleared first: a write during the collection leaves new garbage.
        hasGarbage = false
        var restored: Int?
        defer { if restored == nil { hasGarbage = true } }
        restored = try await writer.collectGarbage()
        if let restored, restored > 0 {
            logger.warning(
                "Restored definition chunks that were missing from the cluster store",
                metadata: ["count": "\(restored)"])
        }
    }

    private func measure() async throws(StoreFault) {
        let before = writtenBytes
        // The estimate is dropped below, so near the reserve the measurement has to include these writes.
        if let usage = status.usage, before > 0, mayHaveFilledFile || usage.freeBytes - before < 2 * usage.reservedBytes
        {
            try? await Task.sleep(for: StoreMaintenance.commitInterval)
        }
        status.usage = try await store.usage()
        writtenBytes = max(0, writtenBytes - before)
    }

    private func compact() async throws(StoreFault) {
        let result = try await store.compact()
        if result != lastCompaction {
            switch result {
            case .unnecessary: break
            case .compacted:
                logger.notice("Compacted the history of etcd; this is repeated as it grows (compact=off disables it)")
            case .skipped(let reason):
                logger.notice(
                    "Not compacting etcd; make sure that it runs with --auto-compaction-retention",
                    metadata: ["reason": "\(reason)"])
            }
        }
        lastCompaction = result
        if result == .compacted { try await measure() }
    }
}
