// Attacks whose samples may report too high a sampling rate. Ordinary traffic would then look like a flood, so they are
// not mitigated automatically while any of their samples is suspected.

extension Detector {
    /// Samples stay in the evidence of an attack for up to about this long. Unit: seconds.
    private static let suspicionSeconds: Double = 15

    func hasSuspectedRate(_ track: Track) -> Bool { now - track.lastSuspectedRate < Detector.suspicionSeconds }

    func noteSuspectedRate(in track: Track) {
        track.lastSuspectedRate = now
        guard track.isAttacked, track.attack?.isRateUncertain == false else { return }
        track.attack?.isRateUncertain = true
        cachedPlan = nil
    }

    /// Called with each proof of the track's attack.
    func confirmRate(of track: Track) {
        guard !hasSuspectedRate(track), track.attack?.isRateUncertain == true else { return }
        track.attack?.isRateUncertain = false
        cachedPlan = nil
    }
}

extension Attack {
    /// An active mitigation stays, because counters lag behind the onset of a real attack.
    var awaitsTrueRate: Bool { isRateUncertain && action == nil }

    var rateWarning: String? {
        guard isRateUncertain else { return nil }
        let cause: String = "the rate is uncertain: the samples stand for more packets than their port has counted"
        return awaitsTrueRate ? cause + ", so a mitigation needs approval" : cause
    }
}
