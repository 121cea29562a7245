// Once per second, on a single server or the leading coordinator: collects the conditions of thresholds, fabric
// problems and attacks and the evidence of recoveries, has `IncidentTracker` turn them into incidents, stores those,
// and brings the destinations up to date.
//
// An incident is stored before it is sent, unless that takes longer than a second, and a delivery is stored after it
// was confirmed. A leader that dies in between makes its successor repeat the messages of about one second, with the
// same IDs; none is lost.

package import Alerts
internal import Bytes
package import Clocks
internal import Definitions
internal import History
internal import Labels
package import Logging
internal import Monitors
package import Notifications
internal import QueryDistribution
package import RecordStorage
internal import ShardEngine
package import Supervision

package actor AlertService: PersistentService {
    package var persistence: Persistence
    package nonisolated let notifier: Notifier
    /// Whether incidents survive a restart.
    package nonisolated let isDurable: Bool
    let sources: AlertSources
    private let storage: IncidentStorage
    let leader: LeaderStatus
    let clock: JobClock
    let logger: Logger
    private(set) var console = ""
    var tracker = IncidentTracker()
    var outlets: [String: DestinationState] = [:]
    /// Recipients of incidents that have no definition, and thus no outlet.
    var missingDestinations: Set<String> = []
    var hasWarnedOfLoss = false
    /// New incidents wait for their details and for the store.
    private(set) var incomplete: Set<String> = [], unstored: Set<String> = []
    private var restored = RestoredSymptoms()
    /// As of the last evaluation or standby. Only a definition that was seen to disappear counts as deleted.
    private var lastDefinitions = DefinitionSet.empty
    private var nextEvent: Int64?
    private var isDamaged = false
    /// The incidents of a term that ended while the store was failing. Destinations know more of them than the store
    /// does.
    private var orphans: [Incident] = []
    private var evaluationCount = 0, standbyCount = 0
    /// Queries report them as gaps.
    private let outages: KnownOutages
    /// The data time with the clock's elapsed time, when the data time last changed.
    private var lastChange: (data: Int64, elapsed: Duration)

    /// Limit for scans of the history in one evaluation.
    private static let scansMax = 10
    /// What the log says about a failure of the store.
    private static let riskOfLoss =
        "an alert that is lost in a restart or failover must be resolved at its receiver, "
        + "and may fire again with another ID"

    package init(
        _ sources: AlertSources, records: RecordBackend, notifier: Notifier, leader: LeaderStatus, clock: JobClock,
        logger: Logger
    ) {
        self.sources = sources
        outages = sources.queries.history.outages
        self.notifier = notifier
        self.leader = leader
        self.clock = clock
        self.logger = logger
        storage = IncidentStorage(in: records, logger: logger)
        persistence = Persistence(of: "the incidents (\(Self.riskOfLoss))", leader: leader)
        isDurable = records.isDurable
        nextEvent = sources.nextEvent
        lastChange = (clock.dataTime(), clock.elapsed())
    }

    /// The open incidents that are not muted and have a destination, the latest first.
    package var firing: [Incident] { open.filter { !$0.isMuted && !$0.recipients.isEmpty }.reversed() }
    package var open: [Incident] { tracker.active.filter { $0.end == nil && !incomplete.contains($0.id) } }
    package var suppressedCount: Int { tracker.suppressedCount }

    package func dependencies() async -> [Dependency] { await sources.dependencies() }

    package func incident(_ id: String) throws -> Incident? {
        let found = incomplete.contains(id) ? nil : tracker.incident(id)
        if found == nil, !persistence.isLoaded { throw JobError("the stored incidents are not loaded yet") }
        return found
    }

    /// The latest first.
    /// - Returns: also whether all stored ones are among them.
    package func incidents(in period: Range<Int64>) -> (incidents: [Incident], isComplete: Bool) {
        (tracker.incidents(in: period).filter { !incomplete.contains($0.id) }, persistence.isLoaded && !isDamaged)
    }

    /// - Parameter url: base URL of the console, without a trailing slash.
    package func link(toConsole url: String) {
        console = url
        // The demo has incidents before the server has a port.
        for incident in tracker.active {
            let url = page(of: incident)
            tracker.amend(incident.id) { $0.url = url }
        }
    }

    private func page(of incident: Incident) -> String { "\(console)/html/incident.html?id=\(incident.id)" }

    package nonisolated var job: Job {
        var job = Job("alerts", every: .seconds(1), [.leaderOnly, .followsData]) { try await self.evaluate(on: $0) }
        job.onStandby = { await self.standBy() }
        job.onStop = { await self.stop() }
        return job
    }

    package func acknowledge(_ id: String, by user: String) async throws -> IncidentTracker.Outcome {
        try await change { $0.acknowledge(id, by: user, at: $1) }
    }

    package func close(_ id: String, by user: String) async throws -> IncidentTracker.Outcome {
        let incident = tracker.active.first { $0.id == id && $0.end == nil }
        if let incident { try await sources.retireCauses(of: incident) }
        let outcome = try await change { $0.close(id, by: user, at: $1) }
        // Retiring its ports may have resolved it meanwhile.
        return incident != nil && outcome == .alreadyResolved ? .done : outcome
    }

    private func change(_ body: (inout IncidentTracker, Int64) -> IncidentTracker.Outcome) async throws
        -> IncidentTracker.Outcome
    {
        let now = alertTime(on: clock)
        let outcome = body(&tracker, now)
        if outcome == .notFound, !persistence.isLoaded { throw JobError("the stored incidents are not loaded yet") }
        guard outcome == .done else { return outcome }
        do {
            try await flush(limitedBy: clock)
        } catch {
            throw JobError("the change is in effect, but not stored yet: \(error)")
        }
        return outcome
    }

    // MARK: Evaluating

    private func evaluate(on clock: JobClock) async throws {
        nextEvent = nextEvent ?? sources.nextEvent
        standbyCount = 0
        // Incidents matter more than their history: if the store stays unreadable, they start afresh and are merged
        // later.
        try await waitForLoad(on: clock)
        let set = sources.queries.definitions()
        let instant = sources.queries.now
        let now = alertTime(on: clock)
        follow(set.notifications.dictionary)
        followDeletions(in: set)
        tracker.mergingDestinations = Set(set.notifications.dictionary.filter(\.value.mergesEffects).keys)
        // A store that fails or hangs must not hold back notifications.
        unstored = []
        dispatch()
        // A replay has no time before its first datagram, and the time 0 would end the hold of every recovery.
        guard lastChange.data > 0 else { return }

        let observation = await sources.observe(set, firstEvent: nextEvent ?? sources.nextEvent, at: instant)
        await checkRestoredSymptoms(in: set, at: instant, now: now)
        follow(observation.labels, for: set)
        tracker.otherNames = observation.report.otherNamesForMutes
        try Task.checkCancellation()
        nextEvent = observation.nextEvent
        for (condition, end) in observation.pastOutages { tracker.record(outage: condition, end: end) }
        if !tracker.active.isEmpty { tracker.relocate(MovedSymptoms(observation.report).condition) }
        let rules = observation.rules + restored.placeholders(besides: observation.rules)
        incomplete = Set(tracker.update(rules, mutes: set.mutes.map(\.value), at: now, wallTime: clock.now()))
        await addDetails(in: set, at: instant)
        if !incomplete.isEmpty { tracker.applyMutes(set.mutes.map(\.value), wallTime: clock.now()) }
        unstored = incomplete
        incomplete = []

        evaluationCount += 1
        let unknown = tracker.unknownSymptoms
        restored.retain(unknown: unknown)
        let observable = unknown.filter { !restored.contains($0) }
        var recoveries = await sources.recoveries(of: observable, after: observation, number: evaluationCount, at: now)
        for symptom in unknown where restored.contains(symptom) {
            recoveries[symptom.key] = observation.retirement(of: symptom, at: now)
        }
        tracker.conclude(recoveries, at: now)
        giveUpUndelivered(at: now)
        outages.ofCollector = tracker.outages
        writeBehind()
        dispatch()
        try await reportStoreFailure(on: clock)
    }

    /// While labels are unknown, a notification to the wrong destination is better than none.
    private func follow(_ labels: LabelMonitor.Snapshot?, for set: DefinitionSet) {
        tracker.labels = labels?.table ?? LabelTable()
        tracker.selectors = labels?.isProvisional == false ? set.notifications.dictionary.mapValues(\.selector) : [:]
    }

    private func followDeletions(in set: DefinitionSet) {
        let previous = lastDefinitions
        lastDefinitions = set
        tracker.forgetDestinations { previous.notifications[$0] != nil && set.notifications[$0] == nil }
        restored.forgetThresholds { name in
            let wasDeleted = previous.thresholds[name] != nil && set.thresholds[name] == nil
            let stoppedAlerting = previous.hasAlertingThreshold(name) && !set.hasAlertingThreshold(name)
            return wasDeleted || stoppedAlerting
        }
    }

    private func checkRestoredSymptoms(in set: DefinitionSet, at instant: Instant, now: Int64) async {
        let symptoms = restored.symptoms(among: tracker.active)
        guard !symptoms.isEmpty else { return }
        let missing = await MissingDefinitions(queries: sources.queries, set: set, instant: instant).find(for: symptoms)
        for definition in restored.update(checked: symptoms, missing: missing, at: now).ordered() {
            logger.warning(
                "Cannot check open incidents, because a definition is missing; define it again, or close them",
                metadata: ["definition": "\(definition)"])
        }
    }

    private func addDetails(in set: DefinitionSet, at instant: Instant) async {
        let details = sources.details
        var scans = 0
        for incident in tracker.active.filter({ incomplete.contains($0.id) }).ordered(by: { $0.severity > $1.severity })
        {
            if !incident.recipients.isEmpty { scans += 1 }
            let withFlows = !incident.recipients.isEmpty && scans <= AlertService.scansMax
            var complete = await details.complete(incident, in: set, withFlows: withFlows, at: instant)
            complete.addLabels(from: tracker.labels)
            let url = page(of: incident)
            tracker.amend(incident.id) { incident in
                for index in incident.symptoms.indices.prefix(Incident.symptomsListedMax) {
                    incident.symptoms[index].condition = complete.symptoms[index].condition
                }
                incident.labels = complete.labels
                incident.topFlows = complete.topFlows
                incident.url = url
            }
        }
    }

    /// The time of a capture stops at its end. That of alerts continues, or they would never be sent.
    private func alertTime(on clock: JobClock) -> Int64 {
        let data = clock.dataTime()
        guard data == lastChange.data else {
            lastChange = (data, clock.elapsed())
            return data
        }
        return data + min((clock.elapsed() - lastChange.elapsed).nanoseconds, .max - data)
    }

    private func standBy() {
        lastDefinitions = sources.queries.definitions()
        if standbyCount == 0 {
            for (name, outlet) in outlets {
                outlet.sender?.cancel()
                notifier.cancel(name, keepingStatistics: true)
            }
            if persistence.isFailing {
                orphans = tracker.incidents(in: alertTime(on: clock) - 3_600_000_000_000..<Int64.max) + orphans
            }
            endTerm()
            outlets = [:]
            tracker = IncidentTracker()
            reportMissingDestinations()
            nextEvent = nil
        }
        defer { standbyCount += 1 }
        guard standbyCount % 10 == 0 else { return }
        Task {
            guard let stored = try? await storage.readOutages(), standbyCount > 0 else { return }
            outages.ofCollector = stored
            guard let silences = try? await storage.readSilences(), standbyCount > 0 else { return }
            outages.ofAgents = silences
        }
    }

    private func stop() async {
        for outlet in outlets.values { outlet.sender?.cancel() }
        outlets = [:]
        if persistence.isLoaded, isDurable { try? await flush(limitedBy: clock) }
    }

    // MARK: Storing

    package func readStored() async throws -> () -> Void {
        let found = try await storage.load()
        return { [self] in
            let now = alertTime(on: clock)
            tracker.restore(orphans.filter { $0.end != nil && $0.recipients.isEmpty }, needsStoring: true, at: now)
            tracker.restore(found.stored, at: now)
            tracker.restore(found.migrated + orphans, needsStoring: true, at: now)
            outages.ofAgents = tracker.silences
            restored = RestoredSymptoms(of: tracker.active)
            orphans = []
            isDamaged = found.isDamaged
        }
    }

    package func unloadStorage() async { await storage.unload() }

    package func writeChanges() async throws {
        let included = unstored
        defer {
            unstored.subtract(included)
            dispatch()
        }
        let changes = tracker.takeChanges()
        if !changes.isEmpty { outages.ofAgents = tracker.silences }
        try await storage.write(changes, outages: tracker.outages)
        try await storage.write(silences: outages.ofAgents)
    }
}
