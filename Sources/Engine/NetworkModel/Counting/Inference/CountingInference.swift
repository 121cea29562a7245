// Derives the counting rules from the graph and, for the ports that it does not decide, from the evidence. A source
// with enough samples is judged on its own. The others are judged together, stream by stream, because the port at which
// one of them happened to be sampled means nothing.

internal import Bytes

extension CountingRules {
    package init(inferredFrom evidence: CountingEvidence, _ known: KnownPorts) {
        guard !evidence.isOverLimit else {
            self = .unknown
            return
        }
        let inference = CountingInference(evidence, known)
        self = RuleCompiler(inference).rules
        allowForSparseSummaries(evidence)
    }
}

struct CountingInference {
    let traffic: SampledTraffic
    private(set) var traits: PortTraits
    /// By sighting.
    private(set) var verdicts: [CountingVerdict]
    private(set) var isFrequent: [Bool]
    private let outbound: OutboundTraffic
    let translation: AddressTranslation
    private let recurrence: [FlowRecurrence]
    /// By stream.
    private var streamRecurrence: [FlowRecurrence]

    /// Frequent sources with this share of a stream stand for its rare ones.
    private static let representativeShare = 0.3

    init(_ evidence: CountingEvidence, _ known: KnownPorts) {
        traffic = SampledTraffic(evidence, isSubset: known.isSubset)
        traits = PortTraits(traffic, evidence, known)
        verdicts = Array(repeating: .repeated, count: traffic.sightings.count)
        isFrequent = Array(repeating: false, count: traffic.sightings.count)
        outbound = OutboundTraffic(traffic)
        translation = AddressTranslation(traffic, traits, outbound)
        outbound.markOutputs(in: &traits, translation)
        traits.orderPaths()
        recurrence = FlowRecurrence.all(in: traffic, order: traits.order)
        streamRecurrence = Array(repeating: FlowRecurrence(), count: traffic.streams.count)
        // Nothing recurs at the first sighting of a source.
        for source in traffic.sources {
            for index in traits.order[source].dropFirst() {
                streamRecurrence[traffic.sightings[index].stream] += recurrence[index]
            }
        }

        judgeFrequentSources()
        judgeRareSources()
        applyGraph()
        checkConservation(isNearInterruption: evidence.isNearInterruption)
        for (index, share) in translation.repeatedShares where verdicts[index].isCounted {
            verdicts[index] = verdicts[index].uncertain(byAtLeast: share)
        }
        applyGraph()
        assert(traffic.sources.allSatisfy { traits.order[$0].ordered() == Array($0) }, "BUG: a path lacks a sighting")
    }

    private mutating func applyGraph() {
        for (index, sighting) in traffic.sightings.enumerated() {
            if let decided = traits[sighting.port].graphVerdict { verdicts[index] = decided }
        }
    }

    private func stop(_ index: Int) -> PathStop {
        let sighting = traffic.sightings[index]
        let own = recurrence[index]
        return PathStop(
            port: sighting.port, position: sighting.position, volume: sighting.volume,
            flows: own.isConclusive ? own : streamRecurrence[sighting.stream],
            sharesSourceMAC: own.sharesSourceMAC,
            sharesMACPair: own.sharesMACPair)
    }

    private func origin(of stream: Int) -> TrafficClass.Origin { traffic.streams[stream].trafficClass.origin }

    // MARK: Frequent sources

    private mutating func judgeFrequentSources() {
        var judge = PathJudge(traffic, traits, hasTranslation: translation.exits != nil)
        let coarsestEdge = traits.ports.lazy.filter { !$0.isInner }.map(\.volume.scale).max() ?? 1
        for source in traffic.sources {
            let path = traits.order[source]
            guard isEntryKnown(path, coarsestEdge: coarsestEdge) else { continue }
            for (index, verdict) in zip(path, judge.verdicts(for: path.map(stop))) {
                verdicts[index] = verdict
                isFrequent[index] = true
            }
        }
    }

    /// Whether a port before the first sighting would have sampled the source too.
    /// - Parameter coarsestEdge: the largest sampling rate of a port at which it might enter.
    private func isEntryKnown(_ path: ArraySlice<Int>, coarsestEdge: Double) -> Bool {
        let first = traffic.sightings[path[path.startIndex]]
        guard traffic.packet(of: first).hasHeader, !traits[first.port].isTransit else { return false }
        let isAttached = first.position.routersPassed <= 1 && !traits[first.port].isInner
        var volume = first.volume
        for index in path.dropFirst() where traffic.sightings[index].position == first.position {
            if !first.position.isInitial, !recurrence[index].sharesMACPair { volume += traffic.sightings[index].volume }
        }
        let isNearby = first.position.routersPassed <= PathJudge.nearbyRoutersMax
        for index in path where isNearby && traffic.sightings[index].volume.packets > volume.packets {
            volume = traffic.sightings[index].volume
        }
        guard volume.samples >= SampledTraffic.conclusiveSamples else { return false }
        return isAttached || volume.packets >= Double(SampledTraffic.conclusiveSamples) * coarsestEdge
    }

    // MARK: Rare sources

    private mutating func judgeRareSources() {
        var frequent = Array(repeating: VerdictMix(), count: traffic.streams.count)
        for (index, sighting) in traffic.sightings.enumerated() where isFrequent[index] {
            frequent[sighting.stream].add(verdicts[index], packets: sighting.volume.packets)
        }
        let hosts = RareHosts(traffic, traits, isFrequent: isFrequent)
        let routingHosts = RoutingHosts(traffic, traits, isFrequent: isFrequent)
        let isRemote = traffic.streams.indices.map(hosts.comesFromElsewhere)
        let nearby = pooledVerdicts { isRemote[traffic.sightings[$0].stream] && outbound.isFromSite[$0] }
        let distant = pooledVerdicts { isRemote[traffic.sightings[$0].stream] && !outbound.isFromSite[$0] }
        for (index, sighting) in traffic.sightings.enumerated() where !isFrequent[index] {
            let stream = sighting.stream
            var own: CountingVerdict { hosts.verdict(of: stream, flows: streamRecurrence[stream]) }
            if let entering = routingHosts.verdict(of: sighting) {
                verdicts[index] = entering
            } else if frequent[stream].packets < Self.representativeShare * traffic.streams[stream].volume.packets {
                verdicts[index] = (outbound.isFromSite[index] ? nearby : distant)[stream] ?? own
            } else if !frequent[stream].verdict.isCounted, hosts.hasOwnHosts(stream) {
                verdicts[index] = own.uncertain(byAtLeast: 1)
            } else {
                verdicts[index] = frequent[stream].verdict
            }
        }
    }

    /// By stream. Treats some rare sources as one.
    private func pooledVerdicts(where isIncluded: (_ sighting: Int) -> Bool) -> [Int: CountingVerdict] {
        var stops: [Int: PathStop] = [:]
        var frames: [Int: Set<UInt64>] = [:]
        for (index, sighting) in traffic.sightings.enumerated() where !isFrequent[index] {
            guard isIncluded(index) else { continue }
            frames[sighting.stream, default: []].insert(traffic.packet(of: sighting).macPair)
            var all = stops[sighting.stream] ?? stop(index)
            if stops[sighting.stream] != nil { all.volume += sighting.volume }
            if sighting.position.depth < all.position.depth { all.position = sighting.position }
            all.flows = streamRecurrence[sighting.stream]
            stops[sighting.stream] = all
        }
        func key(_ stream: Int, _ stop: PathStop) -> (Int, Int, Int, Int) {
            (traits[stop.port].isInner ? 1 : 0, stop.position.depth, traits.ranks[stop.port], stream)
        }
        var path = stops.ordered { key($0.key, $0.value) < key($1.key, $1.value) }
        var earlierFrames: Set<UInt64> = []
        for index in path.indices {
            let own = frames[path[index].key] ?? []
            path[index].value.sharesMACPair = own.contains(where: earlierFrames.contains)
            path[index].value.sharesSourceMAC = path[index].value.sharesMACPair
            earlierFrames.formUnion(own)
        }
        var judge = PathJudge(traffic, traits, hasTranslation: translation.exits != nil)
        let verdicts = judge.verdicts(for: path.map(\.value))
        return Dictionary(uniqueKeysWithValues: zip(path.map(\.key), verdicts))
    }

    // MARK: Entries without sampling

    /// Where the same flows come from a known sender, unequal amounts show inexact sampling and not another entry.
    private func mayHaveUnsampledEntry(_ index: Int) -> Bool {
        let port = traffic.sightings[index].port
        guard !verdicts[index].isCounted, traffic.sampling(at: port) != .egress else { return false }
        return traits[port].neighbor == nil || !recurrence[index].isMatched
    }

    /// A larger group of sources shows a smaller excess, but does not locate it.
    private mutating func checkConservation(isNearInterruption: Bool) {
        var conservation = Conservation(traffic, traits, outbound, verdicts)
        conservation.isNearInterruption = isNearInterruption
        var byEntryAgent: [Int: [Range<Int>]] = [:]
        var local: [Int] = []
        var remote: [Int] = []
        for source in traffic.sources {
            let first = traffic.sightings[traits.order[source.lowerBound]]
            if origin(of: first.stream) == .remote { remote += source } else { local += source }
            if isFrequent[source.lowerBound] { byEntryAgent[traffic.agent(of: first), default: []].append(source) }
        }
        for sources in byEntryAgent.values {
            let sightings = sources.flatMap { $0 }
            let unexplained = sightings.filter(mayHaveUnsampledEntry).map { traffic.sightings[$0].volume.packets }
            let excess = min(conservation.excess(ofSources: sources, verdicts), unexplained.reduce(0, +))
            conservation.check(sightings, excess: excess, &verdicts)
        }
        // Distant sources are compared together, by their destinations, which a NAT changes.
        if translation.exits == nil {
            let distant = traffic.sightings.indices.filter { !outbound.isFromSite[$0] }
            let excess = conservation.excess(ofSources: [distant], verdicts)
            if excess > 0 { conservation.check(distant, excess: excess, &verdicts) }
        }
        for group in [local, remote] { conservation.check(group, &verdicts) }
    }
}
