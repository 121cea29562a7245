// Finds a FlowSpec rule at which a neighbor resets the session. Otherwise one such rule would cost it all other rules,
// again and again.
//
// A rule is proven when the session survives it for two seconds. From the second consecutive reset on, unproven rules
// are sent in batches whose size halves with each reset. A rule that was alone in its batch at two resets is held back
// until its definition changes.

struct RuleProbation: Sendable {
    private(set) var heldBack: Set<Announcement.NLRI> = []
    private var proven: Set<Announcement.NLRI> = []
    /// Unproven rules that were sent in this session, and when.
    private var pending: [Announcement.NLRI: Double] = [:]
    /// The batch at the last reset: the culprit is among them.
    private var suspects: Set<Announcement.NLRI> = []
    /// Consecutive resets with pending rules.
    private var resets = 0
    private var lastSent = -Double.infinity

    /// Unit: seconds.
    private static let trialTime = 2.0

    /// Whether the rule was sent, but may be about to reset the session again.
    func isOnTrial(_ nlri: Announcement.NLRI) -> Bool { suspects.contains(nlri) }

    /// Called for rules that were changed or removed.
    mutating func forget(_ nlris: Set<Announcement.NLRI>) {
        for nlri in nlris where nlri.family.isFlowSpec {
            heldBack.remove(nlri)
            proven.remove(nlri)
            suspects.remove(nlri)
            pending[nlri] = nil
        }
    }

    /// - Returns: whether the rule may be sent now.
    mutating func admit(_ nlri: Announcement.NLRI, now: Double) -> Bool {
        if resets >= 2, !suspects.isEmpty, !proven.contains(nlri) {
            guard suspects.contains(nlri), pending.count < max(1, suspects.count / 2) else { return false }
        }
        if !proven.contains(nlri) { pending[nlri] = now }
        lastSent = now
        return true
    }

    mutating func tick(now: Double) {
        for (nlri, sent) in pending where now - sent >= RuleProbation.trialTime {
            pending[nlri] = nil
            suspects.remove(nlri)
            proven.insert(nlri)
        }
        if suspects.isEmpty { resets = 0 }
    }

    /// - Returns: the rule that is held back from now on.
    mutating func sessionEnded(isReset: Bool, now: Double) -> Announcement.NLRI? {
        defer { pending = [:] }
        guard isReset, now - lastSent < RuleProbation.trialTime else { return nil }
        let batch = Set(pending.keys)
        guard !batch.isEmpty else {
            // A rule that it once accepted: its software may have changed.
            proven = []
            return nil
        }
        resets += 1
        guard batch.count == 1, batch == suspects else {
            suspects = batch
            return nil
        }
        heldBack.formUnion(batch)
        (suspects, resets) = ([], 0)
        return batch.first
    }
}
