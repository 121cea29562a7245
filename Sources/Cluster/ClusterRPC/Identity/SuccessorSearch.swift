// While its leader has no store, a member looks for an elected one. It may reach coordinators that its leader does not
// reach or know.

internal import Clocks
internal import Membership
internal import Synchronization

final class SuccessorSearch: Sendable {
    private let leader: (address: PeerAddress, identity: ClusterIdentity)
    private let isActive = Atomic(false)

    private static let interval = Duration.seconds(1)

    init(leader: ClusterIdentity, at address: PeerAddress) { self.leader = (address, leader) }

    func setActive(_ active: Bool) { isActive.store(active, ordering: .relaxed) }

    /// Reports a successor to the leader, until the task is cancelled.
    func run(among coordinators: [PeerAddress], peers: PeerDialer) async {
        await JobClock.machine.every(Self.interval) {
            guard isActive.load(ordering: .relaxed) else { return }
            guard let successor = await peers.findSuccessor(of: leader.identity, among: coordinators) else { return }
            await OtherLeaderNotice.send(successor, to: leader.address, peers: peers)
        }
    }
}
