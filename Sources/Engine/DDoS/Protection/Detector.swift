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
    var entries: EntryState = EntryState()
    /// While a sample is counted: its input port, if packets enter there.
    var currentEntry: Entry?
    var pass: Pass = .first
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
        updateEntries(before: samples)
        count(samples)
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
        track.attack?.isRateUncertain = track.isRateUncertain
        track.attack?.isUnverified = now - track.lastVerified >= Detector.provenSeconds
        track.attack?.isInferred = now - track.lastCertain >= Detector.provenSeconds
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
    func resetEvidence(around track: Track, from destination: IPAddress) {
        guard track.key.scope == .target, let host = tracks[AttackKey(AddressPrefix(host: destination), track.key.kind)]
        else { return }
        let wider = (host.enclosing ?? []).filter {
            $0.key.scope == .group || $0.key.target.length < track.key.target.length
        }
        for other in wider + [host.total].compactMap(\.self) where other.attack == nil {
            other.proven = nil
            other.trusted = [:]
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
