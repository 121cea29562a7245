// When a leader renews its lease, with a clock that only its requests advance.

import Clocks
import Synchronization
import Testing

@testable import ClusterStore

@Suite struct CampaignTests {
    /// The first renewal succeeds after most of the lease has passed.
    private final class SlowElection: Election {
        let state = Mutex((now: Duration.zero, turns: 0))

        func turn() async throws(StoreFault) -> ElectionTurn {
            state.withLock { state in
                let sentAt = state.now
                state = (.milliseconds(1_700), state.turns + 1)
                return ElectionTurn(standing: .mine(term: 1, until: sentAt + .milliseconds(2_500)), pause: .seconds(1))
            }
        }

        func resign() async {}
    }

    @Test func aSlowRenewalIsFollowedByTheNextAtOnce() async throws {
        let election = SlowElection()
        let time = JobClock(
            elapsed: { election.state.withLock { $0.now } },
            sleep: { if $0 > .zero { try? await Task.sleep(for: .seconds(86_400)) } })
        let last = LastCampaign()
        let updates = election.leadership(time: time, lease: LeaderLease(), last: last)
        try await eventually("the second renewal") { election.state.withLock { $0.turns } == 2 }
        await last.end()
        extendLifetime(updates)
    }
}
