// Lets a request that changes many resources appear in the audit log as the single requests would.

package import JSON
internal import Synchronization

package final class AuditedParts: Sendable {
    private let caller: Caller
    private let changes = Mutex<[AuditedChange]>([])

    init(of caller: Caller) { self.caller = caller }

    var all: [AuditedChange] { changes.withLock { $0 } }

    /// - Parameter current: null for a deletion.
    package func add(_ path: String, needing role: Role, previous: JSONValue, current: JSONValue) {
        let change = AuditedChange(
            caller: caller, method: current == .null ? "DELETE" : "PUT", path: path, status: 204, role: role,
            previous: previous, current: current)
        changes.withLock { $0.append(change) }
    }
}
