// The peers that were refused recently, in bounded memory. Pure.

struct RefusalTable {
    private struct Key: Hashable {
        let name: String, address: String
        let reason: RefusedPeer.Reason
    }

    static let peersMax: Int = 32
    /// Longer than any node waits before its next attempt.
    private static let retention: Duration = .seconds(30)

    private var peers: [Key: RefusedPeer] = [:]

    func recent(at now: ContinuousClock.Instant) -> [RefusedPeer] {
        peers.values.filter { Self.isRecent($0, at: now) }.sorted { $0.first < $1.first }
    }

    mutating func add(
        _ reason: RefusedPeer.Reason, name: String, address: String, message: String, at now: ContinuousClock.Instant
    ) {
        let key = Key(name: name, address: address, reason: reason)
        peers = peers.filter { Self.isRecent($0.value, at: now) }
        let earlier: RefusedPeer? = peers[key]
        guard earlier != nil || makeRoom() else { return }
        peers[key] = RefusedPeer(
            name: name, address: address, reason: reason, message: message, count: (earlier?.count ?? 0) + 1,
            first: earlier?.first ?? now, last: now)
    }

    /// A node tries again and again, so the peer that has been silent longest gives way, unless it is persistent.
    private mutating func makeRoom() -> Bool {
        guard peers.count >= Self.peersMax else { return true }
        let transient: [Key: RefusedPeer] = peers.filter { !$0.value.isPersistent }
        guard let oldest = transient.min(by: { $0.value.last < $1.value.last }) else { return false }
        peers[oldest.key] = nil
        return true
    }

    private static func isRecent(_ peer: RefusedPeer, at now: ContinuousClock.Instant) -> Bool {
        peer.last.duration(to: now) < retention
    }
}
