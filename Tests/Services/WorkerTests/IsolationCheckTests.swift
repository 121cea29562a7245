// When a leader without workers steps down for a standby that refers workers to it.

import Testing

@testable import ClusterLeadership

@Suite struct IsolationCheckTests {
    private let start = ContinuousClock.now

    /// The seconds at which a referral makes the leader step down.
    private func stepDowns(referrals: some Sequence<Int>, arrivals: Set<Int> = []) -> [Int] {
        var check = IsolationCheck()
        return referrals.filter { second in
            if arrivals.contains(second) { check.noteWorker() }
            return check.noteReferral(at: start + .seconds(second))
        }
    }

    @Test func workersThatNeverArriveEndTheTerm() { #expect(stepDowns(referrals: 0...10) == [5]) }

    @Test func workersThatArriveDoNot() { #expect(stepDowns(referrals: 0...10, arrivals: [4, 8]).isEmpty) }

    @Test func anOldReferralDoesNotCount() { #expect(stepDowns(referrals: [0, 3600, 3601]).isEmpty) }

    @Test func theLeadDoesNotCirculate() { #expect(stepDowns(referrals: 0...70) == [5, 35, 65]) }
}
