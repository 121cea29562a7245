// What a leader may do. With its lease it may do everything. When the lease has ended because the store is unavailable,
// it is the *acting* leader: it goes on monitoring, and stores nothing.

internal import ActiveDefinitions
internal import Bytes
internal import ClusterStore
internal import Synchronization

package final class Mandate: Sendable {
    private struct State {
        var isActing = false
        /// Until when an acting leader may rely on its last check.
        var confirmedUntil: ContinuousClock.Instant?
        /// Until when each standby has promised not to lead, by its incarnation.
        var promises: [UInt64: ContinuousClock.Instant] = [:]
        /// A coordinator that has registered in the store since this one lost it.
        var newcomer: String?
    }

    let lease = LeaderLease()
    private let state = Mutex(State())

    /// Longer than two checks that wait for an unreachable coordinator.
    private static let confirmationTime = Duration.seconds(5)
    /// For how long a leader relies on a promise, counted from its request. The standby counts `abstentionTime` from
    /// the arrival of that request, so the promise ends first at the leader.
    static let promiseTime = DefinitionService.promiseTime, abstentionTime = Duration.seconds(5)
    /// The end of a lease has no signal.
    static let pollInterval = Duration.milliseconds(100)

    package var isActing: Bool { state.withLock { $0.isActing } }

    /// An acting leader may have a new lease, but cannot use it before it knows that nobody has led in between.
    var mayWrite: Bool { !lease.isOver && !isActing }

    /// False after a lease or a check has run out, as in a process that was suspended, until the next check.
    var mayMonitor: Bool { mayWrite || state.withLock { $0.confirmedUntil.map { .now < $0 } ?? false } }

    func beginActing() { state.withLock { $0.isActing = true } }
    func endActing() { state.withLock { $0 = State() } }

    /// - Parameter start: when the check began that found no successor, and either the workers following or
    ///   all promises.
    func confirm(at start: ContinuousClock.Instant) {
        state.withLock { $0.confirmedUntil = start + Self.confirmationTime }
    }

    /// Returns when `mayWrite` holds, or the task is cancelled.
    func waitForLease() async {
        while !mayWrite, !Task.isCancelled { try? await Task.sleep(for: Self.pollInterval) }
    }

    // MARK: Promises of standbys

    func notePromise(of standby: UInt64, requestedAt time: ContinuousClock.Instant) {
        state.withLock { $0.promises[standby] = time + Self.promiseTime }
    }

    func releasePromise(of standby: UInt64) { state.withLock { $0.promises[standby] = nil } }

    func noteNewcomer(_ name: String) { state.withLock { $0.newcomer = name } }

    var newcomer: String? { state.withLock { $0.newcomer } }

    func hasPromise(of standby: UInt64) -> Bool { state.withLock { $0.promises[standby].map { .now < $0 } ?? false } }
}

extension ClusterView {
    package var mandate: Mandate { election.mandate }

    /// Why an acting leader may not change mitigations; nil if it may.
    package var provisionalRefusal: String? {
        var rivals = Set(roster.others.filter { !mandate.hasPromise(of: $0.incarnation) }.map(\.candidate.name))
        if let newcomer = mandate.newcomer { rivals.insert(newcomer) }
        guard !rivals.isEmpty else { return nil }
        return "the cluster store is unavailable, and \(rivals.ordered().joined(separator: ", ")) may have been elected"
    }
}
