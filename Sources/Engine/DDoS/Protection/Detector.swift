// DDoS detection: takes the samples of each poll and reports when attacks begin, grow, escalate and end. It has no
// clock and no I/O, so the same samples always give the same result.

internal import Bytes
package import FloodSampling
internal import Packets

package final class Detector {
    package enum Event: Sendable {
        case began(Attack)
        /// The peak has doubled since the last event.
        case grew(Attack)
        case actionChanged(Attack)
        case ended(Attack)

        package var attack: Attack {
            switch self {
            case .began(let attack), .grew(let attack), .actionChanged(let attack), .ended(let attack): attack
            }
        }
    }

    package var policy: Policy { didSet { if policy != oldValue { applyPolicy() } } }
    /// Why the samples could be forged. While this is set, no mitigation begins or escalates without approval.
    package var suspension: String? { didSet { if suspension != oldValue { cachedPlan = nil } } }
    /// The addresses whose samples are needed.
    package internal(set) var protected = AddressRanges([])
    /// Ended attacks, the latest last.
    package internal(set) var past: [Attack] = []
    /// Attacks so far, by the name of their kind.
    package internal(set) var begunCounts: [String: Int] = [:]
    package internal(set) var baseline = Baseline()

    var expectations = Expectations()
    var tracks = ObjectSet<Track>()
    /// The tracks with an attack, in the order in which they began.
    var attacked: [Track] = []
    /// nil after a change that may affect it.
    var cachedPlan: Plan?
    /// How often attacks have recurred, and when they last ended.
    var recurrences: [AttackKey: (count: Int, ended: Double)] = [:]
    /// Times of the first and of the latest poll, and of the latest one for which datagrams had arrived. Unit: seconds
    /// since the Unix epoch.
    private(set) var first: Double?, now = 0.0
    private var lastDatagram = 0.0
    /// Rates are measured in seconds that begin just before the first poll, so that a replay gives the same rates
    /// whenever it starts. This is their offset from the seconds of the Unix epoch.
    private(set) var phase = 0.0
    var second: Int { Int(now - phase) }
    var index: GroupIndex
    var uncounted = AddressRanges([])
    var tunnelTable = TunnelTable()
    /// While a sample is counted by its inner header: its tunnel.
    var innerTunnel: Tunnel?
    var cleanups = 0, lastCleanup = -Double.infinity
    /// At least the number of series in all tracks.
    var seriesCount = 0
    var spareSeries = SpareSeries()
    /// The agent of the latest sample, and when samples last came from different ones.
    private var lastAgent: IPAddress?, lastAgentChange = -Double.infinity

    package static let attacksMax = 1000
    /// Without a datagram for this long no attack ends, and after the second time the silence does not count as calm.
    /// Unit: seconds.
    private static let silence = (pause: 2.0, outage: 5.0)
    /// A longer time between two polls means that the process was stalled, and that samples are still queued. Unit:
    /// seconds.
    private static let stall = 1.5
    /// Unit: seconds.
    private static let agentLifetime = 600.0

    package init(_ policy: Policy) {
        (self.policy, index) = (policy, GroupIndex(Policy()))
        applyPolicy()
    }

    /// Current attacks, the oldest first.
    package var attacks: [Attack] { attacked.compactMap(\.attack) }

    /// Whether more than one agent has sampled the protected addresses lately.
    package var hasSeveralAgents: Bool { now - lastAgentChange < Detector.agentLifetime }

    package func profile(of key: AttackKey) -> AttackProfile? { tracks[key]?.profile }

    /// - Parameters:
    ///   - samples: those since the previous poll, in the order of time.
    ///   - isComplete: whether all shards have answered. Partial data can prove an attack, but not its end.
    ///   - hasDatagrams: whether any sFlow has arrived since the previous poll.
    package func observe(_ samples: [FloodSample], at now: Double, isComplete: Bool = true, hasDatagrams: Bool = true)
        -> [Event]
    {
        if first == nil { phase = (now - 0.0505).truncatingRemainder(dividingBy: 1) }
        let elapsed = first == nil ? 0 : max(0, now - self.now)
        let isNewSecond = Int(now - phase) != second
        if hasDatagrams || first == nil { lastDatagram = now }
        (first, self.now) = (first ?? now, now)
        if updateExpectations() { applyPolicy() }
        if !isComplete || elapsed > Detector.stall || now - lastDatagram > Detector.silence.outage { skip(elapsed) }
        noteAgents(of: samples)
        learnTunnels(from: samples)
        forEachPrefetched(samples) { sample, hashes in
            let mayBeTunneled = sample.payload != nil || sample.packet.kind == .fragment
            if mayBeTunneled { countByTunnel(sample, hashes) } else { count(sample, hashes) }
        }
        let events = advance(
            canEnd: isComplete && now - lastDatagram < Detector.silence.pause, isNewSecond: isNewSecond)
        if isNewSecond {
            if isComplete { learn() }
            cleanUp()
        }
        return events
    }

    private func noteAgents(of samples: [FloodSample]) {
        guard let agent = lastAgent ?? samples.first?.agent else { return }
        if samples.contains(where: { $0.agent != agent }) { lastAgentChange = now }
        lastAgent = samples.last?.agent ?? agent
    }

    // MARK: Counting

    func count(_ sample: FloodSample, _ hashes: SampleHashes) {
        let packet = sample.packet
        guard !uncounted.contains(packet.source) else { return }
        guard protected.contains(packet.destination) else {
            guard policy.outgoingFactor > 0, !packet.kind.isBulk, !uncounted.contains(packet.destination),
                let track = track(AttackKey(AddressPrefix(host: packet.source), packet.kind, .outgoing))
            else { return }
            return count(sample, hashes, in: track, isExplained: false, isCovered: false)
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
        count(sample, hashes, in: host, isExplained: false, isCovered: covering >= 0)
        if covering >= 0, host.proven?.time == now { enclosing[covering].provenHosts[packet.destination] = now }
        var isExplained = explainsSample(host)
        for (level, track) in enclosing.enumerated() {
            count(sample, hashes, in: track, isExplained: isExplained, isCovered: covering > level)
            isExplained = isExplained || explainsSample(track)
        }
        if let total = host.total {
            let isConfirmed = host.isAttacked && host.attack?.confirmed != nil && !wouldHideSample(host)
            count(sample, hashes, in: total, isExplained: isConfirmed || covering >= 0, isCovered: false)
        }
    }

    private func explainsSample(_ track: Track) -> Bool {
        track.isAttacked && track.attack?.explainsItsTraffic == true && !wouldHideSample(track)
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
        _ sample: FloodSample, _ hashes: SampleHashes, in track: Track, isExplained: Bool, isCovered: Bool
    ) {
        let time = Double(sample.time) / 1e9
        guard !track.thresholds.isEmpty || track.isAttacked else { return }
        let known = track.series.count
        let header = header
        let vantage = Track.Vantage(.agent(sample.agent, sample.viewpoint), header)
        let series = track.series(at: vantage, hash: hashes.vantage, time: time, spares: &spareSeries)
        var proven = count(sample, at: time, series, of: track, isExplained)
        if case .undirectedPort = sample.viewpoint {
            var half = sample
            half.packets /= 2
            let allPorts = Track.Vantage(.undirected(sample.agent), header)
            let undirected = track.series(at: allPorts, time: time, spares: &spareSeries)
            proven = count(half, at: time, undirected, of: track, isExplained) ?? proven
        }
        if policy.aggregation == .sum ? sample.viewpoint != .egress : policy.aggregation == .edge && sample.isEdge {
            let network = track.series(at: Track.Vantage(.network, header), time: time, spares: &spareSeries)
            proven = count(sample, at: time, network, of: track, isExplained) ?? proven
        }
        seriesCount += track.series.count - known
        if let proven {
            if now - (track.proven?.time ?? 0) > Detector.provenSeconds { track.provenSince = now }
            track.proven = (now, proven)
            if header != .learnedInner { track.lastVerified = now }
            if track.isAttacked { track.attack?.recordProof(of: proven) }
            // The sum of several floods is proven before each of them, and its only mitigation may be a blackhole: they
            // get a head start.
            let isDue = track.key.kind != .total || hasPassed(1, since: track.provenSince, at: now)
            if track.attack?.confirmed == nil, !isCovered, isDue { begin(track, estimate: proven, at: time) }
            if track.isAttacked { recordOrigin(of: track) }
            if track.isAttacked, track.attack?.isReported == false {
                resetEvidence(around: track, from: sample.packet.destination)
            }
        }
        if track.isAttacked, !isExplained { track.profile.add(sample) }
    }

    /// - Returns: the rate, if this sample completes the proof that it is above the thresholds.
    private func count(_ sample: FloodSample, at time: Double, _ series: Series, of track: Track, _ isExplained: Bool)
        -> RateEstimate?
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
        let onset = series.excess.add(amount, datagram: sample.datagram, at: time, thresholds)
        let proven = onset.map { $0.estimate(at: $0.latest) }
        if let onset {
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

    /// Whether further attacks are ignored.
    package var isFull: Bool {
        guard attacked.count >= Detector.attacksMax else { return false }
        return attacked.count { $0.attack?.confirmed != nil } >= Detector.attacksMax
    }

    /// - Parameter time: of the latest sample.
    func begin(_ track: Track, estimate: RateEstimate, at time: Double) {
        guard !isFull else { return }
        for series in track.series {
            series.isWitness = series.isWitness && hasPassed(0, since: now - 5, at: series.lastSample)
            if series.excess.suggestsExcess(track.thresholds) { series.isWitness = true }
            series.calm.restart(at: time)
        }
        if track.attack == nil {
            open(track, estimate: estimate, began: now)
            // The last two seconds may belong to the attack.
            let start = max(second - History.seconds + 2, Int((first ?? now) - phase))
            if start < second - 2 { track.attack?.usual = track.rate(from: start, until: Double(second - 2)) }
            for moment in stride(from: start, to: second, by: 1) { recordMoment(of: track, second: moment) }
        }
        track.attack?.confirmed = now
        track.attack?.isUnverified = now - track.lastVerified >= Detector.provenSeconds
        cachedPlan = nil
    }

    func open(_ track: Track, estimate: RateEstimate, began: Double) {
        track.attack = Attack(
            track.key, group: policy.groups[track.group].name, thresholds: track.thresholds, estimate: estimate,
            began: began)
        attacked.append(track)
        cachedPlan = nil
    }

    /// What wider targets have counted so far includes the new attack.
    private func resetEvidence(around track: Track, from destination: IPAddress) {
        guard track.key.scope == .target, let host = tracks[AttackKey(AddressPrefix(host: destination), track.key.kind)]
        else { return }
        let wider = (host.enclosing ?? []).filter {
            $0.key.scope == .group || $0.key.target.length < track.key.target.length
        }
        for other in wider + [host.total].compactMap(\.self) where other.attack == nil {
            other.proven = nil
            for series in other.series { series.excess = ExcessEvidence() }
        }
    }

    private func skip(_ seconds: Double) {
        for track in attacked {
            track.attack?.escalation.skip(seconds)
            if let seen = track.attack?.seen { track.attack?.seen = min(now, seen + seconds) }
            for series in track.series { series.calm.skip(seconds, until: now) }
        }
    }
}
