// Logs the streams that were refused for their identity or protocol, and lists the recent ones for users.

internal import Logging
internal import NIOCore
internal import Synchronization
internal import Transport

final class RefusalLog: Sendable {
    private struct Key: Hashable {
        let name: String, address: String
        let reason: RefusedPeer.Reason
    }

    private let logger: Logger
    private let throttle = Mutex(LogThrottle())
    private let peers = Mutex<[Key: RefusedPeer]>([:])

    private static let peersMax = 32
    /// Longer than any node waits before its next attempt.
    private static let retention = Duration.seconds(30)

    init(logger: Logger) { self.logger = logger }

    var recent: [RefusedPeer] {
        peers.withLock { $0.values.filter(Self.isRecent) }.sorted { $0.first < $1.first }
    }

    /// - Parameter name: nil if it is unknown.
    func add(_ reason: RefusedPeer.Reason, name: String?, address: String, message: String) {
        let key = Key(name: name ?? address, address: address, reason: reason)
        peers.withLock { peers in
            peers = peers.filter { Self.isRecent($0.value) }
            let earlier = peers[key]
            guard earlier != nil || peers.count < Self.peersMax else { return }
            peers[key] = RefusedPeer(
                name: key.name, address: address, reason: reason, message: message, count: (earlier?.count ?? 0) + 1,
                first: earlier?.first ?? .now, last: .now)
        }
        let now = Double(NIODeadline.now().uptimeNanoseconds) / 1e9
        guard let suppressed = throttle.withLock({ $0.admit("\(reason) \(key.name)", nowSeconds: now) }) else { return }
        let occursInRestarts = reason == .otherNode || reason == .otherLeader
        let cause = reason == .otherProtocol ? "protocol" : "identity"
        logger.log(
            level: occursInRestarts ? .notice : .warning, "Refused a stream: node \(cause) mismatch",
            metadata: [
                "peer": "\(address)", "reason": "\(reason.rawValue)", "error": "\(message)",
                "suppressed": "\(suppressed)",
            ])
    }

    private static func isRecent(_ peer: RefusedPeer) -> Bool { peer.last.duration(to: .now) < retention }
}
