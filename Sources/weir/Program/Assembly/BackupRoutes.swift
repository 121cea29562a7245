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
internal import RecordStorage
internal import Settings
internal import Supervision
internal import Timestamps
internal import TrafficQueries
internal import Transport
internal import WorkloadService

struct BackupRoutes: Sendable {
    let settings: Settings
    let control: ControlPlane
    let audit: AuditStorage
    let logger: Logger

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
        let cluster: BackupManifest.Cluster? = try control.node.cluster.map(Self.cluster)
        let clock: StateClock = control.node.clock
        let scope: BackupScope = BackupScope(
            includesSamples: includesSamples, replayTime: clock.isCapture ? clock.now : nil)
        let histories: [HistoryBackup] = try await control.traffic.reader(as: .request, completeness: nil).history
            .backups(
                of: scope, skipsUnresponsive: allowsGaps)
        let completeness: BackupCompleteness = try await BackupCompleteness(of: histories, in: control)
        if !allowsGaps, let gap = completeness.gap { throw BackupError("\(gap.description); \(gap.remedy)") }
        try await storePendingChanges()
        let contents: BackupContents = try await contents()
        var manifest: BackupManifest = BackupManifest(
            release: Weir.version, created: Timestamp.text(StateClock(.machine).now, decimals: 3), cluster: cluster,
            histories: histories.map { $0.nodeName ?? "" }, includesSamples: includesSamples,
            usagePeriod: completeness.usagePeriod)
        manifest.gap = completeness.gap?.description
        manifest.credentials = contents.credentials
        return BackupStream(manifest, contents, histories: histories)
    }

    private static func cluster(_ view: ClusterView) throws -> BackupManifest.Cluster {
        guard view.snapshot != nil, let map = view.map, !map.workers.isEmpty else {
            throw BackupError("the cluster has no workers yet")
        }
        return BackupManifest.Cluster(shardCount: map.shardCount, replicas: map.replicas)
    }

    /// A full store must not prevent the backup of what it has, so only the facts, which bills need, are required.
    private func storePendingChanges() async throws {
        _ = await control.model.labels.current()
        let services: [any PersistentService] = [
            control.model.fabric, control.model.counting, control.model.labels, control.workloads, control.alerts,
            audit,
        ]
        for service in services where await service.persistence.isLoaded {
            try? await service.flush(limitedBy: .machine)
        }
        await audit.storePendingEntries()
        try await control.model.labels.facts.synchronize()
    }

    private func contents() async throws -> BackupContents {
        let pause: WritePause = control.recordWrites
        if let store = control.node.store {
            let stored: StoreContents = try await pause.during { try await StoreContents(of: store, logger: logger) }
            return try await onFileThread { try BackupContents(stored, dataDirectory: dataDirectory(settings)) }
        }
        guard let path = dataDirectory(settings) else {
            throw HTTPProblem(409, "this server has no data directory, so it has nothing to back up")
        }
        return try await control.node.definitions.inTurn { _ in
            try await pause.during { try await onFileThread { try BackupContents(dataDirectory: path) } }
        }
    }
}
