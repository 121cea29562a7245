// Replicates the leader's workloads. Without a leader, and until a new one has sent all of its table, the last table
// stays in use.

package import ClusterRPC
package import Supervision
internal import Transport
internal import Wire
internal import Workloads

extension WorkerNode {
    package func workloadJob(coordinators: [PeerAddress], peers: PeerDialer) -> Job {
        Job(continuous: "workloads") { [self] _ in
            guard let current = await joined()?.pool.workloads else { return }
            await peers.followLeader(among: coordinators, path: ClusterPath.workloads) { stream in
                var table = WorkloadTable()
                while let update: WorkloadUpdate = try await stream.receive() {
                    update.apply(to: &table)
                    guard update.isLast else { continue }
                    current.table = table
                    try await stream.send(true)
                }
            }
        }
    }
}
