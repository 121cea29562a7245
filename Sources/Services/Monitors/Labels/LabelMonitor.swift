// Owns the table of labels on a single server or the leading coordinator: updates it, stores it, and passes it to the
// processes that evaluate flows and thresholds.

package import AgentRecords
package import Bytes
package import Clocks
package import Definitions
internal import FabricHealth
internal import Facts
internal import JSON
package import Labels
package import Logging
package import QueryDistribution
package import RecordStorage
package import ShardEngine
package import Supervision
internal import Synchronization

package actor LabelMonitor: PersistentService {
    package struct Snapshot: Sendable {
        package let table: LabelTable
        /// False while some devices have yet to be labeled by the current rules.
        package let isCurrent: Bool
        /// Whether labels may be missing everywhere, because an import is expected and none was stored.
        package let isProvisional: Bool
        /// That of the dated facts in which this state is recorded.
        let factGeneration: UInt64?
    }

    /// The names from SNMP, and when the last poll that read those of each agent began.
    package typealias PolledNames = (directory: DeviceDirectory, times: [IPAddress: Int64])

    package var persistence: Persistence
    package nonisolated let facts: FactMonitor
    nonisolated let queries: QueryCoordinator
    private let fabric: FabricMonitor
    private let hosts: HostMonitor
    private let polledNames: @Sendable () async -> PolledNames?
    private let deliver: @Sendable (LabelTable) async -> Void
    private let store: RecordStore
    private let clock: JobClock
    private let refreshes = SharedComputation<Bool>()
    private var tracker = LabelTracker()
    private var cachedOutcomes: [String: RuleOutcome]?
    private var lastUpdate = Duration.zero
    private var accessPorts = AccessPortSearch()
    /// nil while an import is expected.
    private var imported: ImportedLabels?
    /// When `imported` was read. Unit of both times: nanoseconds since the Unix epoch.
    private var importTime: Int64?
    /// When the import that the table reflects was read, possibly by an earlier leader.
    package private(set) var appliedImportTime: Int64?
    private var stored = LabelTable()
    private var hasRestored = false
    private var recordedIdentities: [IPAddress: String] = [:]
    private var nextWrite = Duration.zero
    /// Readers do not wait for the actor, which may be applying rules.
    private let published = Mutex<Snapshot?>(nil)
    /// The number of published tables, and the last one that each worker has confirmed.
    private var version = 0
    private var confirmed: [ObjectIdentifier: Int] = [:]
    /// Workers mostly need the same differences. They are released when all have confirmed them.
    private var lastDifferences: (from: Int?, to: Int, messages: [LabelUpdate])?
    private let changes = ChangeSignal()
    private let confirmations = ChangeSignal()
    private var isStopped = false

    private static let importTimeID = "import-time"
    private static let period = Duration.seconds(2)
    /// The time for which one run labels devices.
    private static let slice = Duration.milliseconds(500)
    /// The longest that a request waits for new rules to be applied.
    private static let applicationTimeMax = Duration.seconds(10)
    private static let delayMax = Duration.seconds(20)
    private static let writePeriod = Duration.seconds(60)
    private static let keepalivePeriod = Duration.seconds(10)

    /// - Parameters:
    ///   - awaitsImport: whether stored labels are retained until `setImported` is called.
    ///   - polledNames: nil if SNMP is disabled.
    ///   - deliver: passes a table to the shards of this process.
    package init(
        queries: QueryCoordinator, fabric: FabricMonitor, hosts: HostMonitor, records: RecordBackend,
        leader: LeaderStatus, clock: JobClock, logger: Logger, awaitsImport: Bool = false,
        polledNames: @escaping @Sendable () async -> PolledNames?,
        deliver: @escaping @Sendable (LabelTable) async -> Void
    ) {
        self.queries = queries
        self.fabric = fabric
        self.hosts = hosts
        self.clock = clock
        self.polledNames = polledNames
        self.deliver = deliver
        facts = FactMonitor(queries: queries, logger: logger)
        imported = awaitsImport ? nil : ImportedLabels()
        store = RecordStore("labels", in: records, logger: logger)
        persistence = Persistence(of: "the labels", leader: leader)
    }

    package nonisolated var now: Instant { queries.now }
    package nonisolated var rules: PersistentDictionary<String, LabelRule> { queries.definitions().labelRules }

    /// nil until this process leads and has loaded them.
    package nonisolated var latest: Snapshot? { published.withLock { $0 } }

    /// The same, but a new leader is given a moment.
    package nonisolated func current() async -> Snapshot? {
        if let latest { return latest }
        await clock.wait(for: Task { try? await refresh() }, atMost: Self.period)
        return latest
    }

    /// nil while it is provisional.
    package nonisolated var definiteTable: LabelTable? { latest.flatMap { $0.isProvisional ? nil : $0.table } }

    /// nil until the rule has been applied to all devices.
    package func outcome(ofRule name: String) -> RuleOutcome? {
        guard tracker.isCurrent else { return nil }
        if cachedOutcomes == nil { cachedOutcomes = tracker.outcomes }
        return cachedOutcomes?[name]
    }

    /// Replaces the previous import. With nil, the stored labels are retained until the next one.
    package func setImported(_ labels: ImportedLabels?, readAt time: Int64?) {
        if labels != imported { imported = labels }
        importTime = time
    }

    /// Returns when the current rules are in use on all workers that respond, unless that takes too long.
    package func applyRules() async {
        let deadline = ContinuousClock.now + Self.applicationTimeMax
        // The rules may be about a switch that has only just begun to report.
        if queries.now.nanoseconds > 0 {
            _ = await Task.detached { await self.fabric.current(reportingTo: nil).time }.value
        }
        repeat {
            guard (try? await refresh()) != nil else { return }
        } while !tracker.isCurrent && ContinuousClock.now < deadline
        let wanted = version
        await confirmations.wait(atMost: Self.period, on: clock) { confirmed.values.allSatisfy { $0 >= wanted } }
    }

    package nonisolated var job: Job {
        var job = Job("labels", every: Self.period, [.leaderOnly, .followsData]) { clock in
            if await self.yieldsToDiscovery { return }
            try await self.refresh()
            try await self.reportStoreFailure(on: clock)
        }
        job.onStandby = { await self.standBy() }
        job.onStop = { await self.stop() }
        return job
    }

    /// The kinds of ports would change again with the next links.
    private var yieldsToDiscovery: Bool {
        get async {
            let awaitsFirstPoll = await !fabric.hasPolled
            let canWait = tracker.isCurrent && clock.elapsed() - lastUpdate < Self.delayMax
            return canWait && (fabric.isCatchingUp || awaitsFirstPoll)
        }
    }

    private func refresh() async throws { try await refreshes.run(true) { try await self.update() } }

    private func update() async throws {
        guard !isStopped else { throw JobError("this process is stopping") }
        try await waitForLoad(on: clock)
        lastUpdate = clock.elapsed()
        let term = persistence.term
        if let recorded = facts.loaded?.recorder.identities, exchange(&recordedIdentities, with: recorded) != recorded {
            await fabric.follow(recorded: recorded)
        }
        let polled = await polledNames()
        followRules()
        var search = accessPorts
        if !fabric.isCatchingUp, !fabric.yieldsToIngest {
            await search.advance(in: hosts, fabric.report.survey)
            let deliveries = DeliverySearch(history: queries.history) { [fabric] in await fabric.report.survey }
            let time: Int64 = await fabric.report.time
            await search.addReceivingHosts(by: deliveries, at: time)
        }
        let report = await fabric.report
        let primaryAddresses = await hosts.publishedAddresses
        guard persistence.term == term else { return }
        accessPorts = search
        tracker.table.hosts = search.ports
        tracker.table.hostVLANs = search.hostVLANs
        tracker.table.sharedAddresses = search.sharedAddresses
        // The rules may have changed during the search.
        followRules()
        tracker.record(in: facts)
        let now = queries.now.nanoseconds
        facts.record { recorder in
            recorder.record(rules: queries.definitions().labelRules, at: now)
            recorder.record(assignedNames: queries.definitions().assignedNames, at: now)
            if let imported { recorder.record(prefixesOf: imported, at: now) }
            recorder.record(accessPorts: search.ports, at: now)
            recorder.record(primaryAddresses: primaryAddresses, at: now)
            recorder.record(sharedAddresses: search.sharedAddresses, at: now)
        }
        tracker.update(report, polled: polled, until: .now + Self.slice)
        cachedOutcomes = nil
        if tracker.isCurrent, let importTime { appliedImportTime = importTime }
        if tracker.isCurrent, nextWrite <= clock.elapsed() || persistence.isFailing {
            nextWrite = clock.elapsed() + Self.writePeriod
            writeBehind()
        }
        let isProvisional = !hasRestored && !tracker.hasAppliedImport
        let isCurrent = tracker.isCurrent && !tracker.hasUnlabeledDevices && report.time > 0 && !isProvisional
        await publish(
            Snapshot(
                table: tracker.table, isCurrent: isCurrent, isProvisional: isProvisional,
                factGeneration: tracker.factGeneration))
    }

    private func followRules() {
        if tracker.follow(queries.definitions().assignedNames) { nextWrite = .zero }
        guard tracker.follow(queries.definitions().labelRules, imported) else { return }
        nextWrite = .zero
        accessPorts.follow(labeledVLANs: Set(tracker.table.segments.keys.filter { $0.kind == .vlan }))
    }

    private func publish(_ snapshot: Snapshot) async {
        let hasChanged = snapshot.table != latest?.table
        published.withLock { $0 = snapshot }
        guard hasChanged else { return }
        version += 1
        changes.notify()
        await deliver(snapshot.table)
    }

    private func standBy() async {
        await endOutdatedTerm()
        guard persistence.term == nil else { return }
        tracker = LabelTracker()
        accessPorts = AccessPortSearch()
        lastDifferences = nil
        hasRestored = false
        appliedImportTime = nil
        stored = LabelTable()
        published.withLock { $0 = nil }
    }

    /// Also ends the workers' streams, which would delay the shutdown.
    private func stop() async {
        if persistence.isLoaded { try? await flush(limitedBy: clock) }
        isStopped = true
        endTerm()
    }

    // MARK: Replication

    /// Sends a worker the table, and then its changes until the leader term ends.
    /// - Parameter send: returns whether the worker has confirmed the messages.
    package func replicate(to worker: ObjectIdentifier, by send: @Sendable ([LabelUpdate]) async throws -> Bool)
        async throws
    {
        guard await current() != nil, let term = persistence.term else { return }
        defer {
            confirmed[worker] = nil
            confirmations.notify()
        }
        var sent: (table: LabelTable, version: Int?) = (LabelTable(), nil)
        confirmed[worker] = 0
        while persistence.term == term, !Task.isCancelled, let table = latest?.table {
            let sending = version
            guard try await send(differences(from: sent, to: table)) else { return }
            sent = (table, sending)
            confirmed[worker] = sending
            if confirmed.values.allSatisfy({ $0 == version }) { lastDifferences = nil }
            confirmations.notify()
            await changes.wait(atMost: Self.keepalivePeriod, on: clock) {
                version > sending || persistence.term != term
            }
        }
    }

    private func differences(from old: (table: LabelTable, version: Int?), to current: LabelTable) -> [LabelUpdate] {
        if let last = lastDifferences, last.from == old.version, last.to == version { return last.messages }
        let messages = LabelUpdate.messages(from: old.table, to: current)
        lastDifferences = (old.version, version, messages)
        return messages
    }

    // MARK: Storage

    package func readStored() async throws -> () -> Void {
        let records = try await store.load()
        let table = LabelTable(records: records)
        let timeRecord: JSONValue? = records.first(where: { $0.id == Self.importTimeID })?.value
        return { [self] in
            stored = table
            hasRestored = !table.devices.isEmpty
            if case .string(let text)? = timeRecord { appliedImportTime = Int64(text) }
            tracker = LabelTracker()
            tracker.table = table
        }
    }

    /// Nothing is stored while no definition or import uses labels.
    package func writeChanges() async throws {
        // A successor would take a provisional table for a complete one.
        guard hasRestored || tracker.hasAppliedImport else { return }
        let isUsed = imported != ImportedLabels() || queries.definitions().usesLabels()
        var table = isUsed ? tracker.table : LabelTable()
        table.hosts = AccessPorts()
        var records = table.changedRecords(since: stored)
        let time: JSONValue? = appliedImportTime.map { JSONValue.string(String($0)) }
        records.append((id: Self.importTimeID, value: isUsed ? time : nil))
        stored = table
        await store.apply(records)
        try await store.flush()
    }

    package func unloadStorage() async {
        changes.notify()
        await store.unload()
    }
}
