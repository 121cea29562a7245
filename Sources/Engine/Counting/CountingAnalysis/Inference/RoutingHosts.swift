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
        /// The sources at ports that are already known to repeat others.
        var atInnerPorts = 0.0

        var share: Double { found / max(1, sources) }

        mutating func add(isFound: Bool, at port: PortTraits.Port) {
            sources += 1
            if isFound { found += 1 }
            if port.isInner { atInnerPorts += 1 }
        }
    }

    /// The observations at possible entries that are judged together. Egress samples of one traffic class may be
    /// from a hypervisor or from the switch after it, which only their depth tells apart.
    private struct Group: Hashable {
        let classNumber: Int
        let depth: Int
    }

    private let traffic: SampledTraffic
    private let traits: PortTraits
    private var inFabric = Recapture()
    private var atCandidates: [Group: Recapture] = [:]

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
                let port = traits[observation.port]
                let isFound = hasEntry && precedes(first, observation.position)
                if !mayBeEntry(observation) {
                    inFabric.add(isFound: isFound, at: port)
                } else if !port.hasSampledUpstream {
                    atCandidates[group(of: observation), default: Recapture()].add(isFound: isFound, at: port)
                }
            }
        }
    }

    /// For a rare source; nil unless it enters at this port.
    func verdict(of observation: SampledTraffic.SourceObservation) -> CountingVerdict? {
        let isRouted = !observation.position.isInitial
        guard isRouted, mayBeEntry(observation), !traits[observation.port].isInner else { return nil }
        let candidates = atCandidates[group(of: observation)] ?? Recapture()
        let undecided = candidates.sources - candidates.atInnerPorts
        guard undecided * inFabric.share >= Self.dueSourcesMin else { return nil }
        // Inner ports account for most of the repeated sources, and do not count in any case.
        let repeatedShare = (candidates.found / inFabric.share - candidates.atInnerPorts) / undecided
        guard repeatedShare <= Self.repeatedShareMax else { return nil }
        return CountingVerdict(isCounted: true, uncertainty: repeatedShare)
    }

    private func mayBeEntry(_ observation: SampledTraffic.SourceObservation) -> Bool {
        !traits[observation.port].isTransit && traffic.mayBeAtFirstSwitch(observation)
    }

    /// A hypervisor bridges some packets of a guest and routes others, so they enter with several TTLs.
    private func precedes(_ first: SampledTraffic.SourceObservation, _ other: PathPosition) -> Bool {
        guard first.position > other else { return false }
        guard traits[first.port].hasTunnelEndpoint, !first.position.isInitial else { return true }
        return other.routersPassed > 1 || other.tunnelRoutersPassed > 0
    }

    private func group(of observation: SampledTraffic.SourceObservation) -> Group {
        Group(
            classNumber: traffic.portClasses[observation.portClass].trafficClass.number,
            depth: observation.position.depth)
    }
}
