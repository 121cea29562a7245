// Runs DDoS detection: polls the shards for samples five times per second, hands them to `Protection.Detector`, reports
// its events and turns its mitigations into definitions, which the BGP speaker, the store and the cluster then handle.
// In a cluster only the leader does this; its successor continues from the definitions and the event log.

internal import ActiveDefinitions
internal import AgentRecords
internal import Alerts
internal import Bytes
package import Clocks
internal import Definitions
internal import EventLogs
internal import FloodSampling
internal import History
package import Logging
internal import Packets
package import Protection
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import SFlow
internal import ShardEngine
package import Supervision
internal import Synchronization
internal import Timestamps

package actor Protector {
    let dependencies: Dependencies
    private let clock: JobClock
    let logger: Logger
    /// nil while nothing is protected, or another coordinator is the leader.
    private(set) var detector: Detector?
    /// What the detector wants announced, as definitions.
    var wanted: [Mitigation: Result<Definition, DefinitionError>] = [:]
    /// Why the definition of a mitigation could not be stored, by its name.
    var failures: [String: String] = [:]
    /// Attacks whose mitigation is known to reach no router.
    var unmitigated: [AttackKey: String] = [:]
    var staleRoutes = StaleRoutes()
    /// Until when clients want the ``TrafficFlows``, by the machine's clock.
    var trafficFlowsUntil = 0.0
    /// Why detection may miss an attack.
    private(set) var blindSpot: String?
    private var hasTakenOver = false, hasFollowed = false
    /// Changes when a leader term ends. Cancelling a task would not reach a change that waits for its turn.
    private let standbyCount = Mutex<Int>(0)
    /// The version of the definitions from which the detector has its policy.
    private var policyVersion: UInt64?
    /// The version of the definitions, if they protect nothing and have nothing that may need to be withdrawn.
    private let idleVersion = Mutex<UInt64?>(nil)
    private var serial = UInt64.random(in: .min ... .max), lastPoll: Int64 = 0
    private var datagrams: UInt64 = 0
    private var followerLosses = 0
    private var lastHousekeeping = 0.0
    /// The changes in progress.
    private var busy: [Lane: Task<Void, Never>] = [:]
    private var links = Links()
    private var formerlyWrongRates = FormerlyWrongRates()
    private var baselinePersistence = BaselinePersistence()
    /// Whether a replay waits for the polls.
    private(set) var playsCapture = false
    var entryPortSearch: EntryPortSearch = EntryPortSearch()

    /// Changes in different lanes do not wait for one another.
    enum Lane { case mitigations, state }

    package init(_ dependencies: Dependencies, clock: JobClock, logger: Logger) {
        self.dependencies = dependencies
        self.clock = clock
        self.logger = logger
    }

    // MARK: Polling

    package nonisolated var job: Job {
        var job = Job("ddos-detection", every: .milliseconds(200), [.leaderOnly, .followsData]) {
            await self.poll(on: $0)
        }
        job.isIdle = { [self] in idleVersion.withLock { $0 } == dependencies.definitions.active.version }
        job.onStandby = { await self.standBy() }
        job.onStop = { for change in await self.busy.values { await change.value } }
        return job
    }

    private func standBy() {
        detector = nil
        policyVersion = nil
        idleVersion.withLock { $0 = nil }
        hasTakenOver = false
        hasFollowed = true
        standbyCount.withLock { $0 += 1 }
        dependencies.notifier.report([], isComplete: false, entry: entry)
    }

    /// In a replay, all resulting changes are active when this returns, so a capture gives the same results at any
    /// pace.
    private func poll(on clock: JobClock) async {
        playsCapture = clock.isStepped
        let instant = Instant(nanoseconds: clock.dataTime())
        if !hasTakenOver { await takeOver() }
        let losses = await dependencies.followerLosses()
        if losses > followerLosses { staleRoutes.coordinatorLost(dependencies.definitions.active, at: machineTime) }
        followerLosses = losses
        let now = Double(instant.nanoseconds) / 1e9
        guard let detector = currentDetector(at: now) else {
            dependencies.notifier.report([], isComplete: true, entry: entry)
            return await announce([])
        }
        let (samples, isComplete) = await collectSamples(detector.protected, at: instant)
        let received = dependencies.datagrams()
        // A cancelled query lacks samples, from which nothing may be concluded.
        guard !Task.isCancelled else { return }
        // The policy may have changed while the shards were answering.
        _ = currentDetector(at: now)
        detector.suspension = dependencies.mitigationObstacle()
        let marked = formerlyWrongRates.suspecting(
            samples, known: dependencies.queries.history.rateCorrections, at: now)
        let events = detector.observe(marked, at: now, isComplete: isComplete, hasDatagrams: received != datagrams)
        datagrams = received
        await dependencies.logEvents(
            events.map { ThresholdEvent($0, at: instant.nanoseconds, entry: entry(of: $0.attack.key)) })
        for event in events {
            log(event)
            let port = detector.profile(of: event.attack.key)?.ports.first.flatMap { $0.share > 0.5 ? $0.port : nil }
            dependencies.notifier.send(
                event, port: port, destinations: dependencies.definitions.active.notifications.dictionary)
        }
        dependencies.notifier.report(detector.attacks, isComplete: isComplete, entry: entry)
        await announce(detector.mitigations)
        await checkDelivery(at: now)
        await searchEntryPorts(for: detector, at: instant)
        guard hasPassed(1, since: lastHousekeeping, at: now) || now < lastHousekeeping else { return }
        lastHousekeeping = now
        await readLinks(at: instant)
        guard !dependencies.definitions.leadsWithoutStore else { return }
        let set = dependencies.definitions.active
        let current = Set(detector.attacks.map(\.key.name))
        let baseline = baselinePersistence.synchronize(detector, stored: set.baseline, at: now)
        let ended = set.protectionState.ignoredAttacks.subtracting(current).map {
            DefinitionChange.ignoreAttack(name: $0, false)
        }
        let unused = machineTime > trafficFlowsUntil ? TrafficFlows.changes(isWanted: false, in: set) : []
        let tunnels = detector.establishedTunnels
        let learned: [DefinitionChange] = tunnels == set.protectionState.tunnels ? [] : [.establishTunnels(tunnels)]
        await apply([ended + unused + learned + [baseline].compactMap(\.self)], in: .state)
    }

    private func collectSamples(_ protected: AddressRanges, at instant: Instant) async -> (
        samples: [FloodSample], isComplete: Bool
    ) {
        serial &+= 1
        let query = FloodSampleQuery(SamplePoll(protected: protected, serial: serial, previous: lastPoll))
        let completeness = Completeness()
        lastPoll = instant.nanoseconds
        let batch: SampleBatch? = try? await dependencies.queries.reporting(to: completeness).gather(query, at: instant)
        let hasAllShards: Bool = batch != nil && completeness.share.map { $0.isComplete && $0.all > 0 } == true
        let problem: String? =
            if !hasAllShards {
                "some shards have no worker that responds"
            } else if completeness.missingIngestNodes > 0 {
                "the datagrams of an ingest node do not reach the workers"
            } else {
                nil
            }
        let limit: String? =
            if detector?.isFull == true {
                "no more than \(Detector.attacksMax) attacks are detected at once"
            } else if detector?.isTunnelTableFull == true {
                "no more tunnels can be learned; declare them in the protection settings"
            } else {
                nil
            }
        if let reason = problem ?? limit, reason != blindSpot, !Task.isCancelled {
            logger.warning("DDoS detection is partial", metadata: ["reason": "\(reason)"])
        }
        blindSpot = problem ?? limit
        return (batch?.samples ?? [], problem == nil)
    }

    // MARK: Taking over

    private func takeOver() async {
        hasTakenOver = true
        let set = dependencies.definitions.active
        followerLosses = 0
        if hasFollowed { staleRoutes.coordinatorLost(set, at: machineTime) }
        guard !dependencies.prefixes.isEmpty else { return }
        let term: Int = standbyCount.withLock { $0 }
        // A slow store must not delay detection.
        let work = Task { await protectCommandLinePrefixes(in: term) }
        if playsCapture { await work.value }
    }

    private func protectCommandLinePrefixes(in term: Int) async {
        do {
            try await dependencies.definitions.update { [self, prefixes = dependencies.prefixes] set in
                guard standbyCount.withLock({ $0 }) == term else { return nil }
                let extended = try set.protection.protecting(prefixes, as: ProtectionDefinition.commandLineGroup)
                return extended == set.protection ? nil : .put(name: "", .protection(extended))
            }
        } catch {
            // The next leader adds them.
            guard standbyCount.withLock({ $0 }) == term else { return }
            logger.error("Failed to add the prefixes of --protect", metadata: ["error": "\(error)"])
        }
    }

    /// The detector with the current policy; nil if nothing is protected.
    private func currentDetector(at now: Double) -> Detector? {
        let set = dependencies.definitions.active
        guard set.version != policyVersion else { return detector }
        policyVersion = set.version
        let policy = set.protectionPolicy
        if let detector {
            detector.policy = policy
        } else if !policy.groups.allSatisfy(\.prefixes.isEmpty) {
            detector = resumedDetector(policy, set, at: now)
        } else if set.rules.isEmpty, set.routes.isEmpty {
            idleVersion.withLock { $0 = set.version }
        }
        return detector
    }

    /// Continues the work of the previous leader, or of this server before its restart.
    private func resumedDetector(_ policy: Policy, _ set: DefinitionSet, at now: Double) -> Detector {
        let detector = Detector(policy)
        detector.restore(set.baseline)
        detector.restore(tunnels: set.protectionState.tunnels)
        let open = ThresholdEvent.openAttacks(in: dependencies.events.events.kept.map(\.record))
        for (key, event) in open.ordered(by: { $0.value.time < $1.value.time }) {
            detector.resume(reported: key, load: event.load, began: Double(event.time) / 1e9, at: now)
        }
        detector.resume(mitigations: set.mitigationMatches, at: now)
        for key in set.protectionState.ignoredAttacks.ordered().compactMap(AttackKey.init) {
            detector.resume(.ignore, about: key, at: now)
        }
        return detector
    }

    // MARK: Operators' decisions

    /// Returns when the decision is stored.
    /// - Returns: false if there is no such attack.
    package func decide(_ decision: Attack.Decision, about name: String) async throws -> Bool {
        guard let key = AttackKey(name: name), detector?.attacks.contains(where: { $0.key == key }) == true else {
            return false
        }
        try await dependencies.definitions.apply(.ignoreAttack(name: key.name, decision == .ignore))
        return detector?.decide(decision, about: key) ?? false
    }

    // MARK: Helpers

    /// Definitions expire by the machine's clock, also during a replay. Unit: seconds since the Unix epoch.
    var machineTime: Double { Double(clock.now()) / 1e9 }

    /// Applies batches of changes one after the other, and stops at a batch that fails. If the lane is busy, the next
    /// poll finds what is still missing. Only replays wait for the result.
    /// - Parameter ended: the mitigations whose attack needs none any more.
    func apply(_ batches: [[DefinitionChange]], in lane: Lane, ended: Set<String> = []) async {
        guard !batches.allSatisfy(\.isEmpty), busy[lane] == nil else { return }
        let work = Task { [definitions = dependencies.definitions] in
            await withTaskGroup(of: (DefinitionChange, String?).self) { group in
                for batch in batches {
                    for change in batch {
                        group.addTask {
                            do {
                                switch (lane, change) {
                                case (.mitigations, .delete(let kind, let name)) where ended.contains(name):
                                    try await definitions.withdrawMitigation(kind, name: name)
                                case (.mitigations, _): try await definitions.applyMitigation(change)
                                case (.state, _): try await definitions.apply(change)
                                }
                                return (change, nil)
                            } catch {
                                return (change, "\(error)")
                            }
                        }
                    }
                    var hasFailed = false
                    for await (change, problem) in group {
                        record(change, problem: problem)
                        hasFailed = hasFailed || problem != nil
                    }
                    if hasFailed { break }
                }
            }
            busy[lane] = nil
        }
        busy[lane] = work
        if playsCapture { await work.value }
    }

    private func record(_ change: DefinitionChange, problem: String?) {
        if case .put(let name, _) = change, !name.isEmpty {
            failures[name] = problem
        } else if let problem, change.kind != .rule, change.kind != .route {
            logger.error("Failed to store the state of DDoS protection", metadata: ["error": "\(problem)"])
        }
    }

    private func entry(of key: AttackKey) -> Place? {
        detector?.profile(of: key)?.entry.map {
            Place(agent: $0.agent, source: .numbered(DataSource(classNumber: 0, index: $0.ifIndex)))
        }
    }

    /// Reads the utilization of the links of attacks that can be escalated.
    private func readLinks(at instant: Instant) async {
        guard let detector else { return }
        let attacks = detector.attacks.filter { $0.action != nil && detector.policy.allActions.count > 1 }
        for (key, port) in links.follow(attacks.map(\.key), entry: entry) {
            guard let reading = await Links.read(port, dependencies.queries, at: instant),
                let use = links.record(reading, of: key)
            else {
                continue
            }
            detector.record(use, of: key)
        }
    }

    private func log(_ event: Detector.Event) {
        let attack = event.attack
        let isOutgoing = attack.key.scope == .outgoing
        var metadata: Logger.Metadata = [
            isOutgoing ? "source" : "target": "\(attack.key.target)", "kind": "\(attack.key.kind.name)",
            "group": "\(AlertMessage.field(attack.group, mayHaveSpaces: true))",
            "packetsPerSecond": "\(AttackMessage.integer(attack.peak.packets))",
            "bitsPerSecond": "\(AttackMessage.integer(attack.peak.bits))",
        ]
        // The time of the log line says nothing about a capture.
        if playsCapture { metadata["began"] = "\(Timestamp.text(Int64(attack.began * 1e9)))" }
        switch event {
        case .began:
            // Also in the modes in which it is only proposed.
            switch detector?.proposal(against: attack.key) {
            case .success(let proposal)?:
                metadata["mitigation"] = "\(proposal.mitigations.map(\.name).joined(separator: " "))"
            case .failure(let refusal)?: metadata["mitigation"] = "none: \(refusal)"
            case nil: break
            }
            if let warning = attack.warning { metadata["warning"] = "\(warning)" }
            logger.warning(isOutgoing ? "Outgoing attack" : "Attack", metadata: metadata)
        case .grew: break
        case .actionChanged:
            metadata["action"] = "\(attack.action?.rawValue ?? "none")"
            logger.notice("Mitigation changed", metadata: metadata)
        case .ended: logger.notice("Attack ended", metadata: metadata)
        }
    }
}
