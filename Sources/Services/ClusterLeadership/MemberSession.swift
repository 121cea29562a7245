// The leader's end of a member's stream: a queue of orders, which are sent in sequence.

internal import Membership
internal import Synchronization

final class MemberSession: Sendable {
    let connection: UInt64
    let role: MemberRole
    let orders: AsyncStream<MemberOrder>
    /// The latest report of an ingest node.
    let admission = Mutex<Admission?>(nil)
    let listener = Mutex<SFlowListener?>(nil)
    let forwarding = Mutex<[ForwardingStatistics]>([])
    private let queue: AsyncStream<MemberOrder>.Continuation
    private let isReleased = Atomic<Bool>(false)
    private let sent = Mutex(Sent())

    /// The latest values that were sent.
    private struct Sent {
        var map: UInt64 = 0, settled: UInt64 = 0
        var identity: ClusterIdentity?
        var dataPath: DataPathOrder?
    }

    init(connection: UInt64, role: MemberRole) {
        self.connection = connection
        self.role = role
        (orders, queue) = AsyncStream.makeStream(of: MemberOrder.self)
    }

    func send(_ order: MemberOrder) { queue.yield(order) }

    /// Sends a map unless it was sent before.
    func sendMap(_ map: ShardMap) {
        guard isNew(map.epoch, \.map) else { return }
        queue.yield(.map(map))
        // A worker forgets its ingest nodes when a map lacks it.
        sent.withLock { $0.dataPath = nil }
    }

    /// Sends the order unless it was sent before.
    func sendDataPath(_ order: DataPathOrder) {
        let isNew = sent.withLock { exchange(&$0.dataPath, with: order) != order }
        if isNew { queue.yield(.dataPath(order)) }
    }

    /// Sends the leader's identity unless it was sent before.
    func sendIdentity(_ identity: ClusterIdentity) {
        let isNew = sent.withLock { exchange(&$0.identity, with: identity) != identity }
        if isNew { queue.yield(.identity(identity)) }
    }

    /// Sends a settled epoch unless it was sent before.
    func sendSettled(_ epoch: UInt64) {
        if isNew(epoch, \.settled) { queue.yield(.settled(epoch: epoch)) }
    }

    private func isNew(_ epoch: UInt64, _ last: WritableKeyPath<Sent, UInt64>) -> Bool {
        sent.withLock { sent in
            defer { sent[keyPath: last] = max(epoch, sent[keyPath: last]) }
            return epoch > sent[keyPath: last]
        }
    }

    /// Tells the member, once, that it may leave.
    func release() { if !isReleased.exchange(true, ordering: .relaxed) { queue.yield(.released) } }

    func end() { queue.finish() }
}
