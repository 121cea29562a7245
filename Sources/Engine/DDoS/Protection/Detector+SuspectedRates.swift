// Attacks whose samples may report too high a sampling rate. Ordinary traffic would then look like a flood, so they are
// mitigated automatically only once their other samples prove them.

internal import FloodSampling

/// The rate of a proven excess.
struct Proof {
    let estimate: RateEstimate
    /// Whether it holds without the samples whose sampling rate is suspected.
    let isTrusted: Bool
}

extension Proof? {
    /// Of two proofs by one sample, a trusted one counts, or else this one.
    func or(_ other: Proof?) -> Proof? { self?.isTrusted != true && other?.isTrusted == true ? other : self ?? other }
}

/// A series' evidence without its suspected samples.
struct TrustedEvidence {
    var excess: ExcessEvidence
    /// Unit: seconds since the Unix epoch.
    var lastSuspected: Double = 0

    /// It outlasts the pauses between suspected samples. Unit: seconds.
    static let lifetime: Double = 15
}

extension Track {
    /// Adds a sample to a series' evidence of an excess.
    /// - Returns: all samples of the excess, if this one proves it.
    func prove(_ amount: Load, of sample: FloodSample, at time: Double, in series: Series)
        -> (onset: Onset, isTrusted: Bool)?
    {
        let vantage: Vantage = series.vantage
        if sample.isRateSuspected {
            trusted[vantage, default: TrustedEvidence(excess: series.excess)].lastSuspected = time
        } else if let last = trusted[vantage]?.lastSuspected, time - last > TrustedEvidence.lifetime {
            // Suspected samples stay in the evidence until its test starts afresh.
            if !series.excess.isAlive(thresholds, at: time) { trusted[vantage] = nil }
        }
        let ofAll: Onset? = series.excess.add(amount, datagram: sample.datagram, at: time, thresholds)
        guard trusted[vantage] != nil else { return ofAll.map { ($0, true) } }
        guard !sample.isRateSuspected else { return ofAll.map { ($0, false) } }
        let ofTrusted: Onset? = trusted[vantage]?.excess.add(amount, datagram: sample.datagram, at: time, thresholds)
        return (ofAll ?? ofTrusted).map { ($0, ofTrusted != nil) }
    }
}

extension Detector {
    /// Called with each proof.
    /// - Parameter isCertain: whether it needs no inference of the entry ports.
    func judgeRate(of track: Track, by proof: Proof, isCertain: Bool) {
        // Two proofs that need approval for different reasons must not add up to one that needs none.
        let suffices: Bool = proof.isTrusted && isCertain && header != .learnedInner
        let needsApprovalAnyway: Bool = track.attack?.isInferred == true || track.attack?.isUnverified == true
        if suffices { track.lastTrusted = now }
        if !proof.isTrusted {
            track.isRateUncertain = now - track.lastTrusted >= Detector.provenSeconds
        } else if suffices || needsApprovalAnyway {
            track.isRateUncertain = false
        }
        guard track.isAttacked, track.attack?.isRateUncertain != track.isRateUncertain else { return }
        let isUncertain: Bool = track.isRateUncertain
        track.attack?.isRateUncertain = isUncertain
        cachedPlan = nil
    }
}

extension Attack {
    /// An active mitigation stays, because counters lag behind the onset of a real attack.
    var awaitsTrueRate: Bool { isRateUncertain && action == nil }

    var rateWarning: String? {
        guard isRateUncertain else { return nil }
        let cause: String =
            "the rate is uncertain: port counters contradict the sampling rate or have yet to confirm it"
        return awaitsTrueRate ? cause + ", so a mitigation needs approval" : cause
    }
}
