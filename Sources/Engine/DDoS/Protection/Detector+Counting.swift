// Counts each sample for its target and for the prefixes around it, at every vantage point that it belongs to.

internal import Bytes
internal import FloodSampling
internal import Packets

extension Detector {
    enum Pass {
        case first
        /// Earlier samples count at new entry ports, and nowhere else.
        case recount(except: Set<ObjectIdentifier>)
    }

    /// Whether a sample belongs to a narrower attack, and so does not count for a wider target.
    private enum Explanation: Comparable {
        case none
        /// It counts as it would without entry ports, so that an attack that waits for approval hides no other.
        case inferred
        case certain
    }

    func count(_ samples: [FloodSample]) {
        forEachPrefetched(samples) { sample, hashes in
            currentEntry = entry(of: sample)
            let mayBeTunneled = sample.payload != nil || sample.packet.kind == .fragment
            if mayBeTunneled { countByTunnel(sample, hashes) } else { count(sample, hashes) }
        }
    }

    func count(_ sample: FloodSample, _ hashes: SampleHashes) {
        let packet = sample.packet
        guard !uncounted.contains(packet.source) else { return }
        guard protected.contains(packet.destination) else {
            guard policy.outgoingFactor > 0, !packet.kind.isBulk, !uncounted.contains(packet.destination),
                let track = track(AttackKey(AddressPrefix(host: packet.source), packet.kind, .outgoing))
            else { return }
            return count(sample, hashes, in: track, .none, isCovered: false)
        }
        guard var host = track(AttackKey(AddressPrefix(host: packet.destination), packet.kind), hash: hashes.host)
        else { return }
        if packet.kind == .rst || packet.kind == .pshAck, countsAsTCP(host),
            let tcp = track(AttackKey(host.key.target, .tcp))
        {
            host = tcp
        }
        let enclosing = host.enclosing ?? link(host)
        // The narrowest attack explains a sample, so that an attack on one host is none on its prefix. The widest one
        // covers those inside it.
        let covering = enclosing.lastIndex { $0.isAttacked && $0.attack?.coversTarget == true } ?? -1
        count(sample, hashes, in: host, .none, isCovered: covering >= 0)
        if covering >= 0, host.proven?.time == now { enclosing[covering].provenHosts[packet.destination] = now }
        var explanation: Explanation = self.explanation(by: host)
        for (level, track) in enclosing.enumerated() {
            count(sample, hashes, in: track, explanation, isCovered: covering > level)
            explanation = max(explanation, self.explanation(by: track))
        }
        if let total = host.total {
            let isConfirmed = host.isAttacked && host.attack?.confirmed != nil && !wouldHideSample(host)
            let ofHost: Explanation = isConfirmed ? strength(of: host) : .none
            count(sample, hashes, in: total, covering >= 0 ? .certain : ofHost, isCovered: false)
        }
    }

    private func explanation(by track: Track) -> Explanation {
        let explains: Bool = track.isAttacked && track.attack?.explainsItsTraffic == true && !wouldHideSample(track)
        return explains ? strength(of: track) : .none
    }

    private func strength(of track: Track) -> Explanation {
        track.attack?.isInferred == true && track.attack?.decision == Attack.Decision.none ? .inferred : .certain
    }

    /// An attack that may be forged is not mitigated, so traffic outside learned tunnels must count for wider targets.
    private func wouldHideSample(_ track: Track) -> Bool {
        track.attack?.isUnverified == true && track.attack?.decision == Attack.Decision.none && header != .learnedInner
    }

    /// Thresholds that are configured for `tcp` include resets and PSH-ACK segments, unless those have their own.
    private func countsAsTCP(_ host: Track) -> Bool {
        let group = policy.groups[host.group]
        return policy.configuredThresholds(of: .tcp, in: group) != nil
            && policy.configuredThresholds(of: host.key.kind, in: group) == nil
    }

    private func count(
        _ sample: FloodSample, _ hashes: SampleHashes, in track: Track, _ explanation: Explanation, isCovered: Bool
    ) {
        let time = Double(sample.time) / 1e9
        guard !track.thresholds.isEmpty || track.isAttacked else { return }
        let known = track.series.count
        var certain: Proof?
        var isProfiled: Bool = explanation != .certain
        switch pass {
        case .first:
            certain = countAtAgent(sample, hashes, at: time, in: track, isExplained: explanation == .certain)
            let mayBeSpread: Bool = policy.aggregation == .edge && hasSeveralAgents && explanation == .none
            if mayBeSpread { suspect(track, given: sample, at: time) }
        case .recount(let retained):
            guard !retained.contains(ObjectIdentifier(track)) else { return }
            if track.attack?.isReported == true { isProfiled = false }
        }
        var inferred: Proof?
        if let currentEntry, explanation == .none {
            inferred = count(sample, at: time, .entryPorts, of: track, isExplained: false)
            let parallel: Proof? = currentEntry.parallelSet.flatMap {
                count(sample, at: time, .parallelPorts($0), of: track, isExplained: false)
            }
            // A baseline may have been learned while the ports were unknown, from the traffic of single agents.
            let isComparable: Bool = parallel != nil && !isLearned(policy.groups[track.group])
            if isComparable { certain = parallel.or(certain) } else { inferred = inferred.or(parallel) }
        }
        seriesCount += track.series.count - known
        if let proven = certain ?? inferred {
            record(proof: proven, isCertain: certain != nil, by: sample, in: track, isCovered: isCovered)
        }
        if track.isAttacked, isProfiled { track.profile.add(sample) }
    }

    /// Counts a sample at the vantage points that need no inference.
    private func countAtAgent(
        _ sample: FloodSample, _ hashes: SampleHashes, at time: Double, in track: Track, isExplained: Bool
    ) -> Proof? {
        let vantage = Track.Vantage(.agent(sample.agent, sample.viewpoint), header)
        let series = track.series(at: vantage, hash: hashes.vantage, time: time, spares: &spareSeries)
        var proven = count(sample, at: time, series, of: track, isExplained)
        if case .undirectedPort = sample.viewpoint {
            var half = sample
            half.packets /= 2
            proven = count(half, at: time, .undirected(sample.agent), of: track, isExplained: isExplained).or(proven)
        }
        if policy.aggregation == .sum ? sample.viewpoint != .egress : policy.aggregation == .edge && sample.isEdge {
            proven = count(sample, at: time, .network, of: track, isExplained: isExplained).or(proven)
        }
        return proven
    }

    private func count(
        _ sample: FloodSample, at time: Double, _ location: Track.Location, of track: Track, isExplained: Bool
    ) -> Proof? {
        let series: Series = track.series(at: Track.Vantage(location, header), time: time, spares: &spareSeries)
        return count(sample, at: time, series, of: track, isExplained)
    }

    /// - Parameter isCertain: whether the proof holds even if the inference of the entry ports is wrong.
    private func record(proof: Proof, isCertain: Bool, by sample: FloodSample, in track: Track, isCovered: Bool) {
        let proven: RateEstimate = proof.estimate
        judgeRate(of: track, by: proof, isCertain: isCertain)
        if now - (track.proven?.time ?? 0) > Detector.provenSeconds { track.provenSince = now }
        track.proven = (now, proven)
        if header != .learnedInner { track.lastVerified = now }
        if isCertain { track.lastCertain = now }
        if track.isAttacked { track.attack?.recordProof(of: proven) }
        if track.attack?.confirmed == nil, !isCovered, isDue(track, isCertain: isCertain) {
            begin(track, estimate: proven, at: Double(sample.time) / 1e9)
        }
        guard track.isAttacked else { return }
        recordOrigin(of: track)
        let becomesCertain: Bool = isCertain && track.attack?.isInferred == true
        if becomesCertain {
            track.attack?.isInferred = false
            cachedPlan = nil
        }
        if becomesCertain || track.attack?.isReported == false {
            resetEvidence(around: track, from: sample.packet.destination)
        }
    }

    private func isDue(_ track: Track, isCertain: Bool) -> Bool {
        if hasPassed(1, since: track.provenSince, at: now) { return true }
        // The sum of several floods is proven before each of them, and its only mitigation may be a blackhole: they get
        // a head start.
        if track.key.kind == .total { return false }
        // So does a vantage point whose proof will need no approval.
        if isCertain { return true }
        return !track.series.contains { !$0.vantage.location.isAtEntryPorts && recentExcess(of: $0, track) > 1 }
    }

    /// - Returns: the rate, if this sample completes the proof that it is above the thresholds.
    private func count(_ sample: FloodSample, at time: Double, _ series: Series, of track: Track, _ isExplained: Bool)
        -> Proof?
    {
        let thresholds = track.thresholds
        let isNewSource = thresholds.sources != nil && series.isNew(sample.packet.source, at: time - phase)
        let amount = Load(
            packets: sample.packets, bits: 8 * sample.packets * Double(sample.packet.bytes),
            sources: isNewSource ? 1 : 0)
        series.lastSample = now
        guard !isExplained else { return nil }
        series.history.add(amount, at: time - phase)
        guard track.remainingHosts.isEmpty || !track.remainingHosts.contains(sample.packet.destination) else {
            return nil
        }
        if track.isAttacked { series.onset?.add(amount, at: time) }
        let found = track.prove(amount, of: sample, at: time, in: series)
        let proven = found.map { Proof(estimate: $0.onset.estimate(at: $0.onset.latest), isTrusted: $0.isTrusted) }
        if let onset = found?.onset {
            if series.onset == nil || !track.isAttacked { series.onset = onset }
            series.isWitness = true
            series.calm.restart(at: time)
        }
        guard track.isAttacked, let level = track.attack?.endLevel else { return proven }
        series.calm.add(amount, at: time, thresholds, level: level)
        if sample.isDiscarded { track.attack?.hasDiscardedSamples = true }
        // Routers need a moment to install a rule.
        let isMatched = track.attack?.focus.matches(sample.packet) == true
        if let since = track.attack?.escalation.since, isMatched, !sample.isDiscarded,
            time >= since + min(1, policy.patience / 2)
        {
            series.mitigation.passed += amount
            if series.mitigation.passing.add(amount, datagram: sample.datagram, at: time, thresholds) != nil {
                series.mitigation.lastPassing = now
            }
        }
        if !isMatched, let share = track.attack?.leakShare,
            series.mitigation.leak.add(amount, datagram: sample.datagram, at: time, thresholds.scaled(by: share)) != nil
        {
            track.attack?.focus = Focus()
            track.attack?.isWidened = true
            restartTimeout(of: track)
            cachedPlan = nil
        }
        return proven
    }
}
