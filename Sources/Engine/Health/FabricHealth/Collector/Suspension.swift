// A time in which Weir's process did not run, as when its virtual machine was paused. Datagrams wait in the socket's
// buffer meanwhile, so a suspension has cost data only if the kernel reports drops soon after it.
//
//     settled ──pause──▶ awaitingDrops ──drops: an outage──────────────────────────▶ settled
//                                      └─no drops within the hold: only a delay────▶ settled

enum Suspension: Sendable {
    /// There has been no suspension, or its effect is known.
    case settled
    /// The process was suspended during this period, and the kernel has not reported drops since.
    case awaitingDrops(Range<Int64>)

    /// - Parameter pause: for how long the process was suspended since the previous poll. Unit: nanoseconds.
    mutating func update(pause: Int64, _ outages: inout OutageLog, at now: Int64) {
        if case .awaitingDrops(let period) = self, now - period.upperBound >= CollectorHealth.hold {
            if period.count >= CollectorHealth.delay { outages.record(.suspensionWithoutDrops, during: period) }
            self = .settled
        }
        if pause > 0 { self = .awaitingDrops(now - pause..<now) }
    }

    /// Call it after `update` if the kernel has dropped datagrams. A recent suspension is then an outage.
    mutating func attributeDrops(_ outages: inout OutageLog, at now: Int64) {
        guard case .awaitingDrops(let period) = self else { return }
        outages.note(.suspensionWithDrops, since: period.lowerBound, at: now)
        self = .settled
    }
}
