// Decides which coordinator a member tries next, and how long it waits for the connection. Pure: the caller measures
// the time.
//
// A new leader waits only a few seconds for the workers. Meanwhile a load balancer, such as a Kubernetes service, still
// sends some connections to the failed coordinator, where they time out. So attempts are short, and get longer only at
// an address that needs it.

internal import Transport

struct LeaderSearch {
    /// Unit: seconds.
    private static let timeoutMin = 0.2, timeoutMax = 3.0
    private static let timeoutGrowth = 1.25
    /// Long enough for a coordinator to restart, or for a load balancer to choose another one. Unit: seconds.
    private static let rejectedSecondsMax: Double = 3

    private let coordinators: [PeerAddress]
    private var index = 0
    /// The leader according to the last coordinator that responded.
    private var referral: PeerTarget?
    private var timeouts: [PeerAddress: Double] = [:]
    private var delay = ReconnectDelay(firstSeconds: 0.05, maxSeconds: 0.5)
    /// The attempts in a row that found no coordinator or were refused, and the pauses after them.
    private var rejections: (count: Int, seconds: Double) = (0, 0)

    /// - Parameter coordinators: at least one.
    init(_ coordinators: [PeerAddress]) { self.coordinators = coordinators }

    var target: PeerTarget { referral ?? PeerTarget(coordinators[index]) }
    var address: PeerAddress { target.address }
    var connectTimeoutSeconds: Double { timeouts[address] ?? LeaderSearch.timeoutMin }

    /// Whether all coordinators have stopped, or refuse this member. False during a failover and after a timeout.
    var isRejected: Bool {
        rejections.count >= coordinators.count && rejections.seconds >= LeaderSearch.rejectedSecondsMax
    }

    mutating func joined() {
        delay.reset()
        rejections = (0, 0)
    }

    /// Selects the next address after an attempt, or the stream that it opened, has ended.
    /// - Returns: the pause before the next attempt, in seconds; nil if the coordinator has named the leader.
    mutating func failed(
        _ error: PeerError, afterSeconds seconds: Double, using random: inout some RandomNumberGenerator
    ) -> Double? {
        let timeout = connectTimeoutSeconds
        let hasTimedOut = error.reason == .unreachable && seconds >= timeout
        if hasTimedOut {
            timeouts[address] = min(timeout * LeaderSearch.timeoutGrowth, LeaderSearch.timeoutMax)
        } else if error.reason != .unreachable {
            timeouts[address] = max(timeout / LeaderSearch.timeoutGrowth, LeaderSearch.timeoutMin)
        }
        if let leader = error.leader, leader != address {
            // The leader is probably as far away as the coordinator that has named it.
            let needed = min(seconds * LeaderSearch.timeoutGrowth, LeaderSearch.timeoutMax)
            for peer in [address, leader] { timeouts[peer] = max(timeouts[peer] ?? LeaderSearch.timeoutMin, needed) }
            let incarnation = error.headers[ClusterPath.leaderField].flatMap { UInt64($0) }
            referral = PeerTarget(leader, incarnation: incarnation)
            timeouts = timeouts.filter { $0.key == leader || coordinators.contains($0.key) }
            return nil
        }
        // A follower names the former leader until its lease has expired.
        let hasLeaderFailed: Bool = referral != nil && error.reason != .refused && error.reason != .tls
        let mayFindLeader: Bool = hasLeaderFailed || hasTimedOut || error.reason == .timeout || error.awaitsLeader
        let pause: Double = hasTimedOut ? 0 : delay.next(using: &random)
        rejections = mayFindLeader ? (0, 0) : (rejections.count + 1, rejections.seconds + pause)
        referral = nil
        index = (index + 1) % coordinators.count
        return pause
    }
}

extension PeerError {
    /// Whether a coordinator is running, and only does not lead.
    fileprivate var awaitsLeader: Bool { status == 503 || status == ClusterPath.notLeadingStatus }

    /// The leader's address, which a following coordinator gives when it refuses.
    fileprivate var leader: PeerAddress? {
        guard status == ClusterPath.notLeadingStatus, message.hasPrefix(ClusterPath.leaderPrefix) else { return nil }
        return PeerAddress(String(message.dropFirst(ClusterPath.leaderPrefix.count)))
    }
}
