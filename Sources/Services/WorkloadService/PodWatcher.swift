// Keeps the assignments of Kubernetes pods up to date, on a single server or the leading coordinator.

internal import Clocks
internal import JSON
package import RecordStorage
package import Supervision
internal import Workloads

package actor PodWatcher {
    /// When the table was last known to be up to date. Unit: nanoseconds since the Unix epoch.
    package private(set) var lastContact: Int64?
    /// nil until a watch has worked, or anything has failed, in this leader term. A list alone is no success, because
    /// watching needs another permission.
    package private(set) var outcome: Result<Void, JobError>?
    package nonisolated var isEnabled: Bool { client != nil }

    private let client: PodClient?
    private let service: WorkloadService
    private let backend: RecordBackend
    private let copiedLabels: [String]
    /// Identifies the leader term to which the following belong.
    private var term: Persistence.Term?
    /// From where to watch; nil if the pods have to be listed.
    private var version: String?
    /// By UID.
    private var open: [String: Workload] = [:]
    /// Set if pods were left out at the memory limit.
    private var overflow: WorkloadError?

    private static let contactKey = "pod-watch"
    /// How long names are used without contact: two watches, or a restart of the API server. Unit: nanoseconds.
    private static let contactAgeMax: Int64 = 60_000_000_000

    /// - Parameter client: nil if the watcher is disabled. It then only ends the pods that an earlier process has left.
    package init(_ client: PodClient?, service: WorkloadService, records: RecordBackend, copiedLabels: [String]) {
        self.client = client
        self.service = service
        self.copiedLabels = copiedLabels
        backend = records
    }

    package nonisolated var job: Job {
        var job = Job("workload-pods", every: .seconds(1), .leaderOnly) { try await self.run(on: $0) }
        job.pause = { .seconds($0.error == nil ? 1 : 5) }
        job.onStandby = { await self.endTerm() }
        job.onStop = { try? await JobClock.machine.withStoreLimit { await self.storeLastContact() } }
        return job
    }

    private func run(on clock: JobClock) async throws {
        do {
            let current = try await service.load()
            if current != term { try await begin(current) }
            guard let client else { return try await end(Set(open.keys)) }
            if version == nil { try await list(client, on: clock) }
            let isWorking = if case .success = outcome { true } else { false }
            try await client.watch(after: version ?? "", isProbe: !isWorking && overflow == nil) {
                try await self.apply(events: $0, now: clock.now())
            }
            noteWorkingWatch()
            await storeContact(clock.now())
            if let overflow {
                version = nil
                throw overflow
            }
        } catch is PodClient.Expired where version != nil {
            version = nil
        } catch {
            try Task.checkCancellation()
            outcome = .failure(JobError("\(error)"))
            let isOutdated = lastContact.map { clock.now() - $0 > PodWatcher.contactAgeMax } ?? false
            let hasListFailed = version == nil
            if isOutdated, hasListFailed { try await suspendPods() }
            // The watch would resume at the same invalid event, or apply old events as if they were new.
            if error is JSONSyntaxError || isOutdated { version = nil }
            throw error
        }
    }

    private func noteWorkingWatch() { outcome = overflow.map { .failure(JobError($0.description)) } ?? .success(()) }

    private var assignments: [Workload] { service.current.table.all.filter { $0.source == .kubernetes } }

    /// Ends all pods at the last contact, because their addresses may have been reused since. They get the same end,
    /// the latest in the table, by which any leader recognizes them.
    private func suspendPods() async throws {
        guard !open.isEmpty || service.current.table.podsUnknownSince == nil else { return }
        let latest = assignments.reduce(lastContact ?? 0) { max($0, $1.end ?? $1.start + Workload.millisecond) }
        lastContact = latest
        try await service.update { $0.podsUnknownSince = latest - latest % Workload.millisecond }
        try await end(Set(open.keys))
    }

    /// Suspended pods that still exist get their names back, also for the time without contact.
    private func resume(_ pods: some Sequence<Pod>) async throws {
        guard open.isEmpty, let lastContact else { return }
        let suspension = lastContact - lastContact % Workload.millisecond
        var suspended: [String: Workload] = [:]
        for assignment in assignments where assignment.end == suspension { suspended[assignment.instance] = assignment }
        let confirmed = pods.compactMap { pod in suspended[pod.uid].flatMap { pod.confirms($0) ? $0 : nil } }
        try await insert(confirmed.map(\.reopened))
    }

    private func begin(_ new: Persistence.Term) async throws {
        let pods = assignments
        let stored = pods.isEmpty ? nil : try await backend.read(PodWatcher.contactKey)
        let times =
            pods.map { $0.end ?? $0.start }
            + [stored.flatMap { Int64(String(decoding: $0, as: UTF8.self)) }].compactMap(\.self)
        open = pods.reduce(into: [:]) { if $1.end == nil { $0[$1.instance] = $1 } }
        (term, version, lastContact) = (new, nil, times.max())
    }

    /// A former leader must not overwrite its successor's time of contact.
    private func endTerm() { (term, lastContact, outcome) = (nil, nil, nil) }

    private func storeLastContact() async {
        if client != nil, let lastContact { await storeContact(lastContact) }
    }

    /// A failing store is no failure of this source: the names stay current. With an older time, a successor only ends
    /// the pods that it has missed earlier.
    private func storeContact(_ time: Int64) async {
        lastContact = time
        try? await backend.write(PodWatcher.contactKey, Array(String(time).utf8))
    }

    private func list(_ client: PodClient, on clock: JobClock) async throws {
        let start = clock.now()
        let listed = try await client.list(copying: copiedLabels)
        overflow = nil
        try await resume(listed.pages.joined())
        for pods in listed.pages { try await apply(pods, now: clock.now()) }
        try await end(Set(open.keys).subtracting(listed.pages.joined().map(\.uid)))
        try await service.update { $0.podsUnknownSince = nil }
        version = listed.version
        await storeContact(start)
    }

    /// These pods have gone unobserved, so their addresses have no known owner after the last contact.
    private func end(_ uids: Set<String>) async throws {
        try await insert(uids.compactMap { open[$0]?.ending(at: lastContact ?? 0) })
    }

    private func apply(events: [JSONValue], now: Int64) async throws {
        let pods = events.compactMap {
            Pod($0["object"] ?? .null, isDeleted: $0.text("type") == "DELETED", copying: copiedLabels)
        }
        // Each depends on those before it.
        for pod in pods { try await apply([pod], now: now) }
        version = events.last?["object"]?["metadata"]?.text("resourceVersion") ?? version
        lastContact = now
        noteWorkingWatch()
    }

    /// - Parameter pods: different ones.
    private func apply(_ pods: [Pod], now: Int64) async throws {
        let table = service.current.table
        let changes = pods.map { $0.changes(from: open[$0.uid], in: table, now: now) }
        let ended = changes.compactMap(\.ended)
        do {
            try await insert(ended + changes.compactMap(\.open).filter { $0 !== open[$0.instance] })
        } catch let error as WorkloadError {
            overflow = error
            try await insert(ended)
        }
    }

    private func insert(_ workloads: [Workload]) async throws {
        guard !workloads.isEmpty else { return }
        guard try await service.load() == term else { throw JobError("the leader has changed") }
        try await service.update { for workload in workloads { $0.insert(workload) } }
        for workload in workloads { open[workload.instance] = workload.end == nil ? workload : nil }
    }
}
