// Advances attacks after each poll: their rates, the narrowing of their rules, escalation and their end.

internal import Bytes
internal import Packets

extension Detector {
    /// Number of ended attacks that are retained.
    private static let pastMax = 200
    /// An attack that recurs within this time is held longer. Unit: seconds.
    static let recurrenceWindow = 3600.0
    /// Age at which the current rate is measured over whole seconds, and at which rules may be narrowed. Unit: seconds.
    private static let settling = 3.0
    /// For how long after a proof a host without its own attack counts as attacked. Unit: seconds.
    static let provenSeconds = 5.0
    private static let remainingHostsMax = 4
    /// The samples for an error of 14 %, and the seconds within which the current rate tries to collect them.
    private static let rateWindow = (samples: 200.0, shortest: 2.0, longest: 10.0)

    /// How long the rate must be below the thresholds: twice as long with each recurrence, up to an hour. Unit:
    /// seconds.
    package func hold(_ key: AttackKey) -> Double {
        let doublings = min(recurrences[key]?.count ?? 0, 12)
        return max(policy.hold, min(policy.hold * Double(1 << doublings), Detector.recurrenceWindow))
    }

    func advance(canEnd: Bool, isNewSecond: Bool) -> [Event] {
        guard !attacked.isEmpty else { return [] }
        var events: [Event] = []
        for track in attacked {
            measure(track, isNewSecond: isNewSecond)
            if tracks[track.key] !== track || canEnd && isOver(track) { events += end(track, isMerged: false) }
        }
        for key in plan.merged { if let track = tracks[key] { events += end(track, isMerged: true) } }
        let actions = plan.actions
        for track in attacked {
            let isChanged = escalate(track, among: try? actions[track.key]?.get())
            guard let attack = track.attack else { continue }
            let excess = attack.thresholds.excess(of: attack.highest.rate)
            if !attack.isReported {
                track.attack?.isReported = true
                track.attack?.reportedExcess = excess
                begunCounts[track.key.kind.name, default: 0] += 1
                events.append(.began(attack))
            } else if isChanged {
                events.append(.actionChanged(attack))
            }
            if attack.isReported, excess >= 2 * attack.reportedExcess, excess > 0,
                hasPassed(1, since: attack.began, at: now)
            {
                track.attack?.reportedExcess = excess
                events.append(.grew(attack))
            }
        }
        return events
    }

    func recordMoment(of track: Track, second: Int) {
        let rate = track.estimate(from: second, until: Double(second + 1)).rate
        track.attack?.record(Attack.Moment(time: Double(second) + phase, packets: rate.packets, bits: rate.bits))
    }

    private func measure(_ track: Track, isNewSecond: Bool) {
        guard let began = track.attack?.began, let seen = track.attack?.seen, let load = track.attack?.load else {
            return
        }
        track.attack?.seen = track.witnesses.reduce(seen) { max($0, min(now, $1.calm.start)) }
        let isSettled = hasPassed(Detector.settling, since: began, at: now)
        var estimate = currentRate(of: track, began: began, isSettled: isSettled)
        estimate.rate.sources = isNewSecond || load.sources == 0 ? track.profile.estimatedSourceCount : load.sources
        track.attack?.record(estimate)
        if isNewSecond || now - began < 1, track.attack?.usesOmittedPorts == false, isArriving(track),
            track.profile.usesOmittedPorts
        {
            track.attack?.usesOmittedPorts = true
            restartTimeout(of: track)
            cachedPlan = nil
        }
        if isNewSecond || now - began < 1 {
            findResembledTunnel(of: track)
            countOuterSources(of: track)
        }
        guard isNewSecond else { return }
        if began < now { recordMoment(of: track, second: second - 1) }
        if isSettled {
            let pulse = track.estimate(from: second - Int(Detector.rateWindow.shortest), until: Double(second))
            track.attack?.record(pulse: pulse)
            let first = second - Int(Detector.rateWindow.longest)
            if first >= firstWholeSecond(after: began) {
                let sustained = track.estimate(from: first, until: Double(second))
                track.attack?.record(sustained: sustained)
            }
            narrow(track)
        }
        if track.attack?.coversTarget == true { findRemainingHosts(of: track) }
    }

    private func firstWholeSecond(after time: Double) -> Int { Int(time - phase) + 1 }

    private func currentRate(of track: Track, began: Double, isSettled: Bool) -> RateEstimate {
        let first = min(max(firstWholeSecond(after: began), second - window(of: track)), second - 1)
        let recent = track.estimate(from: first, until: now - phase)
        guard !isSettled else { return recent }
        let onsets = track.series.compactMap { $0.onset?.estimate(at: now) }
        // Only the onsets allow for the time that the first samples were held.
        let includesOnset = !onsets.isEmpty && Double(first) + phase <= min(began, track.provenSince)
        return onsets.reduce(includesOnset ? RateEstimate() : recent) { $0.joined(with: $1) }
    }

    /// The whole seconds over which the rate is measured: more of them if samples are rare even at the peak.
    private func window(of track: Track) -> Int {
        let (samples, shortest, longest) = Detector.rateWindow
        guard let perSecond = track.attack?.highest.samplesPerSecond else { return Int(shortest) }
        return Int(min(longest, max(shortest, samples / perSecond)))
    }

    /// A few hosts that are still attacked must not prolong the mitigation of their whole prefix, if there is room for
    /// rules of their own.
    private func findRemainingHosts(of track: Track) {
        track.provenHosts = track.provenHosts.filter { now - $0.value < Detector.provenSeconds }
        let room = policy.rulesMax - plan.mitigations.count { !$0.isPass }
        track.remainingHosts =
            track.provenHosts.count <= min(Detector.remainingHostsMax, room) ? Set(track.provenHosts.keys) : []
    }

    private func isArriving(_ track: Track) -> Bool { now - (track.proven?.time ?? 0) < 1.5 }

    /// The traffic that remains behind a rule says nothing about the attack, so a rule is narrowed only while the
    /// attack is visible.
    private func narrow(_ track: Track) {
        guard isArriving(track), let attack = track.attack, attack.focus == Focus(), !attack.isWidened,
            let (focus, rest) = track.profile.focus
        else { return }
        let background = max(attack.thresholds.excess(of: attack.usual ?? Load()), rest * attack.excess)
        track.attack?.focus = focus
        track.attack?.leakShare = min(1, max(0.1, 2 * background))
        cachedPlan = nil
    }

    /// - Returns: whether the action has changed.
    private func escalate(_ track: Track, among actions: [Policy.Action]?) -> Bool {
        guard let attack = track.attack else { return false }
        var escalation = Escalation()
        var action: Policy.Action?
        if let actions, isMitigationWanted(attack), !attack.isOverBudget {
            escalation = attack.escalation
            // If any vantage point that saw the attack sees less than half the threshold forwarded, the filter works.
            // No action stops packets inside a tunnel, so neither they nor the link that they fill show its effect.
            let witnesses = track.witnesses
            let filterable = witnesses.filter { $0.vantage.header == .outer }
            let seconds = now - (escalation.since ?? now)
            let isPassing =
                filterable.contains { $0.mitigation.lastPassing == now }
                && filterable.allSatisfy {
                    now - $0.mitigation.lastPassing <= seconds / 2
                        || track.thresholds.excess(of: $0.mitigation.passed) > seconds / 2
                }
            // Each vantage point is compared with itself: one behind the filter sees less because the action works.
            let hasHalved = witnesses.allSatisfy { recentExcess(of: $0, track) <= $0.mitigation.excessAtAction / 2 }
            let observed = Escalation.Observation(
                isArriving: now - attack.seen < 1.5, isPassing: isPassing, hasHalved: hasHalved,
                link: attack.tunnel == nil ? attack.saturatedLink : nil)
            let last: Int = min(actions.count - 1, mayEscalate(attack) ? .max : escalation.level)
            escalation.update(observed, last: last, patience: policy.patience, hold: hold(attack.key), at: now)
            action = actions[escalation.level]
        }
        track.attack?.escalation = escalation
        guard action != attack.action else { return false }
        track.attack?.record(action, at: now)
        restartTimeout(of: track)
        cachedPlan = nil
        return true
    }

    /// A new or widened rule gets time to take effect, and is judged only by what passes from now on.
    func restartTimeout(of track: Track) {
        track.attack?.escalation.restartTimeout(at: now)
        for series in track.series {
            series.mitigation.passing = ExcessEvidence()
            series.mitigation.passed = Load()
            series.mitigation.excessAtAction = recentExcess(of: series, track)
        }
    }

    func recentExcess(of series: Series, _ track: Track) -> Double {
        track.thresholds.excess(of: series.history.rate(from: second - 2, until: now - phase))
    }

    private func isOver(_ track: Track) -> Bool {
        guard let attack = track.attack, hasPassed(hold(track.key), since: attack.seen, at: now) else { return false }
        return attack.escalation.allowsEnd(patience: policy.patience, at: now)
            && track.witnesses.allSatisfy { $0.calm.isProven(track.thresholds, level: attack.endLevel, at: now) }
    }

    /// - Parameter isMerged: whether a wider attack takes its place.
    private func end(_ track: Track, isMerged: Bool) -> [Event] {
        guard var attack = track.attack.take() else { return [] }
        attacked.removeAll { $0 === track }
        track.profile = AttackProfile()
        track.provenHosts = [:]
        track.remainingHosts = []
        cachedPlan = nil
        for series in track.series {
            series.isWitness = false
            series.onset = nil
        }
        if !isMerged {
            track.proven = nil
            if attack.confirmed != nil {
                recurrences[attack.key] = ((recurrences[attack.key]?.count ?? 0) + 1 + attack.escalation.relapses, now)
            }
            if attack.coversTarget { uncover(attack) }
        }
        guard attack.isReported else { return [] }
        attack.ended = now
        if attack.action != nil { attack.record(nil, at: now) }
        past.append(attack)
        if past.count > Detector.pastMax { past.removeFirst() }
        return [.ended(attack)]
    }

    /// Attacks on single hosts that outlast the one on their prefix get their own rules without a gap.
    private func uncover(_ wide: Attack) {
        let continuing = tracks.filter {
            !$0.isAttacked && now - ($0.proven?.time ?? 0) < Detector.provenSeconds && covers(wide.key, $0.key)
        }
        for track in continuing.ordered(by: { $0.key.name < $1.key.name }) {
            if let estimate = track.proven?.estimate { begin(track, estimate: estimate, at: now) }
        }
    }
}
