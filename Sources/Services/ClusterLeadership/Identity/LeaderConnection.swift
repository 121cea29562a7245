// A follower's connection to the leader that its store names.

internal import ClusterRPC
internal import ClusterStore
internal import Membership
internal import Synchronization
internal import Transport

final class LeaderConnection: Sendable {
    let client: PeerClient
    private let confirmation = Confirmation()

    private final class Confirmation: Sendable {
        let leader = Mutex<PeerTarget?>(nil)
        /// Retained, because a new coordinator may replace the registration of a dead leader before its lease ends.
        let registeredIncarnation = Mutex<UInt64?>(nil)
    }

    init(to leader: Candidate, at address: PeerAddress, roster: CoordinatorRoster, peers: PeerDialer) {
        client = peers.client { [confirmation] in
            let registration = roster.record.coordinators.last { $0.candidate == leader }
            return confirmation.registeredIncarnation.withLock { incarnation in
                incarnation = registration?.incarnation ?? incarnation
                return PeerTarget(address, incarnation: incarnation)
            }
        } onAccepted: { [confirmation] node in
            peers.identity.update { $0.follow(node.cluster) }
            confirmation.leader.withLock { $0 = PeerTarget(address, incarnation: node.incarnation) }
        }
    }

    /// The leader to which members are referred; nil until it has admitted this follower, since a copy of a store names
    /// the leader of the original.
    var confirmedLeader: PeerTarget? { confirmation.leader.withLock { $0 } }
}
