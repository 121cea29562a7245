// A worker's history directory, which belongs to one cluster. Opening it already merges, expires and uploads files,
// so a directory with a cluster ID is opened only after a leader has accepted that ID.

internal import Clocks
internal import ClusterRPC
internal import DataFiles
internal import HistoryStorage
internal import Logging
internal import Membership
internal import Settings
internal import Supervision
internal import Synchronization

final class WorkerVolume: Sendable {
    /// nil if the directory is new, comes from an earlier release or a single server, or is being adopted.
    let clusterID: ClusterID?
    private let settings: Settings
    private let outbound: OutboundGate
    private let logger: Logger
    private let service = Mutex<HistoryService?>(nil)

    /// Each write of the history also checks the file; this covers a worker that records nothing.
    private static let recheckInterval = Duration.seconds(30)

    init(_ settings: Settings, outbound: OutboundGate, logger: Logger) throws {
        self.outbound = outbound
        self.settings = settings
        self.logger = logger
        try checkHistory(settings)
        let storedID = try Self.storedID(settings)
        clusterID = storedID == adoptedClusterID(settings) ? nil : storedID
        guard clusterID == nil else { return }
        if let storedID { logger.notice("Adopting the history of another cluster", metadata: ["id": "\(storedID)"]) }
        try open()
    }

    /// nil if the history is disabled or not open yet.
    var history: HistoryService? { service.withLock { $0 } }

    /// Returns when the history is open, or the task is cancelled.
    func openOnceAdmitted(by link: MemberLink) async throws {
        guard clusterID != nil, await link.waitForAdmission() else { return }
        try await onFileThread { try self.open() }
    }

    /// Writes the cluster's ID to the directory as soon as it is known.
    func clusterIDJob(_ identity: LocalIdentity) -> Job {
        Job(continuous: "cluster-id") { [self] _ in
            while !Task.isCancelled {
                let id = identity.cluster.id
                if let id, let history { try await onFileThread { try history.storeClusterID("\(id)") } }
                await identity.changes.wait(atMost: Self.recheckInterval) { identity.cluster.id != id }
            }
        }
    }

    private func open() throws {
        let history = try historyService(settings, outbound: outbound, logger: logger)
        service.withLock { $0 = history }
    }

    private static func storedID(_ settings: Settings) throws -> ClusterID? {
        guard historyMemory(settings) > 0, let directory = historyDirectory(settings) else { return nil }
        guard let text = try ClusterIDFile.read(in: directory) else { return nil }
        guard let id = ClusterID(text) else {
            throw CommandError(
                "\(directory)/\(ClusterIDFile.name) is corrupt; delete it if the directory belongs to this cluster")
        }
        return id
    }
}
