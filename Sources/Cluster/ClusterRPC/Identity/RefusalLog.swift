// Logs the streams that were refused for their identity or protocol, and lists the recent ones for users.

internal import Logging
internal import NIOCore
internal import Synchronization
internal import Transport

final class RefusalLog: Sendable {
    private let logger: Logger
    private let throttle = Mutex(LogThrottle())
    private let table = Mutex(RefusalTable())

    init(logger: Logger) { self.logger = logger }

    var recent: [RefusedPeer] { table.withLock { $0.recent(at: .now) } }

    /// - Parameter name: nil if it is unknown.
    func add(_ reason: RefusedPeer.Reason, name: String?, address: String, message: String) {
        let name: String = name ?? address
        table.withLock { $0.add(reason, name: name, address: address, message: message, at: .now) }
        let now = Double(NIODeadline.now().uptimeNanoseconds) / 1e9
        guard let suppressed = throttle.withLock({ $0.admit("\(reason) \(name)", nowSeconds: now) }) else { return }
        let occursInRestarts = reason == .otherNode || reason == .otherLeader
        let cause = reason == .otherProtocol ? "protocol" : "identity"
        logger.log(
            level: occursInRestarts ? .notice : .warning, "Refused a stream: node \(cause) mismatch",
            metadata: [
                "peer": "\(address)", "reason": "\(reason.rawValue)", "error": "\(message)",
                "suppressed": "\(suppressed)",
            ])
    }
}
