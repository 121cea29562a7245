// Replicates the leader's labels. Without a leader, and until a new one has sent all of its table, the last table stays
// in use.

package import ClusterRPC
internal import Labels
package import Supervision
internal import Transport
internal import Wire

extension WorkerNode {
    package func labelJob(coordinators: [PeerAddress], peers: PeerDialer) -> Job {
        Job(continuous: "labels") { [self] _ in
            guard let pool = await joined()?.pool else { return }
            await peers.followLeader(among: coordinators, path: ClusterPath.labels) { stream in
                var table = LabelTable()
                while let update: LabelUpdate = try await stream.receive() {
                    update.apply(to: &table)
                    guard update.isLast else { continue }
                    await pool.setLabels(table)
                    try await stream.send(true)
                }
            }
        }
    }
}
