// Replicates the leader's labels. Without a leader, and until a new one has sent all of its table, the last table stays
// in use.

internal import Bytes
package import ClusterRPC
internal import Labels
package import Supervision
internal import Transport
internal import Wire

extension WorkerNode {
    /// A new leader locates the hosts again. The previous locations apply until it has most of them, or for this long.
    private static let hostSearchTime = Duration.seconds(120)
    private static let sufficientHostShare = 0.9

    package func labelJob(coordinators: [PeerAddress], peers: PeerDialer) -> Job {
        Job(continuous: "labels") { [self] _ in
            guard let pool = await joined()?.pool else { return }
            var active = LabelTable()
            await peers.followLeader(among: coordinators, path: ClusterPath.labels) { stream in
                var table = LabelTable()
                var previousHosts = Optional(active.hosts)
                let deadline = ContinuousClock.now + Self.hostSearchTime
                while let update: LabelUpdate = try await stream.receive() {
                    update.apply(to: &table)
                    guard update.isLast else { continue }
                    let sufficientCount = Self.sufficientHostShare * Double(previousHosts?.count ?? 0)
                    if Double(table.hosts.count) >= sufficientCount || deadline < .now { previousHosts = nil }
                    active = table
                    active.hosts = previousHosts ?? table.hosts
                    await pool.setLabels(active)
                    try await stream.send(true)
                }
            }
        }
    }
}
