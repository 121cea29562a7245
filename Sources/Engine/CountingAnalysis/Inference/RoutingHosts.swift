// A host that routes for its containers, or puts their packets into a tunnel, sends with the same TTLs as a switch. If
// its port has no link, its packets count. But the link may just be unknown, and the few samples of one port cannot
// show that. Those of all such ports can: in the fabric, a certain share of the sources was also sampled earlier, and
// at the ports of hosts none was.

internal import PacketCounting

struct RoutingHosts {
    /// Sources at ports, and those of them that an earlier port has too.
    private struct Recapture {
        var sources = 0.0
        var found = 0.0

        var share: Double { found / max(1, sources) }

        mutating func add(isFound: Bool) {
            sources += 1
            if isFound { found += 1 }
        }
    }

    private let traffic: SampledTraffic
    private let traits: PortTraits
    private var inFabric = Recapture()
    /// By traffic class.
    private var atCandidates = TrafficClass.all.map { _ in Recapture() }

    /// The sources that would have been found if all were repeated.
    private static let dueSourcesMin = 12.0
    /// With more, too many links are unknown.
    private static let repeatedShareMax = 0.5

    init(_ traffic: SampledTraffic, _ traits: PortTraits, isFrequent: [Bool]) {
        self.traffic = traffic
        self.traits = traits
        for source in traffic.sources where !isFrequent[source.lowerBound] {
            let first = traffic.observations[traits.order[source.lowerBound]]
            let hasEntry = mayBeEntry(first)
            for observation in traffic.observations[source] where !observation.position.isInitial {
                let isFound = hasEntry && first.position > observation.position
                if !mayBeEntry(observation) {
                    inFabric.add(isFound: isFound)
                } else if traits[observation.port].neighbor == nil {
                    atCandidates[classNumber(of: observation)].add(isFound: isFound)
                }
            }
        }
    }

    /// For a rare source; nil unless it enters at this port.
    func verdict(of observation: SampledTraffic.SourceObservation) -> CountingVerdict? {
        guard !observation.position.isInitial, mayBeEntry(observation), !traits[observation.port].isInner else {
            return nil
        }
        let candidates = atCandidates[classNumber(of: observation)]
        let due = candidates.sources * inFabric.share
        guard due >= Self.dueSourcesMin, candidates.found <= Self.repeatedShareMax * due else { return nil }
        return CountingVerdict(isCounted: true, uncertainty: candidates.found / due)
    }

    private func mayBeEntry(_ observation: SampledTraffic.SourceObservation) -> Bool {
        !traits[observation.port].isTransit && traffic.mayBeAtFirstSwitch(observation)
    }

    private func classNumber(of observation: SampledTraffic.SourceObservation) -> Int {
        traffic.portClasses[observation.portClass].trafficClass.number
    }
}
