// The cluster's coordinators as this one knows them: those in the store and, on the leader, their connections.

internal import Bytes
internal import ClusterStore
internal import Synchronization

final class CoordinatorRoster: Sendable {
    private struct State {
        var record = ClusterRecord()
        /// nil unless this coordinator leads.
        var termStart: ContinuousClock.Instant?
        /// By incarnation. A follower that has reconnected may have two streams for a moment.
        var streamCounts: [UInt64: Int] = [:]
        /// When each registered coordinator was first listed, or last connected.
        var lastSeen: [UInt64: ContinuousClock.Instant] = [:]
        /// The coordinators that were gone when this one last led.
        var lastGone: Set<UInt64> = []
    }

    private let ownIncarnation: UInt64
    private let state = Mutex(State())

    /// A follower learns of a new leader within two seconds.
    private static let silenceMax = Duration.seconds(5)

    init(ownIncarnation: UInt64) { self.ownIncarnation = ownIncarnation }

    var record: ClusterRecord { state.withLock { $0.record } }

    var others: [ClusterRecord.Coordinator] { record.coordinators.filter { $0.incarnation != ownIncarnation } }

    func adopt(_ record: ClusterRecord) {
        state.withLock { state in
            let lastSeen = record.coordinators.map { ($0.incarnation, state.lastSeen[$0.incarnation] ?? .now) }
            state.lastSeen = Dictionary(lastSeen) { first, _ in first }
            state.record = record
        }
    }

    func setLeading(_ isLeading: Bool) {
        let gone = incarnations(silentFor: Self.silenceMax)
        state.withLock { state in
            if state.termStart != nil { state.lastGone = Set(gone) }
            state.termStart = isLeading ? .now : nil
        }
    }

    /// Whether other coordinators are registered, and all of them were gone when this one last led.
    var isSoleSurvivor: Bool {
        state.withLock { state in
            let others = state.record.coordinators.map(\.incarnation).filter { $0 != ownIncarnation }
            return !others.isEmpty && others.allSatisfy(state.lastGone.contains)
        }
    }

    /// Counts a follower as connected while `serve` serves it.
    func withFollower(_ incarnation: UInt64, serve: () async -> Void) async {
        state.withLock { $0.streamCounts[incarnation, default: 0] += 1 }
        await serve()
        state.withLock { state in
            let remaining = state.streamCounts[incarnation, default: 1] - 1
            state.streamCounts[incarnation] = remaining > 0 ? remaining : nil
            if state.record.contains(incarnation) { state.lastSeen[incarnation] = .now }
        }
    }

    /// A standby that has lost the store together with its leader has not failed.
    func noteSeen(_ incarnation: UInt64) {
        state.withLock { if $0.record.contains(incarnation) { $0.lastSeen[incarnation] = .now } }
    }

    var statuses: [CoordinatorStatus] {
        state.withLock { state in
            state.record.coordinators.map { status(of: $0, in: state) }.ordered { $0.name < $1.name }
        }
    }

    /// The coordinators that have had no connection to this leader for longer than `limit`.
    func incarnations(silentFor limit: Duration) -> [UInt64] {
        state.withLock { state in
            state.record.coordinators.filter { status(of: $0, in: state).silence ?? .zero > limit }.map(\.incarnation)
        }
    }

    private func status(of coordinator: ClusterRecord.Coordinator, in state: State) -> CoordinatorStatus {
        func status(_ state: CoordinatorStatus.State, silence: Duration? = nil) -> CoordinatorStatus {
            CoordinatorStatus(
                name: coordinator.candidate.name, address: coordinator.candidate.address, version: coordinator.version,
                state: state, silence: silence)
        }
        if coordinator.incarnation == ownIncarnation { return status(.up) }
        guard let termStart = state.termStart else { return status(.unknown) }
        if state.streamCounts[coordinator.incarnation] != nil { return status(.up) }
        let silence = max(termStart, state.lastSeen[coordinator.incarnation] ?? termStart).duration(to: .now)
        return status(silence > Self.silenceMax ? .gone : .unknown, silence: silence)
    }
}
