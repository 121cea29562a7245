// Decides which ports on the paths of one source count its packets. The first does. A later one does if the packets
// cannot have passed an earlier one, and is uncertain if they may have.

/// The packets of a source at a port.
struct PathStop {
    let port: Int
    var position: PathPosition
    var volume: Volume
    var flows: FlowRecurrence
    var sharesSourceMAC: Bool
    var sharesMACPair: Bool
}

struct PathJudge {
    private let traffic: SampledTraffic
    private let traits: PortTraits
    private let hasTranslation: Bool
    private var earlierAgents: Set<Int> = []
    private var entryAgents: Set<Int> = []
    private var entryPorts: [Int: CountingVerdict] = [:]

    /// A source beyond this many routers is outside the site, which has only a few ways in.
    static let nearbyRoutersMax = 3
    private static let unlikeSourcesFactor = 8

    /// - Parameter hasTranslation: whether the network may have a NAT.
    init(_ traffic: SampledTraffic, _ traits: PortTraits, hasTranslation: Bool) {
        self.traffic = traffic
        self.traits = traits
        self.hasTranslation = hasTranslation
    }

    /// - Parameter stops: in the order of the paths.
    mutating func verdicts(for stops: [PathStop]) -> [CountingVerdict] {
        earlierAgents = []
        entryAgents = []
        entryPorts = [:]
        return stops.indices.map { index in
            let stop = stops[index]
            let verdict =
                traits[stop.port].graphVerdict ?? (index == 0 ? .first : inferredVerdict(for: stop, after: stops[0]))
            earlierAgents.insert(agent(stop))
            if verdict.isCounted {
                entryAgents.insert(agent(stop))
                entryPorts[stop.port] = verdict
            }
            return verdict
        }
    }

    private func inferredVerdict(for stop: PathStop, after entry: PathStop) -> CountingVerdict {
        let verdict = verdict(for: stop, after: entry)
        return verdict.isCounted && areAcrossTranslation(stop, entry) ? .probablyFirst : verdict
    }

    private func agent(_ stop: PathStop) -> Int { traffic.ports[stop.port].agent }
    private func isFar(_ stop: PathStop) -> Bool { stop.position.routersPassed > Self.nearbyRoutersMax }
    private func isServer(_ stop: PathStop) -> Bool {
        stop.position.isInitial && traffic.sampling(at: stop.port) == .egress
    }

    private func repeated(_ stop: PathStop) -> CountingVerdict {
        CountingVerdict(isCounted: false, uncertainty: stop.flows.newShare)
    }

    private func verdict(for stop: PathStop, after entry: PathStop) -> CountingVerdict {
        let port = traits[stop.port]

        if isServer(stop) || isServer(entry) { return verdict(withServer: stop, entry) }
        // A NAT gives inbound flows another destination.
        let mayBeTranslated = mayBeTranslated(stop, after: entry)
        if stop.flows.isDistinct, mayBeTranslated { return .probablyRepeated }
        // So does a load balancer.
        if stop.flows.isDistinct {
            return port.isInner && stop.position.routersPassed > entry.position.routersPassed ? .probablyFirst : .first
        }
        if isFedByEarlierStop(stop) { return repeated(stop) }
        if mayFollowMiddlebox(stop, entry) || mayBeOtherTenant(stop, entry) { return .probablyRepeated }
        let isAtDestination = port.isReceiver && !traits[entry.port].isReceiver
        if port.isInner || isAtDestination { return verdict(atInnerPort: stop, after: entry) }
        let hasReturned = stop.flows.isMatched && !traffic.doubledHairpins.contains(stop.port)
        if let verdict = entryPorts[stop.port], !hasReturned { return verdict }
        let hasSameFrames = hasReturned && stop.sharesMACPair
        if !hasSameFrames, traits.twins[entry.port].contains(stop.port) { return .first }
        if stop.position.depth == entry.position.depth
            || port.leadsToHosts && traits.isNextToHost(entry.port, entry.position)
        {
            return verdict(besideEntry: stop, entry)
        }
        if stop.flows.isMatched || entry.position.isInitial { return repeated(stop) }
        if mayBeTranslated { return .probablyRepeated }
        // Another provider, whose path from the source is longer.
        if entryAgents.contains(agent(stop)) { return .first }
        // A border router that does not sample outbound packets makes the port before it look like an exit.
        if port.isExit { return traits[entry.port].isExit ? .first : .probablyFirst }
        return traits.isConfigured ? .probablyFirst : .probablyRepeated
    }

    /// Inbound packets have local destinations only after a NAT, whichever port their TTLs put first.
    private func areAcrossTranslation(_ stop: PathStop, _ entry: PathStop) -> Bool {
        guard hasTranslation, isFar(entry) else { return false }
        return (traits[stop.port].localShare == 0) != (traits[entry.port].localShare == 0)
    }

    private func mayBeTranslated(_ stop: PathStop, after entry: PathStop) -> Bool {
        guard isFar(entry), stop.position != entry.position else { return false }
        let gainsLocalDestinations = traits[entry.port].localShare == 0 && traits[stop.port].localShare > 0.5
        return gainsLocalDestinations && entry.volume.samples >= SampledTraffic.conclusiveSamples
            || hasTranslation && !traits[stop.port].isExit
    }

    /// The ports before and after a transparent firewall have the same frames, like a LAG, but other outputs.
    private func mayFollowMiddlebox(_ stop: PathStop, _ entry: PathStop) -> Bool {
        guard isFar(entry), agent(stop) == agent(entry), stop.sharesMACPair, !stop.flows.isMatched else { return false }
        return traits[stop.port].outputs & traits[entry.port].outputs == 0
    }

    /// A link from the host's switch would have other sources too.
    private func mayBeOtherTenant(_ stop: PathStop, _ entry: PathStop) -> Bool {
        let port = traits[stop.port]
        guard port.isInner, port.sourceCount == 1, port.neighbor == nil, !stop.flows.isMatched else { return false }
        return entry.position.isInitial && stop.position.routersPassed == 1 && traits.hostPortCounts[agent(entry)] > 1
            && stop.volume.samples >= SampledTraffic.conclusiveSamples
    }

    /// Either a server's interfaces count its packets, or its switch ports.
    private func verdict(withServer stop: PathStop, _ entry: PathStop) -> CountingVerdict {
        let isOtherInterface = isServer(stop) && isServer(entry) && !stop.flows.isMatched
        let isOtherHost = stop.position.isInitial && !stop.sharesSourceMAC && !traits[stop.port].isInner
        return isOtherInterface || isOtherHost || stop.flows.isDistinct ? .first : repeated(stop)
    }

    private func isFedByEarlierStop(_ stop: PathStop) -> Bool {
        // A router sends what it has received.
        let sender = traffic.sampling(at: stop.port) == .egress ? agent(stop) : traits[stop.port].neighbor
        return sender.map(earlierAgents.contains) ?? false
    }

    /// Whether the source has no way around this port and its parallel ones.
    private func isAttachment(_ entry: PathStop) -> Bool {
        let port = traits[entry.port]
        return port.isStatedEdge || !port.isInner && traits.isNextToHost(entry.port, entry.position)
    }

    /// Routers that receive a packet with the same TTL cannot both have had it.
    private func isParallelRouter(_ stop: PathStop, _ entry: PathStop) -> Bool {
        let hasOtherFrames = stop.position.isInitial ? !stop.sharesSourceMAC : !stop.sharesMACPair
        return stop.position.depth == entry.position.depth && hasOtherFrames && !stop.flows.isMatched
    }

    private func verdict(atInnerPort stop: PathStop, after entry: PathStop) -> CountingVerdict {
        // The frames that a switch samples after rewriting them are those that the next one receives.
        let isRewritten = traffic.sampling(at: entry.port) == .forwarded && !entry.position.isInitial && !isFar(entry)
        if isRewritten, isParallelRouter(stop, entry), !stop.sharesSourceMAC { return .probablyFirst }
        if isAttachment(entry) || stop.flows.isMatched { return repeated(stop) }
        let entersAtBorder = isFar(entry) && !traits[entry.port].isInner
        let isSameLAG = agent(stop) == agent(entry) && stop.position.depth == entry.position.depth && isFar(entry)
        if !entersAtBorder, isSameLAG || isParallelRouter(stop, entry) { return .first }
        return isFar(entry) ? repeated(stop) : .probablyRepeated
    }

    /// The ports of an MLAG have about the same sources, and each of its switches has only one peer.
    private func areUnlike(_ stop: PathStop, _ entry: PathStop) -> Bool {
        let hasOtherPeer = traits.twins.peers[agent(stop)]?.contains(agent(entry)) == false
        let isMuchLarger = traits[stop.port].sourceCount > Self.unlikeSourcesFactor * traits[entry.port].sourceCount
        return hasOtherPeer || isMuchLarger
    }

    private func verdict(besideEntry stop: PathStop, _ entry: PathStop) -> CountingVerdict {
        // The members of a LAG. With the same flows, it is a round-robin bond or a device with several bridges.
        if entryAgents.contains(agent(stop)), stop.position.depth == entry.position.depth {
            // The peer link of an MLAG repeats the frames of its other switch.
            if entryAgents.count > 1, stop.flows.isMatched, stop.sharesMACPair { return repeated(stop) }
            return stop.flows.isMatched ? .probablyFirst : .first
        }
        if isParallelRouter(stop, entry) {
            // Distant sources have equal TTLs by chance. Only outbound packets show that the ports are parallel.
            let lacksOutbound = [stop, entry].contains { traits.hasUnsampledPorts[agent($0)] }
            let hasExit = [stop, entry].contains { traits[$0.port].isExit }
            return isFar(entry) && lacksOutbound && hasExit ? .probablyFirst : .first
        }
        if stop.position.isInitial, stop.sharesMACPair, !stop.flows.isMatched, areUnlike(stop, entry) {
            return .probablyRepeated
        }
        // A link between the two switches would also carry their other hosts.
        let mayBeMLAG = [stop, entry].allSatisfy {
            traits.hostPortCounts[agent($0)] > 1 && traits[$0.port].leadsToHosts
        }
        let areUnrelated = traits[stop.port].isUnfed && traits[entry.port].isUnfed
        // Egress samples lack what a port receives for outputs without sampling, so its sender may go unrecognized.
        let mayBePartial = [stop, entry].contains { traffic.sampling(at: $0.port) == .forwarded }
        let parallel: CountingVerdict = mayBePartial && !isFar(entry) ? .probablyFirst : .first
        // A bridge between them would preserve the frames, so matching flows are chance.
        let hasOtherGateway = stop.sharesSourceMAC && !stop.sharesMACPair
        if mayBeMLAG || hasOtherGateway, areUnrelated, traits[stop.port].hasOneHost { return parallel }
        // A host may spray a flow over several NICs. With one MAC address, only `Conservation` shows that.
        if stop.flows.isMatched {
            return (mayBeMLAG || stop.position.isInitial) && !stop.sharesSourceMAC ? .probablyRepeated : repeated(stop)
        }
        if mayBeMLAG || traits[stop.port].isUnfed || traits[stop.port].isExit { return parallel }
        // The switches of an MLAG are alike, and a hypervisor and its switch are not.
        let areAlike = (traits.hostPortCounts[agent(stop)] > 1) == (traits.hostPortCounts[agent(entry)] > 1)
        return stop.position.isInitial && areAlike ? .probablyFirst : .probablyRepeated
    }
}
