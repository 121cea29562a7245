// Derives the counting rules from the graph and, for the ports that it does not decide, from the evidence. A source
// with enough samples is judged on its own. The others are judged together, by port and traffic class, because the port
// at which one of them happened to be sampled means nothing.

internal import Bytes
package import PacketCounting

extension CountingRules {
    package init(inferredFrom evidence: CountingEvidence, _ known: KnownPorts) {
        guard !evidence.isOverLimit else {
            self = .unknown
            return
        }
        self = RuleCompiler(CountingInference(evidence, known)).rules
        widenUncertaintyIfSparse(evidence)
    }
}

struct CountingInference {
    let traffic: SampledTraffic
    private(set) var traits: PortTraits
    /// By observation.
    private(set) var verdicts: [CountingVerdict]
    private(set) var isFrequent: [Bool]
    private let hasAllSwitches: Bool
    private let outbound: OutboundTraffic
    let translation: AddressTranslation
    private let recurrence: [FlowRecurrence]
    /// The largest sampling rate of a port at which a source might enter.
    private let coarsestEdge: Double
    /// By port class.
    private var portClassRecurrence: [FlowRecurrence]

    /// Frequent sources with this share of a port class stand for its rare ones.
    private static let representativeShare = 0.3
    /// Packets from an unsampled leaf are first sampled at a spine, a core switch or another leaf.
    private static let entryTiersMax = 3
    /// Fewer samples can be first seen in a tunnel by chance.
    private static let tunnelSamplesMin = 20

    init(_ evidence: CountingEvidence, _ known: KnownPorts) {
        traffic = SampledTraffic(evidence, known)
        hasAllSwitches = !known.isSubset && traffic.agents.count > 1
        traits = PortTraits(traffic, evidence, known)
        verdicts = Array(repeating: .repeated, count: traffic.observations.count)
        isFrequent = Array(repeating: false, count: traffic.observations.count)
        outbound = OutboundTraffic(traffic)
        translation = AddressTranslation(traffic, traits, outbound)
        outbound.markOutputs(in: &traits, translation)
        traits.orderPaths()
        coarsestEdge = traits.ports.lazy.filter { !$0.isInner }.map(\.volume.scale).max() ?? 1
        recurrence = FlowRecurrence.all(in: traffic, order: traits.order)
        portClassRecurrence = Array(repeating: FlowRecurrence(), count: traffic.portClasses.count)
        // Nothing recurs at the first observation of a source.
        for source in traffic.sources {
            for index in traits.order[source].dropFirst() {
                portClassRecurrence[traffic.observations[index].portClass] += recurrence[index]
            }
        }

        judgeFrequentSources()
        judgeScatteredSources()
        judgeRareSources()
        applyGraph()
        RareServers(traffic, traits, verdicts, isFrequent: isFrequent).apply(to: &verdicts)
        checkConservation(isNearInterruption: evidence.isNearInterruption)
        countUnsampledEntries()  // After the check, because counting one entry hides the excess that shows the others.
        for (index, share) in translation.repeatedShares where verdicts[index].isCounted {
            verdicts[index] = verdicts[index].uncertain(byAtLeast: share)
        }
        applyGraph()
        assertInvariant(
            traffic.sources.allSatisfy { traits.order[$0].ordered() == Array($0) }, "BUG: a path lacks an observation")
    }

    /// See `CountingRules.hasPartialTunnels`.
    var hasPartialTunnels: Bool {
        var (inside, alsoOutside) = (0, 0)
        for source in traffic.sources {
            let tunneled: Int = traffic.observations[source].count { traffic.isInTunnel($0) }
            guard tunneled > 0 else { continue }
            for index in source where verdicts[index].isCounted {
                let observation: SampledTraffic.SourceObservation = traffic.observations[index]
                if traffic.isInTunnel(observation) { inside += observation.volume.samples }
                if tunneled < source.count { alsoOutside += observation.volume.samples }
            }
        }
        return min(inside, alsoOutside) >= Self.tunnelSamplesMin
    }

    private mutating func applyGraph() {
        for (index, observation) in traffic.observations.enumerated() {
            let isInDoubt = verdicts[index].isCounted && mayHideEarlierSamples(observation)
            verdicts[index] = traits[observation.port].graphVerdict ?? (isInDoubt ? .probablyRepeated : verdicts[index])
        }
    }

    /// A header that ends inside a tunnel has other addresses than at the first hop, which makes it no new packet.
    private func mayHideEarlierSamples(_ observation: SampledTraffic.SourceObservation) -> Bool {
        guard traffic.rows[observation.rows].contains(where: \.packet.isTruncated) else { return false }
        let isForwarded = !observation.position.isInitial && traffic.ports[observation.port].lag == nil
        let isNearby = observation.position.routersPassed <= PathJudge.nearbyRoutersMax
        return traits[observation.port].isInner || isForwarded && isNearby && hasAllSwitches
    }

    private func hop(_ index: Int) -> PathHop {
        let observation = traffic.observations[index]
        let own = recurrence[index]
        return PathHop(
            port: observation.port, position: observation.position, volume: observation.volume,
            flows: own.isConclusive ? own : portClassRecurrence[observation.portClass],
            sharesSourceMAC: own.sharesSourceMAC, sharesMACPair: own.sharesMACPair)
    }

    // MARK: Frequent sources

    private mutating func judgeFrequentSources() {
        var judge = PathJudge(traffic, traits, hasTranslation: translation.exits != nil)
        for source in traffic.sources where !traffic.observations[source.lowerBound].isScattered {
            let path = traits.order[source]
            guard isEntryKnown(path) else { continue }
            for (index, verdict) in zip(path, judge.verdicts(for: path.map(hop))) {
                verdicts[index] = verdict
                isFrequent[index] = true
            }
        }
    }

    /// Whether a port before the first observation would have sampled the source too.
    private func isEntryKnown(_ path: ArraySlice<Int>) -> Bool {
        let first = traffic.observations[path[path.startIndex]]
        guard traffic.packet(of: first).hasHeader, !traits[first.port].isTransit else { return false }
        let isAttached = first.position.routersPassed <= 1 && !traits[first.port].isInner
        var volume = first.volume
        for index in path.dropFirst() where traffic.observations[index].position == first.position {
            if !first.position.isInitial, !recurrence[index].sharesMACPair {
                volume += traffic.observations[index].volume
            }
        }
        let isNearby = first.position.routersPassed <= PathJudge.nearbyRoutersMax
        for index in path where isNearby && traffic.observations[index].volume.packets > volume.packets {
            volume = traffic.observations[index].volume
        }
        guard volume.samples >= SampledTraffic.conclusiveSamples else { return false }
        return isAttached || volume.packets >= Double(SampledTraffic.conclusiveSamples) * coarsestEdge
    }

    /// It takes the samples of many to show a difference of one router, so those with the same ports are pooled.
    private mutating func judgeScatteredSources() {
        var byPorts: [Set<Int>: [Int]] = [:]
        for source in traffic.sources where traffic.observations[source.lowerBound].isScattered {
            let first = traffic.observations[traits.order[source.lowerBound]]
            let expected: Double = traffic.observations[source].lazy.map(\.volume.packets).max() ?? 0
            guard !traffic.isRare(source), !traits[first.port].isTransit else { continue }
            guard expected >= Double(SampledTraffic.conclusiveSamples) * coarsestEdge else { continue }
            byPorts[Set(traffic.observations[source].map(\.port)), default: []] += source
        }
        var pooled = [CountingVerdict?](repeating: nil, count: verdicts.count)
        for observations in byPorts.values { judge(observations, isDistant: true, into: &pooled) }
        for case (let index, let verdict?) in pooled.enumerated() {
            verdicts[index] = verdict
            isFrequent[index] = true
        }
    }

    // MARK: Rare sources

    private mutating func judgeRareSources() {
        var frequent = Array(repeating: VerdictMix(), count: traffic.portClasses.count)
        for (index, observation) in traffic.observations.enumerated() where isFrequent[index] {
            frequent[observation.portClass].add(verdicts[index], packets: observation.volume.packets)
        }
        let packets = traffic.portClasses.map(\.volume.packets)
        let routingHosts = RoutingHosts(traffic, traits, isFrequent: isFrequent)
        let hosts = RareHosts(traffic, traits, routingHosts, isFrequent: isFrequent)
        let isRemote = traffic.portClasses.indices.map(hosts.comesFromElsewhere)
        let remote: [Int] = traffic.observations.indices.filter {
            !isFrequent[$0] && (isRemote[traffic.observations[$0].portClass] || traffic.observations[$0].isScattered)
        }
        var pooled = [CountingVerdict?](repeating: nil, count: verdicts.count)
        judge(remote.filter { outbound.isFromSite[$0] }, isDistant: false, into: &pooled)
        judge(remote.filter { !outbound.isFromSite[$0] }, isDistant: true, into: &pooled)
        for (index, observation) in traffic.observations.enumerated() where !isFrequent[index] {
            let portClass = observation.portClass
            var own: CountingVerdict { hosts.verdict(of: portClass, flows: portClassRecurrence[portClass]) }
            let isRepresented = frequent[portClass].packets >= Self.representativeShare * packets[portClass]
            if let entering = routingHosts.verdict(of: observation) {
                verdicts[index] = entering
            } else if !isRepresented {
                verdicts[index] = pooled[index] ?? own
            } else if !frequent[portClass].verdict.isCounted, hosts.hasOwnHosts(portClass) {
                verdicts[index] = own.uncertain(byAtLeast: 1)
            } else {
                verdicts[index] = frequent[portClass].verdict
            }
        }
    }

    private func judge(_ observations: [Int], isDistant: Bool, into pooled: inout [CountingVerdict?]) {
        let pool = SourcePool(observations, isDistant: isDistant, flows: portClassRecurrence, traffic, traits)
        pool.judge(hasTranslation: translation.exits != nil, into: &pooled)
    }

    // MARK: Entries without sampling

    /// Later ports have the new packets too, so the ports are compared again after each tier.
    private mutating func countUnsampledEntries() {
        var entries = UnsampledEntries(traffic, traits, outbound, verdicts)
        for _ in 0..<Self.entryTiersMax {
            let earliest = entries.earliestObservations
            guard !earliest.isEmpty else { break }
            for index in earliest { verdicts[index] = .probablyFirst }
            entries = UnsampledEntries(traffic, traits, outbound, verdicts)
        }
        for index in entries.uncounted where mayHaveUnsampledEntry(index) {
            let share = entries.newShare(at: traffic.observations[index].port)
            verdicts[index] = verdicts[index].uncertain(byAtLeast: share)
        }
    }

    /// Where the same flows come from a known sender, unequal amounts show inexact sampling and not another entry.
    private func mayHaveUnsampledEntry(_ index: Int) -> Bool {
        let port = traffic.observations[index].port
        guard !verdicts[index].isCounted, traffic.sampling(at: port) != .egress else { return false }
        return !traits[port].hasSampledUpstream || !recurrence[index].isMatched
    }

    /// A larger group of sources shows a smaller excess, but does not locate it.
    private mutating func checkConservation(isNearInterruption: Bool) {
        var conservation = Conservation(traffic, traits, outbound, verdicts)
        conservation.isNearInterruption = isNearInterruption
        var byEntryAgent: [Int: [Range<Int>]] = [:]
        var (local, remote) = ([Int](), [Int]())
        func isBusy(_ one: Int) -> Bool { traffic.observations[one].volume.samples >= SampledTraffic.conclusiveSamples }
        for source in traffic.sources {
            let first = traffic.observations[traits.order[source.lowerBound]]
            if traffic.origin(of: first) == .remote { remote += source } else { local += source }
            // The earliest sample of a busy source may be at a transit port by chance.
            let entry = traits.order[source].first { isFrequent[$0] || verdicts[$0].isCounted && isBusy($0) }
            if let entry { byEntryAgent[traffic.agent(of: traffic.observations[entry]), default: []].append(source) }
        }
        for sources in byEntryAgent.values {
            let observations = sources.flatMap { $0 }
            let unexplained = observations.filter(mayHaveUnsampledEntry).map { traffic.observations[$0].volume.packets }
            let excess = min(conservation.excess(ofSources: sources, verdicts), unexplained.reduce(0, +))
            conservation.check(observations, excess: excess, &verdicts)
        }
        // Distant sources are compared together, by their destinations, which a NAT changes.
        if translation.exits == nil {
            let distant = traffic.observations.indices.filter { !outbound.isFromSite[$0] }
            let excess = conservation.excess(ofSources: [distant], verdicts)
            if excess > 0 { conservation.check(distant, excess: excess, &verdicts) }
        }
        for group in [local, remote] { conservation.check(group, &verdicts) }
    }
}
