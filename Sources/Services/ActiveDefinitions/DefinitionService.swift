// The only place where definitions change: flows, thresholds, groups, maps, topology. A change is checked, compiled,
// stored and activated everywhere before it is acknowledged. Each change succeeds or fails as a whole. Changes that
// arrive while others are being stored and activated wait, and then take one turn together: many cost little more than
// one.
//
// The exception are routes and rules of scripts, which come by the ten thousand, one request each. They are active on
// this node when they are acknowledged, and replicated in the background; after a failover the script sets them again
// anyway.

internal import BGP
internal import Bytes
package import Clocks
internal import DataFiles
package import Definitions
package import FlowLanguage
package import MetricCatalogue
internal import NetworkTopology
internal import Supervision
internal import Synchronization

package actor DefinitionService {
    /// The active definitions.
    package private(set) var current = DefinitionSet.empty {
        didSet {
            latest.withLock { $0 = current }
            changes.notify()
        }
    }
    package nonisolated let changes = ChangeSignal()
    private let latest = Mutex(DefinitionSet.empty)
    /// The active definitions for queries, which do not wait for the actor during a change.
    package nonisolated var active: DefinitionSet { latest.withLock { $0 } }
    private(set) var programs: FlowPrograms
    private var files: AddressFiles
    let targets: Targets
    let store: (any DefinitionKeeper)?
    private let reservedMetricNames: Set<String>
    private let catalogue: Catalogue
    private let definitionsMax: Int
    let report: @Sendable (String) -> Void
    /// The last turn that was started.
    private var lastTurn: Task<Void, Never>?
    /// Changes for the next turn.
    private var waiting: [Waiting] = []
    /// The routing plan of `current`.
    private(set) var plan = RoutingPlan()
    private var gracePeriods = GracePeriods()
    /// Kinds with active changes that the cluster store does not have yet.
    var unreplicated: Set<DefinitionKind> = []
    var isReplicating = false
    /// The mitigations in the cluster store, while the active ones are provisional.
    var storedMitigations: MitigationSet?
    /// The leader's version of the definitions with an emergency stop, while the cluster store lacks that.
    package internal(set) var pendingStop: UInt64?
    /// Whether the definitions come from another node.
    private(set) var isFollower = false
    private var received = ReceivedDefinitions()

    private struct Waiting {
        let change: DefinitionChange
        let continuation: CheckedContinuation<Void, any Error>
    }

    /// - Parameters:
    ///   - store: where definitions are stored; nil: they do not survive a restart.
    ///   - reservedMetricNames: names of counter metrics, which flow definitions cannot use.
    ///   - catalogue: the metrics that thresholds may test.
    ///   - definitionsMax: limit for the number of definitions of each kind.
    ///   - report: called with warnings for the operator: unusable files, definitions that were left out.
    package init(
        targets: Targets, store: (any DefinitionKeeper)? = nil, files: AddressFiles = AddressFiles(.init()),
        reverseNames: any ReverseNames = NothingKnown(), reservedMetricNames: Set<String>,
        catalogue: Catalogue = .standard,
        definitionsMax: Int = DefinitionLimits.definitionsPerKind, report: @escaping @Sendable (String) -> Void
    ) {
        self.definitionsMax = definitionsMax
        self.targets = targets
        self.store = store
        self.files = files
        self.reservedMetricNames = reservedMetricNames
        self.catalogue = catalogue
        self.report = report
        var environment = FlowEnvironment(seed: .random(in: .min ... .max))
        environment.reverseNames = reverseNames
        programs = FlowPrograms(environment: environment)
    }

    /// Activates the stored definitions and applies the file of `--define` to them. Called before the first datagram,
    /// and when a coordinator becomes the leader.
    /// Throws `StoreError` or `FlowRefusal` when the file of this start is invalid, or when nothing can be stored.
    package func start(define: DefineFile? = nil) async throws {
        try await inTurn { try await $0.load(define) }
    }

    /// Makes a change, which is active everywhere and stored when this returns. A change that repeats the current state
    /// does nothing.
    /// Throws `DefinitionError` or `FlowRefusal` for an invalid change, `StoreError` when it cannot be stored.
    package func apply(_ change: DefinitionChange) async throws {
        try await withCheckedThrowingContinuation { continuation in
            waiting.append(Waiting(change: change, continuation: continuation))
            // The first one takes a turn for all that arrive until then.
            if waiting.count == 1 { Task { try await inTurn { await $0.makeWaitingChanges() } } }
        }
    }

    /// Puts everything in a document in force beside what there is, or nothing if a part of it is not possible, or a
    /// probable mistake. Throws the same as for a single change.
    package func apply(_ document: DefinitionDocument, by script: String? = nil) async throws {
        try await inTurn { try await $0.add(document, by: script) }
    }

    package var declared: DeclaredDefinitions {
        DeclaredDefinitions(set: current, scriptData: gracePeriods.data, reservedMetricNames: reservedMetricNames)
    }

    /// No other change comes between making the plan and committing it.
    package func apply(plan make: @escaping @Sendable (DeclaredDefinitions) throws -> DefinitionPlan) async throws
        -> DefinitionPlan
    {
        try await inTurn { service in
            await service.followFiles()
            let plan = try make(service.declared)
            let set = plan.new.begun(at: DefinitionService.now)
            try service.targets.checkMitigation(from: plan.old, to: set)
            let kinds = DefinitionKind.allCases.filter { !set.isSame(as: plan.old, in: $0) }
            try await service.commit(set, service.programs.changed(from: plan.old, to: set), kinds: kinds)
            service.gracePeriods.data.subtract(plan.parsed.map(\.id))
            return plan
        }
    }

    /// Called before a script runs: what it has defined earlier must be set again within the grace period.
    package func scriptWillStart(_ script: String) async {
        try? await inTurn { $0.gracePeriods.restart(script, owning: $0.current.definitionsByScript[script] ?? []) }
    }

    /// Removes the definitions of scripts whose grace period has ended. Called periodically on the node that runs the
    /// scripts.
    package func releaseDefinitions(notWantedBy scripts: RunningScripts) async {
        try? await inTurn { service in
            try await service.remove(
                service.gracePeriods.releases(in: service.current, scripts, at: Double(monotonicNow) / 1e9))
        }
    }

    /// Activates the definition document that another node has sent. If any of it is invalid for this version of the
    /// program, throws `DefinitionError` or `FlowRefusal` and changes nothing.
    package func adopt(_ document: [UInt8]) async throws {
        try await inTurn { try await $0.takeOver(document) }
    }

    /// See `DefinitionKeeper.damage`.
    package nonisolated func damage() async -> [String: Int] { await store?.damage() ?? [:] }

    /// Vendor names of MAC addresses; none without a vendor file.
    package var vendorNames: any VendorNames { programs.environment.vendors }

    /// Countries and autonomous systems of addresses.
    package var addressDatabase: any AddressDatabase { programs.environment.addresses }
    package var loadedDatabases: LoadedDatabases { files.loaded }

    /// The groups, maps and databases, for definitions that are evaluated over the history.
    package var flowEnvironment: FlowEnvironment { programs.environment }

    package func reopenFiles() async throws { try await inTurn { await $0.followFiles() } }

    /// Unit: seconds since the Unix epoch.
    package static var now: Double { Double(StateClock(.machine).now) / 1e9 }

    // MARK: Serialised changes

    /// Runs `body` after all changes started before have ended: the actor alone would let another change begin at every
    /// suspension. It runs in its own task, so that a client that disconnects cannot interrupt a change.
    package func inTurn<Value: Sendable>(_ body: @escaping @Sendable (isolated DefinitionService) async throws -> Value)
        async throws -> Value
    {
        let before = lastTurn
        let turn = Task {
            await before?.value
            return try await body(self)
        }
        lastTurn = Task { _ = await turn.result }
        return try await turn.value
    }

    private func load(_ define: DefineFile?) async throws {
        _ = await refreshFiles()
        // A coordinator that was a follower knows the definitions even if the store has lost them.
        var set = current
        if let store {
            if let loaded = try await store.loadKept(reservedMetricNames: reservedMetricNames) {
                set = try withPendingStop(loaded.set) ?? loaded.set
                loaded.messages.forEach(report)
                if set.version != loaded.set.version { try await keep(set, kinds: DefinitionKind.allCases) }
            } else if set != .empty {
                report("The store has lost the definitions; restoring them from the active set")
                try await keep(set, kinds: DefinitionKind.allCases)
            }
        }
        set.definitionsMax = definitionsMax
        var programs = try programs.cleared.changed(from: .empty, to: set)
        if let define {
            let stored = set
            define.messages.forEach(report)
            set = try define.put(into: stored).begun(at: DefinitionService.now)
            try targets.checkMitigation(from: stored, to: set)
            for (name, old) in stored.neighbors where old.password != nil && set.neighbors[name]?.password == nil {
                report("the --define file has removed the password of the BGP neighbor \(name)")
            }
            if set.isEmergencyStopActive, define.set.protection.mayMitigate {
                report("the emergency stop remains active despite the --define file; set the mode to resume mitigation")
            } else if define.set.protection != .none, set.protection != define.set.protection {
                report(
                    """
                    the protection settings in the --define file are unchanged since they were last applied; later \
                    changes remain active
                    """
                )
            }
            programs = try programs.changed(from: stored, to: set)
            try await keep(set, kinds: DefinitionKind.allCases.filter { !set.isSame(as: stored, in: $0) })
        }
        let absent = set.absentNames(counters: catalogue.names) { [catalogue] name in
            !catalogue.columns(named: MetricName(name, in: catalogue).name).isEmpty
        }
        DefinitionStore.messages(suspect: absent.map(\.description), in: "the definitions").forEach(report)
        isFollower = false
        received = ReceivedDefinitions()
        (unreplicated, storedMitigations, pendingStop) = ([], nil, nil)
        await putInForce(set, programs, kinds: DefinitionKind.allCases, isStart: true)
    }

    private func takeOver(_ text: [UInt8]) async throws {
        let stored = try received.read(text, reservedMetricNames: reservedMetricNames)
        let stopped = try withPendingStop(stored)
        if stopped == nil { pendingStop = nil }
        let set = stopped ?? stored
        await followFiles()
        let programs = try programs.changed(from: current, to: set)
        isFollower = true
        (unreplicated, storedMitigations) = ([], nil)
        await putInForce(set, programs, kinds: DefinitionKind.allCases.filter { !set.isSame(as: current, in: $0) })
    }

    private func add(_ document: DefinitionDocument, by script: String?) async throws {
        await followFiles()
        var warning: DefinitionError?
        let set = try current.applying(document, by: script, reservedMetricNames: reservedMetricNames) {
            warning = warning ?? $0
        }.begun(
            at: DefinitionService.now)
        if let warning { throw warning }
        try targets.checkMitigation(from: current, to: set)
        try await commit(set, programs.changed(from: current, to: set), kinds: document.kinds)
        if let script { for id in document.definitionIDs { gracePeriods.confirm(id, of: script) } }
    }

    func remove(_ removals: [DefinitionChange]) async throws {
        guard !removals.isEmpty else { return }
        let set = current.applying(removals: removals)
        let kinds = DefinitionKind.allCases.filter(Set(removals.map(\.kind)).contains)
        try await commit(set, programs.changed(from: current, to: set), kinds: kinds)
    }

    private func makeWaitingChanges() async {
        let waiting = waiting
        self.waiting = []
        for (waiting, result) in zip(waiting, await make(waiting.map(\.change))) {
            if case .success = result { gracePeriods.note(waiting.change) }
            waiting.continuation.resume(with: result)
        }
    }

    /// Makes several changes at once. Invalid ones are left out.
    func make(_ changes: [DefinitionChange]) async -> [Result<Void, any Error>] {
        if changes.contains(where: { $0.kind.category == .analytics }) { await followFiles() }
        var set = current
        var programs = programs
        var results: [Result<Void, any Error>] = []
        for change in changes {
            results.append(
                Result {
                    let next = try set.applying(change, reservedMetricNames: reservedMetricNames).begun(
                        at: DefinitionService.now)
                    guard next.version != set.version else { return }
                    try targets.checkMitigation(from: set, to: next)
                    programs = try programs.changed(from: set, to: next)
                    set = next
                })
        }
        guard set.version != current.version else { return results }
        let kinds = DefinitionKind.allCases.filter { kind in changes.contains { $0.kind == kind } }
        do {
            try await commit(set, programs, kinds: kinds)
        } catch {
            guard changes.count > 1, (error as? StoreError)?.reason == .tooLarge else {
                return results.map { result in result.flatMap { .failure(error) } }
            }
            // Without the others, each may be small enough.
            results = []
            for change in changes { results += await make([change]) }
            return results
        }
        return results
    }

    /// Stores and activates a changed set.
    private func commit(_ set: DefinitionSet, _ programs: FlowPrograms, kinds: [DefinitionKind]) async throws {
        guard set.version != current.version else { return }
        // A change of the protection settings can begin or end an emergency stop, which is stored with the baseline.
        let changesState = set.protectionState != current.protectionState
        let kinds = DefinitionKind.allCases.filter { kinds.contains($0) || $0 == .baseline && changesState }
        let ofUsers = kinds.filter { !set.hasOnlyScriptChanges(since: current, in: $0) }
        if store?.storesScriptDefinitions != true {
            try await keep(set, kinds: ofUsers)
        } else if !isFollower, ofUsers.isEmpty, kinds.allSatisfy({ $0 == .route || $0 == .rule }) {
            await activate(set, programs, kinds: kinds)
            return replicateInBackground(kinds)
        } else {
            try await keep(
                set, kinds: DefinitionKind.allCases.filter { kinds.contains($0) || unreplicated.contains($0) })
            unreplicated = []
        }
        await putInForce(set, programs, kinds: kinds)
    }

    func keep(_ set: DefinitionSet, kinds: [DefinitionKind]) async throws {
        if !kinds.isEmpty { try await store?.keep(set, kinds: kinds) }
    }

    /// Activates a set on this node and on all others.
    private func putInForce(
        _ set: DefinitionSet, _ programs: FlowPrograms, kinds: [DefinitionKind], isStart: Bool = false
    ) async {
        await activate(set, programs, kinds: kinds, isStart: isStart) { await targets.spread?(set) }
    }

    /// Topology first, since flows use its names; flows before thresholds, which test them.
    /// - Parameter spread: runs before queries on this node see the set.
    func activate(
        _ set: DefinitionSet, _ programs: FlowPrograms, kinds: [DefinitionKind], isStart: Bool = false,
        spread: () async -> Void = {}
    ) async {
        if kinds.contains(.topology) { await targets.setTopology(set.topology) }
        if kinds.contains(.assignedName) { await targets.setAssignedNames(set.assignedNames) }
        let exportsChange = set.flows.changedKeys(since: current.flows).contains { name in
            [set.flows[name], current.flows[name]].contains { $0?.ipfixCollectors.isEmpty == false }
        }
        if isStart || exportsChange { targets.setExports?(outbound(set).flows.dictionary) }
        if isStart || programs.revision != self.programs.revision { await targets.setFlows(programs.inOrder) }
        if kinds.contains(.threshold) { await targets.setThresholds?(set.thresholds) }
        if kinds.contains(where: { $0.category == .forwarding }) { targets.setForwarding?(outbound(set)) }
        if let setRouting = targets.setRouting, kinds.contains(where: \.needsBGP) {
            plan = set.routingPlan(updating: plan, of: current)
            await setRouting(outboundPlan)
        }
        await spread()
        current = set
        self.programs = programs
    }

    private func followFiles() async {
        if await refreshFiles() { await targets.setFlows(programs.inOrder) }
    }

    /// Reopens changed files. True when the flow programs use new databases that the targets do not have yet.
    private func refreshFiles() async -> Bool {
        let (files, isNew) = await onFileThread { [files, report] () throws(Never) in
            var files = files
            let isNew = files.refresh { report("\($0)") }
            return (files, isNew)
        }
        self.files = files
        guard isNew else { return false }
        programs = programs.with(addresses: files.addresses, vendors: files.vendorNames)
        return true
    }
}
