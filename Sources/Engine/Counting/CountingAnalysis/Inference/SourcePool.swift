// Judges sources together, as if they were one: those with too few samples, and those whose TTLs are scattered.

internal import Bytes
internal import PacketCounting

struct SourcePool {
    /// The pool's packets at one port, and in one kind of tunnel.
    private struct Member {
        var hop: PathHop
        /// The port class of the first observation, which breaks ties.
        var portClass: Int
        var observations: [Int] = []
        var frames: Set<UInt64> = []
        var ttls = TTLDistribution()
        /// Whether the TTLs allow both that the port is parallel to the first one, and that it follows it.
        var isUndecided = false
        /// Whether the first port has some of its flows, and these take one path each.
        var hasEntryFlows = false
    }

    private let traffic: SampledTraffic
    private let traits: PortTraits
    /// In the order of the paths.
    private var path: [Member] = []

    /// - Parameters:
    ///   - isDistant: whether the sources are outside the site, and so at many distances.
    ///   - flows: by port class.
    init(
        _ observations: [Int], isDistant: Bool, flows: [FlowRecurrence], _ traffic: SampledTraffic, _ traits: PortTraits
    ) {
        self.traffic = traffic
        self.traits = traits
        // The origin of a scattered source's packets is chance too, so it does not divide a port.
        let groups: [Int: [Int]] = Dictionary(grouping: observations) { index in
            let portClass: SampledTraffic.PortClass = traffic.portClasses[traffic.observations[index].portClass]
            let tunnel = Int(portClass.trafficClass.tunnel.rawValue)
            return isDistant
                ? portClass.port * TrafficClass.Tunnel.allCases.count + tunnel : traffic.observations[index].portClass
        }
        func key(_ one: Member) -> (Int, Int, Int, Int) {
            (traits[one.hop.port].isInner ? 1 : 0, one.hop.position.depth, traits.ranks[one.hop.port], one.portClass)
        }
        path = groups.values.map { member($0, isDistant: isDistant, flows: flows) }.ordered { key($0) < key($1) }
        if isDistant, path.count > 1 { orderByDistributions() }
        compareFrames()
    }

    /// Sets the verdicts of its observations.
    func judge(hasTranslation: Bool, into verdicts: inout [CountingVerdict?]) {
        var judge = PathJudge(traffic, traits, hasTranslation: hasTranslation)
        for (member, verdict) in zip(path, judge.verdicts(for: path.map(\.hop))) {
            let allowed: CountingVerdict = allowingForChance(verdict, at: member)
            for index in member.observations { verdicts[index] = allowed }
        }
    }

    private func member(_ observations: [Int], isDistant: Bool, flows: [FlowRecurrence]) -> Member {
        let first: SampledTraffic.SourceObservation = traffic.observations[observations[0]]
        let hop = PathHop(
            port: first.port, position: first.position, volume: Volume(), flows: FlowRecurrence(),
            sharesSourceMAC: false, sharesMACPair: false)
        var member = Member(hop: hop, portClass: first.portClass, observations: observations)
        var portClasses: Set<Int> = []
        for observation in observations.lazy.map({ traffic.observations[$0] }) {
            member.hop.volume += observation.volume
            if observation.position.depth < member.hop.position.depth { member.hop.position = observation.position }
            member.frames.insert(traffic.packet(of: observation).macPair)
            if isDistant { member.ttls.add(observation, of: traffic) }
            portClasses.insert(observation.portClass)
        }
        for portClass in portClasses.ordered() { member.hop.flows += flows[portClass] }
        return member
    }

    /// Replaces the positions, which are those of the nearest samples, by what all samples show.
    private mutating func orderByDistributions() {
        let isInner: Bool = traits[path[0].hop.port].isInner
        let rivals: Range<Int> = 0..<path.count { traits[$0.hop.port].isInner == isInner }
        let first: Int = rivals.reduce(0) { path[$0].ttls.order(after: path[$1].ttls) == .later ? $1 : $0 }
        path.insert(path.remove(at: first), at: 0)
        let entry: Member = path[0]
        for index in path.indices.dropFirst() {
            let order: TTLDistribution.Order = path[index].ttls.order(after: entry.ttls)
            if order == .later, path[index].hop.position.depth <= entry.hop.position.depth {
                path[index].hop.position = entry.hop.position.afterRouter
            }
            guard rivals.contains(index) else { continue }
            if order != .later { path[index].hop.position = entry.hop.position }
            if path[index].hop.flows.isMatched, !entry.ttls.hasSteadyFlows { path[index].hop.flows = FlowRecurrence() }
            path[index].isUndecided = order == .unknown
            path[index].hasEntryFlows = path[index].hop.flows.isMatched
        }
    }

    private mutating func compareFrames() {
        var earlier: Set<UInt64> = []
        for index in path.indices {
            let isShared: Bool = !path[index].frames.isDisjoint(with: earlier)
            path[index].hop.sharesMACPair = isShared
            path[index].hop.sharesSourceMAC = isShared
            earlier.formUnion(path[index].frames)
        }
    }

    /// An undecided port was judged as if it had the TTLs of the first one.
    private func allowingForChance(_ verdict: CountingVerdict, at member: Member) -> CountingVerdict {
        let (port, entry) = (member.hop.port, path[0].hop.port)
        guard member.isUndecided, verdict.isCounted, !member.hop.flows.isDistinct else { return verdict }
        let areBorders: Bool = traits[port].isExit && traits[entry].isExit
        guard !areBorders, traffic.ports[port].agent != traffic.ports[entry].agent else { return verdict }
        return member.hasEntryFlows ? .probablyRepeated : .probablyFirst
    }
}
