// Records what one coordinator observes of the store and of the election, so that it can say why it has no leader.

package import ClusterStore
internal import Synchronization

/// The cluster store as one coordinator sees it.
package struct StoreAvailability: Sendable {
    package enum State: String, Sendable {
        /// The first request has not ended yet.
        case unknown
        case available
        /// It does not respond, or rejects the requests of the election.
        case unavailable
    }

    /// `file`, `etcd` or `kubernetes`.
    package fileprivate(set) var kind = ""
    /// The directory or the endpoints, without credentials; nil for Kubernetes.
    package fileprivate(set) var address: String?
    package fileprivate(set) var state = State.unknown
    /// When `state` last changed.
    package fileprivate(set) var since = ContinuousClock.now
    package fileprivate(set) var error: String?
}

package final class ElectionMonitor: Sendable {
    private struct State {
        var store = StoreAvailability()
        /// The other coordinator that the store names as the leader.
        var leader: Candidate?
        var isElected = false
        /// When this coordinator first lacked a working leader; nil while it has one.
        var leaderlessSince: ContinuousClock.Instant? = .now
        var takeoverFailure: (error: String, time: ContinuousClock.Instant)?
        /// The coordinator that goes on monitoring while this one has no store.
        var monitoringLeader: String?
    }

    let mandate = Mandate()
    private let state = Mutex(State())

    /// Coordinators that cannot take over pass the lead around every few seconds. The failure remains the cause
    /// between two attempts of this one.
    private static let takeoverFailureLifetime = Duration.seconds(20)

    package var store: StoreAvailability { state.withLock { $0.store } }

    package func use(_ address: StoreAddress) {
        let described: (kind: String, address: String?) =
            switch address {
            case .file(let directory): ("file", directory)
            case .etcd(let etcd): ("etcd", etcd.endpoints.joined(separator: ","))
            case .kubernetes: ("kubernetes", nil)
            }
        state.withLock { ($0.store.kind, $0.store.address) = described }
    }

    // MARK: Observations

    func note(_ leadership: Leadership) {
        state.withLock { state in
            state.leader = nil
            state.isElected = false
            state.store.error = nil
            switch leadership {
            case .leading: state.isElected = true
            case .following(let leader, _): state.leader = leader
            case .unknown(let fault): state.store.error = fault.message
            }
            let storeState: StoreAvailability.State = state.store.error == nil ? .available : .unavailable
            if storeState != state.store.state { state.store.since = .now }
            state.store.state = storeState
            let isLeaderPresumed = state.leader != nil && ElectionMonitor.recentTakeoverError(in: state) == nil
            state.leaderlessSince = isLeaderPresumed ? nil : state.leaderlessSince ?? .now
        }
    }

    /// A leader only notices that its lease has expired. A read shows the cause, such as a refused connection.
    func findCause(in store: some ClusterStore, reading key: String) async {
        for await update in store.watch(key) {
            guard case .unavailable(let fault) = update else { return }
            return state.withLock { if $0.store.state == .unavailable { $0.store.error = fault.message } }
        }
    }

    func noteMonitoring(by leader: String?) { state.withLock { $0.monitoringLeader = leader } }

    func noteTakeoverFailure(_ error: String) {
        state.withLock { state in
            state.isElected = false
            state.takeoverFailure = (error, .now)
        }
    }

    /// This coordinator has taken over, or the leader has responded to it.
    func noteWorkingLeader() {
        state.withLock { state in
            state.leaderlessSince = nil
            state.takeoverFailure = nil
        }
    }

    // MARK: Conclusions

    /// Explains a request that has found no leader.
    /// - Parameter forwardingError: why the request did not reach the coordinator that the store names.
    func absence(forwardingError: String? = nil) -> LeaderAbsence {
        state.withLock { state in
            let since = state.leaderlessSince ?? .now
            state.leaderlessSince = since
            let cause = ElectionMonitor.cause(in: state, forwardingError)
            return LeaderAbsence(cause: cause, since: since, monitoredBy: state.monitoringLeader)
        }
    }

    private static func cause(in state: State, _ forwardingError: String?) -> LeaderAbsence.Cause {
        if state.store.state == .unknown { return .starting(state.store) }
        if state.store.state == .unavailable { return .storeUnavailable(state.store) }
        if let error = recentTakeoverError(in: state) { return .takeoverFailed(error: error) }
        if let leader = state.leader, let forwardingError { return .leaderUnresponsive(leader, error: forwardingError) }
        return state.isElected ? .takingOver : .electing
    }

    private static func recentTakeoverError(in state: State) -> String? {
        guard let failure = state.takeoverFailure else { return nil }
        return failure.time.duration(to: .now) < takeoverFailureLifetime ? failure.error : nil
    }
}
