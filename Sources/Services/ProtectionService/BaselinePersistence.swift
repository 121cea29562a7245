// Stores the learned baseline among the definitions, so that it survives restarts and failovers. An operator's changes
// there take precedence.

internal import Definitions
internal import Protection

struct BaselinePersistence {
    /// As it was last seen in the definitions, and as it was last written.
    private var known = Baseline(), written: Baseline?
    private var lastWrite: Double?

    /// At most this much is lost in a crash. Unit: seconds.
    private static let interval = 600.0

    /// Hands the stored baseline to the detector if somebody else has changed it.
    /// - Returns: a change if there is something new to store.
    mutating func synchronize(_ detector: Detector, stored: Baseline, at now: Double) -> DefinitionChange? {
        if stored != known {
            if stored != written { detector.restore(stored) }
            known = stored
        }
        let since = lastWrite ?? now
        lastWrite = since
        guard hasPassed(BaselinePersistence.interval, since: since, at: now) else { return nil }
        lastWrite = now
        guard detector.baseline != stored else { return nil }
        written = detector.baseline
        return .put(name: "", .baseline(detector.baseline))
    }
}
