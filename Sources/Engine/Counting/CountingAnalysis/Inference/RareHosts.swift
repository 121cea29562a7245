// Judges the port classes of local sources that have too few samples to be judged one by one. If such sources are
// attached to ports that sample, a known share of them has a sample there too.

internal import Bytes
internal import PacketCounting

struct RareHosts {
    /// Routed sources, and those of them that were also sampled at the port of their host.
    private struct Recapture {
        var sources = 0.0
        var found = 0.0
    }

    private let traffic: SampledTraffic
    private let traits: PortTraits
    /// The share of the attached sources that were sampled more than once.
    private var recaptureRate = 0.0
    private var byPortClass: [Recapture]
    private var byAgent: [Recapture]
    private var overall = Recapture()
    /// The share of the routed packets of rare sources that attached hosts do not explain.
    private var unexplainedShare = 0.0
    /// By agent: all packets, and those that no router has forwarded.
    private var packetsOfAgent: [(all: Double, attached: Double)]
    /// The number of hosts that were sampled again, unchanged, at a port with many more MAC addresses.
    private var bridgedCount = 0
    private var usualMACCount = 1
    /// By port class: how often its rare sources were sampled again at the same port only, and at an earlier one.
    private var resamples: [(here: Int, earlier: Int)]

    /// Up to this share of a port's packets can have an initial TTL by chance, or come from the neighbor itself.
    private static let incidentalShare = 0.1
    /// A leaf that routes receives about as much from its uplinks as from its hosts.
    private static let bridgeShareMin = 0.75
    private static let bridgedCountMin = 3
    /// The share of the expected recaptures below which sources are taken to come from elsewhere.
    private static let recapturedShareMin = 0.2

    init(_ traffic: SampledTraffic, _ traits: PortTraits, _ routingHosts: RoutingHosts, isFrequent: [Bool]) {
        self.traffic = traffic
        self.traits = traits
        byPortClass = Array(repeating: Recapture(), count: traffic.portClasses.count)
        byAgent = Array(repeating: Recapture(), count: traffic.agents.count)
        packetsOfAgent = Array(repeating: (0, 0), count: traffic.agents.count)
        resamples = Array(repeating: (0, 0), count: traffic.portClasses.count)
        findBridges()
        countResamples(isFrequent: isFrequent)
        countRecaptures(routingHosts, isFrequent: isFrequent)
    }

    private mutating func findBridges() {
        var macCounts: [Int] = []
        for portClass in traffic.portClasses where !traffic.ports[portClass.port].repeatsIngress {
            let agent = traffic.ports[portClass.port].agent
            packetsOfAgent[agent].all += portClass.volume.packets
            guard portClass.trafficClass.origin == .attached else { continue }
            packetsOfAgent[agent].attached += portClass.volume.packets
            macCounts.append(traits[portClass.port].macCount)
        }
        if !macCounts.isEmpty { usualMACCount = macCounts.ordered()[macCounts.count / 2] }
        bridgedCount = traffic.sources.count { source in
            let counts = traffic.observations[source].lazy.filter(\.position.isInitial).map { [traits] in
                traits[$0.port].macCount
            }
            return counts.max() ?? 0 > 2 * (counts.min() ?? 0)
        }
    }

    private mutating func countResamples(isFrequent: [Bool]) {
        for source in traffic.sources where !isFrequent[source.lowerBound] {
            let first = traffic.observations[traits.order[source.lowerBound]]
            resamples[first.portClass].here += first.volume.samples - 1
            for index in traits.order[source].dropFirst() {
                resamples[traffic.observations[index].portClass].earlier += 1
            }
        }
    }

    /// Whether its rare sources seem to enter there, even if other sources of the port class come from an earlier port.
    func hasOwnHosts(_ index: Int) -> Bool {
        let portClass = traffic.portClasses[index]
        guard portClass.trafficClass.origin == .attached, !traits[portClass.port].isInner else { return false }
        return resamples[index].here > resamples[index].earlier
    }

    private mutating func countRecaptures(_ routingHosts: RoutingHosts, isFrequent: [Bool]) {
        var attached = (sources: 0.0, packets: 0.0)
        var sampledOnce = Volume()
        var routed = (all: 0.0, rare: 0.0, missed: Volume())
        for source in traffic.sources {
            let first = traffic.observations[traits.order[source.lowerBound]]
            let isLocal = traffic.origin(of: first) == .local
            let isFound = first.position.isInitial || isLocal && routingHosts.verdict(of: first) != nil
            if isFound {
                attached.sources += 1
                attached.packets += first.volume.packets
                if first.volume.samples == 1 { sampledOnce += first.volume }
            }
            for observation in traffic.observations[source] where traffic.origin(of: observation) == .local {
                let isRare = !isFrequent[source.lowerBound]
                guard isFound || isRare, routingHosts.verdict(of: observation) == nil else { continue }
                func count(in recapture: inout Recapture) {
                    recapture.sources += 1
                    if isFound { recapture.found += 1 }
                }
                count(in: &byPortClass[observation.portClass])
                count(in: &byAgent[traffic.agent(of: observation)])
                count(in: &overall)
                routed.all += observation.volume.packets
                if isRare { routed.rare += observation.volume.packets }
                if !isFound { routed.missed += observation.volume }
            }
        }
        guard attached.sources > 0, routed.rare > 0 else { return }
        recaptureRate = 1 - Double(sampledOnce.samples) / attached.sources
        // The hosts without a sample send about as much as those with one (Good-Turing). Their paths may be longer.
        let missedMax = (1 + Self.incidentalShare) * (sampledOnce.packets + 3 * sampledOnce.variance.squareRoot())
        let excess = routed.missed.packets - routed.all * missedMax / attached.packets
        if excess > 3 * routed.missed.variance.squareRoot() { unexplainedShare = excess / routed.rare }
    }

    /// Whether a routed port class's sources only share their network with the attached hosts.
    func comesFromElsewhere(_ index: Int) -> Bool {
        let portClass = traffic.portClasses[index]
        guard portClass.trafficClass.origin == .local else { return portClass.trafficClass.origin == .remote }
        if traffic.agents.count == 1, !traits[portClass.port].isInner { return true }
        let groups = [byPortClass[index], byAgent[traffic.ports[portClass.port].agent], overall]
        let conclusive = groups.first { $0.sources * recaptureRate >= 2 * Double(SampledTraffic.conclusiveSamples) }
        return conclusive.map { $0.found < Self.recapturedShareMin * $0.sources * recaptureRate } ?? false
    }

    /// For a port class that does not come from elsewhere.
    func verdict(of index: Int, flows: FlowRecurrence) -> CountingVerdict {
        let portClass = traffic.portClasses[index]
        let port = traits[portClass.port]
        guard portClass.trafficClass.origin == .attached else {
            return CountingVerdict(isCounted: false, uncertainty: unexplainedShare)
        }
        if port.isTrunk || port.hasSampledUpstream { return .repeated }
        if port.isInner {
            return portClass.volume.packets < Self.incidentalShare * port.volume.packets ? .repeated : .probablyRepeated
        }
        if flows.isMatched, !hasOwnHosts(index) { return .probablyRepeated }
        if mayBeTrunk(portClass) { return port.macCount >= 2 * usualMACCount ? .probablyRepeated : .probablyFirst }
        return portClass.trafficClass.sampling == .egress || flows.isMatched ? .probablyFirst : .first
    }

    /// Whether the port may be a trunk. With one sample of most sources, a trunk looks like a hypervisor's port.
    private func mayBeTrunk(_ portClass: SampledTraffic.PortClass) -> Bool {
        let port = traits[portClass.port]
        let isSparse = port.volume.samples < 2 * port.sourceCount
        guard bridgedCount >= Self.bridgedCountMin, port.macCount > 1, isSparse else { return false }
        let agent = packetsOfAgent[traffic.ports[portClass.port].agent]
        return agent.attached > Self.bridgeShareMin * agent.all || portClass.volume.packets < port.volume.packets
    }
}
