// A leader that no worker reaches steps down for a standby that workers do reach.

internal import ClusterRPC
internal import Logging
internal import Membership
internal import Transport

extension CoordinatorNode {
    func noteJoinRequest(of member: NodeIdentity) async {
        let own = peers.identity.cluster
        if own.sharesLeader(with: member.cluster), own.isSucceeded(by: member.cluster) {
            await noteOtherLeader(at: nil)
        }
        if member.role == .coordinator { await noteProbe(by: member) }
        guard member.role == .worker else { return }
        // That leader may have counted this worker to open its fence.
        if mandate.isActing, own.isSucceeded(by: member.cluster) {
            mandate.noteNewcomer("the leader of \(member.name)")
        }
        isolation.noteWorker()
        guard let leaderClient, confirmedLeader != nil else { return }
        if let lastReferralReport, lastReferralReport.duration(to: .now) < IsolationCheck.reportInterval { return }
        lastReferralReport = .now
        Task { _ = try? await leaderClient.open(IsolationCheck.path) }
    }

    /// The report of a worker's referral may have arrived after the worker, and must not count later.
    func noteDeparture(of member: NodeIdentity) { if member.role == .worker { isolation.noteWorker() } }

    /// Called when a standby reports that it has referred a worker to this leader.
    func noteReferral(to leader: ClusterLeader) async {
        if await leader.hasWorkers { return isolation.noteWorker() }
        guard self.leader === leader, isolation.noteReferral(at: .now) else { return }
        logger.error("No worker reaches this coordinator, but workers reach a standby; stepping down as leader")
        endCampaign(pausing: true)
    }
}
