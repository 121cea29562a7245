// Keeps the assignments of Kubernetes pods up to date, on a single server or the leading coordinator.

internal import Clocks
internal import JSON
package import RecordStorage
package import Supervision
internal import Workloads

package actor PodWatcher {
    /// When the table was last known to be up to date. Unit: nanoseconds since the Unix epoch.
    package private(set) var lastContact: Int64?
    package private(set) var error: String?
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
    private static let pagesMax = 10_000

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
        job.onStop = { try? await JobClock.machine.withStoreLimit { try await self.storeLastContact() } }
        return job
    }

    private func run(on clock: JobClock) async throws {
        do {
            let current = try await service.load()
            if current != term { try await begin(current) }
            guard let client else { return try await end(Set(open.keys)) }
            if version == nil { try await list(client, on: clock) }
            try await client.watch(after: version ?? "") { try await self.apply(events: $0, now: clock.now()) }
            try await storeContact(clock.now())
            if let overflow {
                version = nil
                throw overflow
            }
        } catch is PodClient.Expired {
            version = nil
        } catch {
            // The watch would resume at the same invalid event.
            if error is JSONSyntaxError { version = nil }
            self.error = "\(error)"
            throw error
        }
    }

    private func begin(_ new: Persistence.Term) async throws {
        let pods = service.current.table.all.filter { $0.source == .kubernetes }
        let stored = pods.isEmpty ? nil : try await backend.read(PodWatcher.contactKey)
        let times =
            pods.map { $0.end ?? $0.start }
            + [stored.flatMap { Int64(String(decoding: $0, as: UTF8.self)) }].compactMap(\.self)
        open = pods.reduce(into: [:]) { if $1.end == nil { $0[$1.instance] = $1 } }
        (term, version, lastContact) = (new, nil, times.max())
    }

    /// A former leader must not overwrite its successor's time of contact.
    private func endTerm() { (term, lastContact) = (nil, nil) }

    private func storeLastContact() async throws {
        if client != nil, let lastContact { try await storeContact(lastContact) }
    }

    private func storeContact(_ time: Int64) async throws {
        (lastContact, error) = (time, overflow?.description)
        try await backend.write(PodWatcher.contactKey, Array(String(time).utf8))
    }

    private func list(_ client: PodClient, on clock: JobClock) async throws {
        let start = clock.now()
        var missing = Set(open.keys)
        var token: String?
        overflow = nil
        for _ in 0..<PodWatcher.pagesMax {
            let page = try await client.list(continuing: token)
            let pods = page.pods.compactMap { Pod($0, isDeleted: false, copying: copiedLabels) }
            missing.subtract(pods.map(\.uid))
            try await apply(pods, now: clock.now())
            token = page.next
            guard token == nil else { continue }
            try await end(missing)
            version = page.version
            return try await storeContact(start)
        }
        throw JobError("the list of pods has more than \(PodWatcher.pagesMax) pages")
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
        (lastContact, error) = (now, overflow?.description)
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
