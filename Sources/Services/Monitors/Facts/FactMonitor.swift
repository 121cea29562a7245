// Owns the dated facts on a single server or the leading coordinator: loads them from the histories, stores them
// there, and expires them with the history. `LabelMonitor` records them.

internal import AgentRecords
internal import Billing
internal import Bytes
internal import Clocks
internal import Facts
package import History
package import Logging
package import QueryDistribution
internal import QueryScope
internal import ShardEngine
package import Supervision
internal import Synchronization

package actor FactMonitor {
    struct Loaded: Sendable {
        var recorder: FactRecorder
        var cache = DerivedFacts()
        /// Changes when facts from elsewhere arrive, after which the present must be compared with them again.
        let generation = UInt64.random(in: 0 ... .max)
    }

    /// Unit of its times: nanoseconds since the Unix epoch.
    private struct Term {
        var pages = FactPages()
        var lastCheck: Int64 = 0
        var lastExchange: Int64 = 0
        var exchangeDuration: Duration = .zero
        /// When the facts of hosts were last compared with the retention period, and the pause until the next time.
        var hostExpiry: (time: Int64, pause: Int64) = (0, 0)
        /// The nodes whose names have been imported, and when archives were last looked for.
        var importedNodes: Set<String?> = []
        var lastImport: Int64 = 0
        /// By the name of the node.
        var lagCursors: [String?: LAGChangeCursor] = [:]
    }

    private enum Import: Equatable {
        case pending, complete
        /// Only the times that running nodes have recorded are complete.
        case failed(String, ownTimes: Intervals)
    }

    private let queries: QueryCoordinator
    private let logger: Logger
    private let runs = SharedComputation<Bool>()
    private let state = Mutex<Loaded?>(nil)
    private let imports = Mutex(Import.pending)
    private var term = Term()

    private static let second: Int64 = 1_000_000_000
    private static let idlePause = 10 * second, importPause = 600 * second
    /// After a longer interruption, the leader may be unable to date a renaming; see `recentRenaming`.
    private static let interruptionMax: Int64 = 60 * second
    /// Each exchange makes the nodes write their journal, so a larger one is exchanged less often.
    private static let journalBytesPerSecond = 32 << 10
    /// An expiry of hosts writes all facts again, so it happens hourly, or so many times in a shorter retention period.
    private static let hostExpiryPause = 3_600 * second, hostExpiriesPerRetention: Int64 = 4

    package init(queries: QueryCoordinator, logger: Logger) {
        self.queries = queries
        self.logger = logger
    }

    /// nil until this process leads and has read the facts of a node.
    nonisolated var loaded: Loaded? { state.withLock { $0 } }

    /// Why facts of an interval may be missing; nil if none are.
    nonisolated func incompleteness(during interval: Range<Int64>) -> String? {
        if loaded?.recorder.isFull == true { return "they have reached their size limit" }
        switch imports.withLock({ $0 }) {
        case .pending: return "they are still being loaded"
        case .failed(let reason, let ownTimes): return ownTimes.contains(interval.lowerBound) ? nil : reason
        case .complete: return nil
        }
    }

    /// Whether the facts have room to grow.
    package nonisolated var capacity: StorageHealth {
        state.withLock { $0.map { StorageHealth(error: $0.recorder.log.shortage()) } ?? .unknown }
    }

    nonisolated var isLoading: Bool { imports.withLock { $0 == .pending } }

    /// Does nothing while the facts are not loaded, or at a time that the history cannot store.
    nonisolated func record(_ body: (inout FactRecorder) -> Void) {
        if queries.now.nanoseconds < historyTimeMax { withRecorder(body) }
    }

    private nonisolated func withRecorder(_ body: (inout FactRecorder) -> Void) {
        state.withLock { state in
            guard var loaded = state.take() else { return }
            body(&loaded.recorder)
            state = loaded
        }
    }

    package nonisolated var job: Job {
        var job = Job("facts", every: .seconds(2), [.leaderOnly, .followsData]) { _ in
            if await self.checkIfDue() { try await self.synchronize() }
            if self.loaded?.recorder.isFull == true {
                throw JobError("the facts have reached their size limit, so new devices and hosts are not recorded")
            }
        }
        job.onStandby = { try? await self.runs.run(false) { await self.reset() } }
        job.onStop = {
            guard self.loaded?.recorder.unsaved.isEmpty == false else { return }
            await JobClock.machine.wait(for: Task { try? await self.synchronize() }, atMost: .seconds(2))
        }
        return job
    }

    package nonisolated var gapsJob: Job {
        var job = Job("counter-gaps", every: .seconds(10), [.leaderOnly, .followsData]) { [queries] _ in
            try await queries.history.fillCounterGaps()
        }
        // Each new agent causes a search of all checkpoints.
        job.pause = { max(.seconds(10), ($0.lastDuration ?? .zero) * 10) }
        return job
    }

    private func checkIfDue() -> Bool {
        guard let hasUnsaved = state.withLock({ $0.map { !$0.recorder.unsaved.isEmpty } }) else { return true }
        let now: Int64 = queries.now.nanoseconds
        let elapsed: Int64 = abs(now - term.lastExchange)
        // The time stands still after a replay.
        let hasStopped: Bool = elapsed == 0 || now == term.lastCheck
        term.lastCheck = now
        let pause: Int64 = hasUnsaved ? busyPause : Self.idlePause
        return hasNewNode || hasStopped || elapsed >= pause
    }

    private var busyPause: Int64 { Int64(term.pages.journalBytes / Self.journalBytesPerSecond) * Self.second }

    private var hasNewNode: Bool { !term.importedNodes.isSuperset(of: queries.history.factStores.map(\.name)) }

    private func reset() {
        term = Term()
        state.withLock { $0 = nil }
        imports.withLock { $0 = .pending }
    }

    /// Returns when the nodes that respond have all facts so far.
    package func synchronize() async throws { try await runs.run(true) { try await self.exchange() } }

    private func exchange() async throws {
        let now = queries.now.nanoseconds
        guard (1..<historyTimeMax).contains(now) else { return }
        // After a suspension or a step of the clock, workers may have names that this leader has not seen.
        // A slow import must not cause the next one.
        let pauseMax: Int64 = Self.interruptionMax + busyPause + term.exchangeDuration.nanoseconds
        if abs(now - term.lastExchange) >= min(pauseMax, Self.importPause) { term.importedNodes = [] }
        term.lastExchange = now
        let start: ContinuousClock.Instant = .now
        defer { term.exchangeDuration = start.duration(to: .now) }
        let stores = try await adoptPages()
        guard !stores.isEmpty else { return }
        for (store, _) in stores { try await unlessUnavailable { try await importLAGChanges(of: store) } }
        await seal(at: now)
        for (store, stored) in stores {
            try await unlessUnavailable { try await term.pages.send(to: store, stored: stored) }
        }
        if hasNewNode || imports.withLock({ $0 != .complete }) || abs(now - term.lastImport) >= Self.importPause {
            try await unlessUnavailable { try await importUnobservedTimes(at: now) }
        }
    }

    /// The next run tries again.
    private func unlessUnavailable(_ body: () async throws -> Void) async throws {
        do { try await body() } catch HistoryError.disabled, HistoryError.busy, is HostUnavailable {}
    }

    // MARK: Loading

    /// - Returns: the nodes that have responded, with their pages.
    private func adoptPages() async throws -> [(FactStore, stored: Set<UInt64>)] {
        var stores: [(FactStore, stored: Set<UInt64>)] = []
        var found = FactLog()
        defer { if !found.isEmpty || loaded == nil && !stores.isEmpty { merge(found) } }
        for store in queries.history.factStores {
            try await unlessUnavailable {
                let ids = try await store.pageIDs()
                for id in ids where !term.pages.knows(id) {
                    guard let page = try await store.page(id), let facts = page.facts else { continue }
                    term.pages.adopt(page)
                    // A node that has missed a compaction repeats all facts.
                    let isRepeated = !page.isJournal && (loaded != nil || !stores.isEmpty)
                    found.merge(isRepeated ? facts.subtracting(loaded?.recorder.log ?? found) : facts)
                }
                stores.append((store, Set(ids)))
            }
        }
        return stores
    }

    /// - Parameter found: facts that are in the pages already.
    private func merge(_ found: FactLog) {
        let previous = state.withLock { $0.take() }?.recorder ?? FactRecorder()
        term.pages.append(previous.unsaved)
        var log = previous.log
        log.merge(found)
        let merged = Loaded(recorder: FactRecorder(log))
        state.withLock { $0 = merged }
    }

    private func importLAGChanges(of store: FactStore) async throws {
        let page: LAGChangePage = try await store.lagChanges(after: term.lagCursors[store.name] ?? LAGChangeCursor())
        var changes: [IPAddress: [UInt32: [MembershipChange]]] = [:]
        for change in page.changes {
            changes[change.agent, default: [:]][change.ifIndex, default: []].append(
                MembershipChange(
                    from: change.former, since: change.formerSince, until: change.formerUntil, to: change.lag,
                    at: change.time))
        }
        for (agent, ofAgent) in changes { withRecorder { $0.record(ofAgent, of: agent) } }
        term.lagCursors[store.name] = page.end
    }

    /// Adds the facts that only archives have, and the names that workers have recorded without a leader.
    private func importUnobservedTimes(at now: Int64) async throws {
        let names = queries.history.factStores.map(\.name)
        let sources = try await queries.history.factSources()
        let known = loaded?.recorder.log.importedArchives ?? [:]
        let new = sources.stores.filter { store in
            store.archive.map { known["\($0.archive)"] != "\($0.generation)" } ?? hasNewNode
        }
        try await importFacts(of: new.filter { $0.archive != nil }, outside: sources.ownTimes)
        for store in new {
            try await store.forEachReportedDevice { agent, device in
                self.record {
                    $0.record(reportedNames: device.names, lags: device.lags, of: agent, since: device.start, at: now)
                }
            }
            guard let version = store.archive else { continue }
            record { $0.recordImport(ofArchive: "\(version.archive)", version: "\(version.generation)", at: now) }
        }
        term.importedNodes.formUnion(names)
        term.lastImport = now
        imports.withLock { $0 = sources.failure.map { .failed($0, ownTimes: sources.ownTimes) } ?? .complete }
    }

    private func importFacts(of archives: [FactStore], outside ownTimes: Intervals) async throws {
        var read: Set<UInt64> = []
        for archive in archives {
            var found = FactLog()
            for id in try await archive.pageIDs() where !term.pages.knows(id) && read.insert(id).inserted {
                guard let facts = try await archive.page(id)?.facts, let known = loaded?.recorder.log else { continue }
                found.merge(facts.subtracting(known, andTimes: ownTimes.contains))
            }
            guard !found.isEmpty else { continue }
            term.pages.append(found)
            merge(found)
        }
    }

    // MARK: Storing

    private func seal(at now: Int64) async {
        let horizon = await expiryHorizon(at: now)
        let hostHorizon = await hostHorizon(at: now)
        var saved = FactLog()
        var unsaved = FactLog()
        withRecorder { recorder in
            unsaved = recorder.takeUnsaved()
            saved = recorder.log
        }
        term.pages.append(unsaved)
        let needsCompaction = horizon != nil || term.pages.isJournalFull && saved.isNearLimit()
        if needsCompaction || hostHorizon != nil {
            var compacted = hostHorizon.map(saved.expiringHosts) ?? saved
            if needsCompaction { compacted = compacted.compacted(horizon: horizon ?? 0, now: now) }
            replace(saved, by: compacted, horizon: max(horizon ?? 0, hostHorizon ?? 0))
        } else if term.pages.isJournalFull {
            term.pages.replaceAll(by: saved)
        }
    }

    /// nil unless the daily expiry is due.
    private func expiryHorizon(at now: Int64) async -> Int64? {
        var isDue = false
        withRecorder { isDue = $0.isExpiryDue(at: now) }
        guard isDue else { return nil }
        let oldest = (try? await queries.history.oldestTime()) ?? 0
        var horizon: Int64?
        withRecorder { horizon = $0.expiryHorizon(oldestTime: oldest, at: now) }
        return horizon
    }

    /// The addresses of hosts may be personal data, so they follow the retention period without a margin.
    /// - Returns: nil unless some are due to be deleted.
    private func hostHorizon(at now: Int64) async -> Int64? {
        guard abs(now - term.hostExpiry.time) >= term.hostExpiry.pause else { return nil }
        let start = min((try? await queries.history.retentionStart()) ?? 0, now)
        term.hostExpiry = (now, min(Self.hostExpiryPause, (now - start) / Self.hostExpiriesPerRetention))
        guard loaded?.recorder.hasHostChanges(before: start) == true else { return nil }
        guard let status = try? await queries.history.status() else { return nil }
        // Hidden samples return if the clock was wrong.
        let horizon = min(start, status.hiddenSince ?? start)
        return loaded?.recorder.hasHostChanges(before: horizon) == true ? horizon : nil
    }

    private func replace(_ saved: FactLog, by compacted: FactLog, horizon: Int64) {
        term.pages.replaceAll(by: compacted)
        state.withLock { loaded in
            loaded?.recorder.replaceSaved(by: compacted, horizon: horizon)
            loaded?.cache = DerivedFacts()
        }
        guard [Milestone.hostsTruncated, .truncated].contains(where: { compacted.time(of: $0) != saved.time(of: $0) })
        else { return }
        logger.warning("The history of labels and hosts has reached its size limit; deleted its oldest changes")
    }
}
