// Whether this process may send anything beyond its own installation. A restored or adopted copy may run beside its
// original, and has the same destinations, BGP neighbors and bucket, so it must not until it is promoted.

internal import Clocks
internal import Synchronization

/// The stored form of that decision. An installation that has never been a copy has no such record.
package enum PromotionRecord {
    package static let key: String = "promotion"
    package static let pending: [UInt8] = Array(#"{"promoted":false}"#.utf8)
    package static let promoted: [UInt8] = Array(#"{"promoted":true}"#.utf8)
}

package final class OutboundGate: Sendable {
    /// nil until the record has been read, or the leader has sent its decision.
    private let decision: Mutex<Bool?>
    private let changes: ChangeSignal = ChangeSignal()

    package init(isOpen: Bool?) { decision = Mutex(isOpen) }

    package var isOpen: Bool { decision.withLock { $0 == true } }
    package var awaitsPromotion: Bool { decision.withLock { $0 == false } }

    package func set(isOpen: Bool) {
        decision.withLock { $0 = isOpen }
        changes.notify()
    }

    /// The loss of the record promotes nothing: the store of a drill may be deleted before its processes end.
    package func adopt(record: [UInt8]?) {
        decision.withLock { isOpen in
            if let record {
                isOpen = record == PromotionRecord.promoted
            } else if isOpen == nil {
                isOpen = true
            }
        }
        changes.notify()
    }

    /// For a read that a newer decision may have overtaken.
    package func adoptIfUndecided(record: [UInt8]?) {
        decision.withLock { $0 = $0 ?? (record == nil || record == PromotionRecord.promoted) }
        changes.notify()
    }

    /// Calls `apply` now and after each change, until the task is cancelled.
    package func follow(_ apply: (_ isOpen: Bool) async -> Void) async {
        var applied: Bool?
        while !Task.isCancelled {
            let current: Bool = isOpen
            if current != applied { await apply(current) }
            applied = current
            await changes.wait(atMost: .seconds(3_600)) { isOpen != current }
        }
    }
}
