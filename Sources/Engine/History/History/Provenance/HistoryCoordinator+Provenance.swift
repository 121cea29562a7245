// Sends the nodes what only the leader knows, so that they store it with their data.

internal import Synchronization

extension HistoryCoordinator {
    /// The low bits of a cluster ID are random, and the others are the time of its creation.
    private static let clusterIDRandomBits: UInt64 = 1 << 30 - 1

    /// Called periodically on the leader. The ID lasts as long as any worker or coordinator of the cluster runs.
    package func distributeProvenance() async throws {
        let sources = sources()
        let reports = try await storageReports(of: sources)
        let haveAllResponded = !sources.isEmpty && reports.count == sources.count
        let fresh = UInt64(past.upperBound) ^ UInt64.random(in: 0...Self.clusterIDRandomBits)
        let id = shared.clusterID.withLock { known in
            // A silent worker may have an ID already.
            if known == nil, haveAllResponded { known = fresh }
            return known
        }
        await broadcast(StorageRequest(clusterID: id, outages: Intervals(union: outages.ofCollector)))
    }
}
