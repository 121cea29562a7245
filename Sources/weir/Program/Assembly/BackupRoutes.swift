// The routes of `weir backup` and `weir promote`. They are here because a backup involves nearly all services.

internal import Access
internal import ActiveDefinitions
internal import AlertService
internal import APISupport
internal import Backup
internal import Clocks
internal import ClusterLeadership
internal import DataFiles
internal import History
internal import HTTPRouter
internal import Logging
internal import Membership
internal import Monitors
internal import NIOCore
internal import QueryDistribution
internal import QueryScope
internal import RecordStorage
internal import Settings
internal import Supervision
internal import Timestamps
internal import Transport
internal import WorkloadService

struct BackupRoutes: Sendable {
    let settings: Settings
    let control: ControlPlane
    let audit: AuditStorage
    let logger: Logger

    /// Failovers leave shorter gaps. Unit: nanoseconds.
    private static let missingWorkerTimeMin: Int = 3_600_000_000_000
    /// 13 months. Workers evict older usage at different times. Unit: nanoseconds.
    private static let protectedUsage: Int64 = 396 * 86_400_000_000_000

    var routes: [Route] { [backup, promote] }

    private var backup: Route {
        Route(
            .get, "/backup", needs: .admin, group: "Server", summary: "Download a backup",
            details: "For `weir restore`. It has all secrets. Use `weir backup`, which verifies that it is complete.",
            queryParameters: [
                Route.Parameter("samples", "With `true`, also the samples of the history."),
                Route.Parameter("allowGaps", "With `true`, also if no running worker has the past of some shards."),
            ],
            answer: .file, problems: [409: "The server stores nothing.", 503: "A worker or the store is unavailable."]
        ) { request in
            let includesSamples: Bool = try request.isSet("samples")
            let allowsGaps: Bool = try request.isSet("allowGaps")
            let stream: BackupStream
            do {
                stream = try await beginBackup(includesSamples: includesSamples, allowsGaps: allowsGaps)
            } catch {
                throw error as? HTTPProblem ?? HTTPProblem(503, "cannot make a complete backup: \(error)")
            }
            let caller: String = request.http.remoteAddress.map { "\($0)" } ?? "unknown"
            logger.notice("Sending a backup", metadata: ["client": "\(caller)", "samples": "\(includesSamples)"])
            let headers: HTTPHeaderFields = [
                "content-type": "application/octet-stream", "cache-control": "no-cache, no-store",
            ]
            let body: HTTPBodyStream = HTTPBodyStream { await stream.next().map { ByteBuffer(bytes: $0) } }
            return HTTPResponse(status: 200, headers: headers, body: .stream(body))
        }
    }

    private var promote: Route {
        Route(
            .post, "/promote", needs: .admin, group: "Server", summary: "Promote a restored or adopted copy",
            details: "It then sends notifications, BGP updates and everything else.",
            answer: .nothing, problems: [409: "It awaits no promotion.", 503: "The promotion could not be stored."]
        ) { _ in
            let node: ControlPlane.Node = control.node
            guard node.outbound.awaitsPromotion else {
                throw HTTPProblem(409, "this is no copy, or is already promoted; name the copy with --server")
            }
            let records: RecordBackend = node.priorityRecords ?? node.records
            do {
                // A damaged value has no revision that a write could replace.
                if try await records.read(PromotionRecord.key) == [] { try await records.delete(PromotionRecord.key) }
                try await records.write(PromotionRecord.key, PromotionRecord.promoted)
            } catch {
                throw HTTPProblem(503, "cannot store the promotion: \(error)")
            }
            node.outbound.set(isOpen: true)
            logger.notice("Promoted this copy; it now sends notifications, BGP updates and everything else")
            return HTTPResponse(status: 204)
        }
    }

    private func beginBackup(includesSamples: Bool, allowsGaps: Bool) async throws -> BackupStream {
        let cluster: BackupManifest.Cluster? = try control.node.cluster.map { view in
            try Self.cluster(view, allowsGaps: allowsGaps)
        }
        let histories: [HistoryBackup] = try await control.queries.history.backups(includesSamples: includesSamples)
        let usage: ScanPlan? = try await usageCoverage()
        if !allowsGaps { try requireAllShards(in: usage, of: histories) }
        try await storePendingChanges()
        let manifest: BackupManifest = BackupManifest(
            release: Weir.version, created: Timestamp.text(StateClock(.machine).now, decimals: 3), cluster: cluster,
            histories: histories.map { $0.nodeName ?? "" }, includesSamples: includesSamples,
            usagePeriod: usage?.held.bounds.map(Self.text(of:)))
        return BackupStream(manifest, try await contents(), histories: histories)
    }

    /// The history does not move with the shards, so it is not enough that each of them has a worker.
    private static func cluster(_ view: ClusterView, allowsGaps: Bool) throws -> BackupManifest.Cluster {
        guard let snapshot = view.snapshot, let map = view.map, !map.workers.isEmpty else {
            throw BackupError("the cluster has no workers yet")
        }
        let mapped: Set<String> = Set(map.workers.map(\.name))
        let workers: [ClusterSnapshot.Member] = snapshot.members.filter { $0.join.role == .worker }
        let unmapped: [String] = workers.filter { !$0.heartbeat.isDraining }.map(\.join.name).filter {
            !mapped.contains($0)
        }
        if !allowsGaps, let name = (unmapped + snapshot.absent.map(\.name)).min() {
            throw BackupError("the worker \(name) is missing; start it, or use --allow-gaps to omit its history")
        }
        return BackupManifest.Cluster(shardCount: map.shardCount, replicas: map.replicas)
    }

    /// Which shards and times the histories have usage of; nil without a history.
    private func usageCoverage() async throws -> ScanPlan? {
        let history: HistoryCoordinator = control.queries.history
        let survey: SurveyRequest = SurveyRequest(agents: .all, interval: history.past, reading: .usage)
        do { return try await history.plan(survey, isExact: true) } catch HistoryError.disabled { return nil }
    }

    /// The leader forgets a worker that has stopped or failed, whose volume may still have a part of the bills.
    private func requireAllShards(in usage: ScanPlan?, of histories: [HistoryBackup]) throws {
        guard !histories.isEmpty, let usage, let held = usage.held.bounds else { return }
        let persistent: Set<String?> = Set(histories.map(\.nodeName))
        let hosts: [any HistoryHost] = control.queries.history.hosts().filter { !$0.isDeparting }
        if let name = hosts.compactMap(\.nodeName).first(where: { !persistent.contains($0) }) {
            throw BackupError("the worker \(name) has no history directory; use --allow-gaps to omit its usage")
        }
        let billed: Range<Int64> = max(held.lowerBound, held.upperBound - Self.protectedUsage)..<held.upperBound
        let gaps: [HistoryGap] = usage.gaps(in: billed).filter { $0.shardCount < $0.neededCount }
        let partial: [Range<Int64>] = Intervals(union: gaps.map(\.interval)).ranges
        guard let gap = partial.last(where: { $0.count >= Self.missingWorkerTimeMin }) else { return }
        throw BackupError(
            "no running worker has the usage of some shards \(Self.text(of: gap)); start the worker that has it, or "
                + "use --allow-gaps if it is lost")
    }

    private static func text(of times: Range<Int64>) -> String {
        "from \(Timestamp.text(times.lowerBound, decimals: 3)) to \(Timestamp.text(times.upperBound, decimals: 3))"
    }

    /// A full store must not prevent the backup of what it has, so only the facts, which bills need, are required.
    private func storePendingChanges() async throws {
        _ = await control.labels.current()
        let services: [any PersistentService] = [
            control.fabricMonitor, control.counting, control.labels, control.workloads, control.alerts, audit,
        ]
        for service in services where await service.persistence.isLoaded {
            try? await service.flush(limitedBy: .machine)
        }
        await audit.storePendingEntries()
        try await control.labels.facts.synchronize()
    }

    private func contents() async throws -> BackupContents {
        let pause: WritePause = control.recordWrites
        if let store = control.node.store {
            return BackupContents(try await pause.during { try await StoreContents(of: store, logger: logger) })
        }
        guard let path = dataDirectory(settings) else {
            throw HTTPProblem(409, "this server has no data directory, so it has nothing to back up")
        }
        return try await control.node.definitions.inTurn { _ in
            try await pause.during { try await onFileThread { try BackupContents(dataDirectory: path) } }
        }
    }
}
