// What a leader may do. With its lease it may do everything. When the lease has ended because the store is unavailable,
// it is the *acting* leader: it goes on monitoring, and stores nothing.

internal import ActiveDefinitions
internal import Bytes
internal import Clocks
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
        /// The last probe by a coordinator that was not registered, as far as this one knew.
        var unknownProbe: (name: String, incarnation: UInt64, time: ContinuousClock.Instant)?
        /// See `ClusterLeader.majorityEnd`.
        var majorityEnd = Int64.min
    }

    let lease = LeaderLease()
    package let fence = MitigationFence()
    private let state = Mutex(State())

    /// Longer than two checks that wait for an unreachable coordinator.
    private static let confirmationTime = Duration.seconds(5)
    /// For how long a leader relies on a promise, counted from its request. The standby counts `abstentionTime` from
    /// the arrival of that request, so the promise ends first at the leader.
    static let promiseTime = DefinitionService.promiseTime, abstentionTime = Duration.seconds(5)
    /// Longer than a leader can be without its store before it notices.
    private static let outageDetectionTime = Duration.seconds(10)
    /// The end of a lease has no signal.
    static let pollInterval = Duration.milliseconds(100)

    package var isActing: Bool { state.withLock { $0.isActing } }

    /// An acting leader may have a new lease, but cannot use it before it knows that nobody has led in between.
    var mayWrite: Bool { !lease.isOver && !isActing }

    /// False after a lease or a check has run out, as in a process that was suspended, until the next check.
    var mayMonitor: Bool { mayWrite || state.withLock { $0.confirmedUntil.map { .now < $0 } ?? false } }

    func beginActing(with record: ClusterRecord) {
        state.withLock { state in
            state.isActing = true
            guard let probe = state.unknownProbe.take(), !record.contains(probe.incarnation) else { return }
            if .now < probe.time + Self.outageDetectionTime { state.newcomer = probe.name }
        }
    }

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

    /// It is a newcomer if this coordinator has lost the store, which it may not know yet.
    func noteUnknownProbe(by name: String, incarnation: UInt64) {
        state.withLock { if $0.isActing { $0.newcomer = name } else { $0.unknownProbe = (name, incarnation, .now) } }
    }

    var newcomer: String? { state.withLock { $0.newcomer } }

    func hasPromise(of standby: UInt64) -> Bool { state.withLock { $0.promises[standby].map { .now < $0 } ?? false } }

    // MARK: Workers

    func noteMajority(until end: Int64) { state.withLock { $0.majorityEnd = end } }

    var hasMajority: Bool { state.withLock { monotonicNow < $0.majorityEnd } }
}

extension ClusterView {
    package var mandate: Mandate { election.mandate }

    /// Why an acting leader may not change mitigations; nil if it may.
    package var provisionalRefusal: String? {
        if let missingPromises { return missingPromises }
        guard !mandate.hasMajority else { return nil }
        return "the cluster store is unavailable, and half or more of the workers have left or restarted"
    }

    /// Names the coordinators that an acting leader knows, and that may lead; nil if there are none.
    package var missingPromises: String? {
        var rivals = Set(roster.others.filter { !mandate.hasPromise(of: $0.incarnation) }.map(\.candidate.name))
        if let newcomer = mandate.newcomer { rivals.insert(newcomer) }
        guard !rivals.isEmpty else { return nil }
        return "the cluster store is unavailable, and \(rivals.ordered().joined(separator: ", ")) may have been elected"
    }
}
