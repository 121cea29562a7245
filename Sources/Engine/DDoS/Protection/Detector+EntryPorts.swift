// Adds up the traffic of several agents at the ports where packets enter the network. Inferring those ports is costly,
// so the detector requests them only while the sum of all samples could be an attack.

package import Bytes
internal import FloodSampling
internal import Packets

extension Detector {
    /// The ifIndexes of each agent.
    package typealias Ports = [IPAddress: [UInt32]]

    /// A port at which packets are sampled for the first time.
    struct Entry: Equatable {
        /// The number of a set of ports that certainly share no packets; nil if that is only inferred.
        var parallelSet: Int?
    }

    struct EntryState {
        struct Port: Hashable {
            let agent: IPAddress
            let ifIndex: UInt32
        }

        var ports: [Port: Entry] = [:]
        /// Whether the recent samples have yet to be counted at these ports.
        var isNew = false
        /// The samples of the latest polls, the oldest first.
        var recent: [(time: Double, samples: [FloodSample])] = []
        /// Unit of these times: seconds since the Unix epoch.
        var requested = -Double.infinity, received = -Double.infinity
        /// When any track was last suspected, and when one last became so.
        var lastSuspicion = -Double.infinity, newestSuspect = -Double.infinity
    }

    /// A track is suspected from this share of its thresholds, so that the ports are known before an excess is proven.
    private static let suspicionShare: Double = 0.75
    /// The time between two requests grows with the age of the newest suspicion. Unit: seconds.
    private static let requestPause: ClosedRange<Double> = 0.5...30
    /// Baselines need the ports all the time. Unit: seconds.
    private static let learningPause: Double = 240
    /// Unit: seconds.
    private static let entryLifetime: Double = 300
    /// Bounds the work of counting samples again at that of two full polls.
    private static let recentSamplesMax: Int = 16_384

    /// Whether the caller should infer the entry ports now. If so, this notes the request.
    package func takeEntryPortRequest() -> Bool {
        guard policy.aggregation == .edge, hasSeveralAgents, let pause = entryRequestPause else { return false }
        guard hasPassed(pause, since: entries.requested, at: now) else { return false }
        entries.requested = now
        return true
    }

    private var entryRequestPause: Double? {
        guard entries.lastSuspicion > entries.requested else {
            return policy.groups.contains { policy.learningFactor(of: $0) != nil } ? Detector.learningPause : nil
        }
        let range: ClosedRange<Double> = Detector.requestPause
        return min(range.upperBound, max(range.lowerBound, (now - entries.newestSuspect) / 4))
    }

    /// The next poll counts the recent samples at these ports too, so that waiting for them does not delay detection.
    /// - Parameter parallel: subsets of the ports, in each of which no packet can pass two.
    package func use(entryPorts: Ports, parallel: [Ports]) {
        var ports: [EntryState.Port: Entry] = [:]
        func add(_ some: Ports, as entry: Entry) {
            for (agent, ifIndexes) in some {
                for ifIndex in ifIndexes { ports[EntryState.Port(agent: agent, ifIndex: ifIndex)] = entry }
            }
        }
        add(entryPorts, as: Entry())
        for (number, set) in parallel.enumerated() { add(set, as: Entry(parallelSet: number)) }
        entries.received = now
        guard ports != entries.ports else { return }
        entries.ports = ports
        entries.isNew = true
    }

    func entry(of sample: FloodSample) -> Entry? {
        guard !entries.ports.isEmpty, policy.aggregation == .edge, sample.viewpoint == .primary else { return nil }
        return entries.ports[EntryState.Port(agent: sample.agent, ifIndex: sample.inputPort)]
    }

    /// Tests the sum of all samples, which counts a packet at every hop and so is an upper bound of the rate.
    func suspect(_ track: Track, given sample: FloodSample, at time: Double) {
        let amount: Load = Load(
            packets: sample.packets, bits: 8 * sample.packets * Double(sample.packet.bytes), sources: 1)
        let thresholds: Thresholds = track.thresholds.scaled(by: Detector.suspicionShare)
        guard track.sum.add(amount, datagram: sample.datagram, at: time, thresholds) != nil else { return }
        guard track.isSampled(byOtherAgentThan: sample.agent) else { return }
        if now - track.lastSuspicion > Detector.entryLifetime { entries.newestSuspect = now }
        track.lastSuspicion = now
        entries.lastSuspicion = now
    }

    /// Call it before the samples of a poll are counted.
    func updateEntries(before samples: [FloodSample]) {
        // An attack that is filtered raises no suspicion, but needs the ports to show that it is over.
        if attacked.isEmpty, now - entries.received > Detector.entryLifetime { entries.ports = [:] }
        if exchange(&entries.isNew, with: false) { recount() }
        guard policy.aggregation == .edge else { return }
        if !samples.isEmpty { entries.recent.append((now, samples)) }
        var count: Int = entries.recent.reduce(0) { $0 + $1.samples.count }
        while let oldest = entries.recent.first {
            guard count > Detector.recentSamplesMax || now - oldest.time > Double(History.seconds) else { break }
            count -= oldest.samples.count
            entries.recent.removeFirst()
        }
    }

    /// Replaces what was counted at the former ports, except where it shows a current attack.
    private func recount() {
        var retained: Set<ObjectIdentifier> = []
        for track in tracks {
            track.removeSeries { $0.vantage.location.isAtEntryPorts }
            let hasWitness: Bool = track.series.contains { $0.vantage.location.isAtEntryPorts }
            if hasWitness { retained.insert(ObjectIdentifier(track)) }
        }
        pass = .recount(except: retained)
        for poll in entries.recent { count(poll.samples.filter { entry(of: $0) != nil }) }
        pass = .first
    }
}

extension Track {
    fileprivate func isSampled(byOtherAgentThan agent: IPAddress) -> Bool {
        series.contains { one in
            if case .agent(let other, _) = one.vantage.location { other != agent } else { false }
        }
    }
}

extension Attack {
    var inferenceWarning: String? {
        guard isInferred, key.scope != .outgoing else { return nil }
        return "the rate is uncertain: it is a sum over several agents that the topology does not confirm and that "
            + "may count a packet twice, so a mitigation needs approval"
    }
}
