// Decides when a new worker is ready. A rolling restart stops the next worker then, so the handovers that restore the
// replicas must have finished. A worker that has become ready stays so.

internal import Membership

struct Readiness: Sendable {
    /// A handover can be stuck because of a worker that only the rest of the rollout would replace, such as one with
    /// other settings.
    static let waitMax: Duration = .seconds(300)

    private let incarnation: UInt64
    /// When the first map with this worker arrived.
    private var admitted: ContinuousClock.Instant?
    private(set) var isReady: Bool = false

    /// - Parameter incarnation: this worker process's.
    init(incarnation: UInt64) { self.incarnation = incarnation }

    mutating func note(_ map: ShardMap, at now: ContinuousClock.Instant) {
        guard map.workers.contains(where: { $0.incarnation == incarnation }) else { return }
        admitted = admitted ?? now
        if !map.hasHandovers { isReady = true }
    }

    /// - Returns: whether this call has ended the wait, although handovers remain.
    mutating func endOverdueWait(at now: ContinuousClock.Instant) -> Bool {
        guard !isReady, let admitted, now - admitted >= Self.waitMax else { return false }
        isReady = true
        return true
    }
}
