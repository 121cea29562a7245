// Why a coordinator has no leader, and what to do about it: the one text for errors, the console and `weir doctor`.

internal import ClusterStore

package struct LeaderAbsence: Sendable {
    enum Cause: Sendable {
        case starting(StoreAvailability)
        case storeUnavailable(StoreAvailability)
        case electing
        /// This coordinator is elected, and loads the cluster's state.
        case takingOver
        case takeoverFailed(error: String)
        case leaderUnresponsive(Candidate, error: String)
    }

    let cause: Cause
    package let since: ContinuousClock.Instant
    /// The name of the last leader, while it goes on detecting and notifying.
    package let monitoredBy: String?

    /// The cause, for programs.
    package var reason: String {
        switch cause {
        case .starting: "starting"
        case .storeUnavailable: "store_unavailable"
        case .electing: "electing"
        case .takingOver: "taking_over"
        case .takeoverFailed: "takeover_failed"
        case .leaderUnresponsive: "leader_unresponsive"
        }
    }

    /// The cause as a clause.
    package var message: String {
        switch cause {
        case .starting(let store): "the cluster store (\(store.label)) has not responded yet"
        case .storeUnavailable(let store): "the cluster store (\(store.label)) is unavailable"
        case .electing: "an election is in progress"
        case .takingOver: "this coordinator was elected, and is loading the state of the cluster"
        case .takeoverFailed: "this coordinator was elected, but failed to take over"
        case .leaderUnresponsive(let leader, _):
            "the store names \(leader.name) at \(leader.address) as the leader, but it is not responding"
        }
    }

    /// The underlying error, which is too long for a banner.
    package var error: String? {
        switch cause {
        case .starting, .electing, .takingOver: nil
        case .storeUnavailable(let store): store.error
        case .takeoverFailed(let error), .leaderUnresponsive(_, let error): error
        }
    }

    package var advice: String {
        switch cause {
        case .starting, .electing, .takingOver:
            "This is normal for a few seconds after a start or a failover. If it persists, check the logs."
        case .storeUnavailable:
            "Restore the store, or this coordinator's access to it. A leader is then elected automatically."
        case .takeoverFailed:
            "Remove the cause, and check the coordinators' logs. They retry every few seconds."
        case .leaderUnresponsive:
            "A failed leader is replaced within seconds. If this persists, check its log, and that the other "
                + "coordinators can reach it at that address."
        }
    }

    /// The message of the status 503. Clients may match its beginning.
    package var errorMessage: String {
        if case .leaderUnresponsive(let leader, let error) = cause {
            return "the leader is not responding: \(error) (\(leader.name) at \(leader.address))"
        }
        return "no coordinator is currently the leader: \(message); try again"
    }
}

extension StoreAvailability {
    fileprivate var label: String { address.map { "\(kind):\($0)" } ?? kind }
}
