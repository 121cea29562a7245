// A member must find a new leader within the six seconds that the leader waits for it, although connections to the
// former one time out.

import Testing
import Transport

@testable import ClusterRPC

@Suite struct LeaderSearchTests {
    private static let service = PeerAddress(host: "weir-coordinator", port: 7343)
    private static let leader = PeerAddress(host: "192.0.2.2", port: 7343)

    private var search = LeaderSearch([service])
    private var random = SystemRandomNumberGenerator()
    private var seconds = 0.0

    private mutating func fail(_ error: PeerError, after duration: Double) {
        seconds += duration + (search.failed(error, afterSeconds: duration, using: &random) ?? 0)
    }

    private mutating func timeOut() {
        fail(PeerError(.unreachable, "not responding"), after: search.connectTimeoutSeconds)
    }

    private mutating func refer(after duration: Double = 0) {
        fail(
            PeerError(.refused, "\(ClusterPath.leaderPrefix)\(Self.leader)", status: ClusterPath.notLeadingStatus),
            after: duration)
    }

    @Test mutating func eightTimeoutsInARowTakeFourSeconds() {
        for _ in 0..<8 { timeOut() }
        #expect(seconds < 4)
    }

    @Test mutating func referralsToTheFailedLeaderDoNotSlowLaterAttempts() {
        for _ in 0..<30 {
            timeOut()
            refer()
            #expect(search.address == Self.leader)
            timeOut()
        }
        #expect(search.address == Self.service)
        #expect(search.connectTimeoutSeconds < 0.21)
    }

    @Test mutating func refusedConnectionsArePacedAndDoNotSlowLaterAttempts() {
        for _ in 0..<100 { fail(PeerError(.unreachable, "connection refused"), after: 0.001) }
        #expect((24...51).contains(seconds))
        #expect(search.connectTimeoutSeconds == 0.2)
    }

    private static let rejections: [PeerError] = [
        PeerError(.unreachable, "connection refused"), PeerError(.refused, "another protocol", status: 400),
        PeerError(.identity, "another cluster"),
    ]

    @Test(arguments: rejections) mutating func aMemberIsRejectedAfterThreeSeconds(error: PeerError) {
        for _ in 0..<100 where !search.isRejected { fail(error, after: 0) }
        #expect((3...3.5).contains(seconds))
        search.joined()
        #expect(!search.isRejected)
    }

    @Test mutating func aLeaderCanRejectAMemberThatAFollowerRefers() {
        for _ in 0..<30 {
            refer()
            fail(PeerError(.refused, "the name is in use"), after: 0)
        }
        #expect(search.isRejected)
    }

    @Test mutating func aMemberIsNotRejectedBeforeItHasTriedAllCoordinators() {
        search = LeaderSearch((1...40).map { PeerAddress(host: "192.0.2.\($0)", port: 7343) })
        for _ in 0..<40 {
            #expect(!search.isRejected)
            fail(Self.rejections[0], after: 0)
        }
        #expect(search.isRejected)
    }

    /// The failed leader refuses connections, while a follower first names it and then knows no leader.
    @Test(arguments: rejections) mutating func aFailoverIsNoRejection(error: PeerError) {
        for round in 0..<60 {
            if round < 30 { refer() } else { fail(PeerError(.refused, "no leader", status: 503), after: 0) }
            fail(round < 30 ? Self.rejections[0] : error, after: 0)
            #expect(!search.isRejected)
        }
    }

    @Test mutating func aTimeoutIsNoRejection() {
        for round in 0..<60 {
            fail(Self.rejections[0], after: 0)
            if round < 30 { timeOut() } else { fail(PeerError(.timeout, "stopped responding"), after: 5) }
            #expect(!search.isRejected)
        }
    }

    @Test mutating func aSlowReferralLengthensTheFirstAttemptAtTheLeader() {
        refer(after: 0.6)
        #expect(search.address == Self.leader && search.connectTimeoutSeconds == 0.75)
    }

    /// - Parameter latency: time to connect to either coordinator, in seconds.
    @Test(arguments: [0.3, 1, 2.9]) mutating func aDistantLeaderIsReached(latency: Double) {
        for _ in 0..<100 where search.address != Self.leader || search.connectTimeoutSeconds < latency {
            if search.connectTimeoutSeconds < latency { timeOut() } else { refer(after: latency) }
        }
        #expect(search.address == Self.leader)
        #expect((latency...3).contains(search.connectTimeoutSeconds))
    }
}
