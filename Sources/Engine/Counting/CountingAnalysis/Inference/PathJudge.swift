// Decides which ports on the paths of one source count its packets. The first does. A later one does if the packets
// cannot have passed an earlier one, and is uncertain if they may have.

internal import PacketCounting

/// The packets of a source at a port.
struct PathHop {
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

    /// - Parameter hops: in the order of the paths.
    mutating func verdicts(for hops: [PathHop]) -> [CountingVerdict] {
        earlierAgents = []
        entryAgents = []
        entryPorts = [:]
        return hops.indices.map { index in
            let hop = hops[index]
            let verdict =
                traits[hop.port].graphVerdict ?? (index == 0 ? .first : inferredVerdict(for: hop, after: hops[0]))
            earlierAgents.insert(agent(hop))
            if verdict.isCounted {
                entryAgents.insert(agent(hop))
                entryPorts[hop.port] = verdict
            }
            return verdict
        }
    }

    private func inferredVerdict(for hop: PathHop, after entry: PathHop) -> CountingVerdict {
        let verdict = verdict(for: hop, after: entry)
        return verdict.isCounted && areAcrossTranslation(hop, entry) ? .probablyFirst : verdict
    }

    private func agent(_ hop: PathHop) -> Int { traffic.ports[hop.port].agent }
    private func isFar(_ hop: PathHop) -> Bool { hop.position.routersPassed > Self.nearbyRoutersMax }
    private func isServer(_ hop: PathHop) -> Bool {
        hop.position.isInitial && traffic.sampling(at: hop.port) == .egress
    }

    /// A server that routes for its guests sends the frames that its switch's LAG receives.
    private func isSendingEnd(_ hop: PathHop, of entry: PathHop) -> Bool {
        guard traffic.sampling(at: hop.port) == .egress, traffic.ports[hop.port].lag == nil else { return false }
        guard traffic.sampling(at: entry.port) != .egress, traffic.ports[entry.port].lag != nil else { return false }
        return hop.position == entry.position && hop.sharesMACPair && !hop.flows.isDistinct
    }

    private func repeated(_ hop: PathHop) -> CountingVerdict {
        CountingVerdict(isCounted: false, uncertainty: hop.flows.newShare)
    }

    private func verdict(for hop: PathHop, after entry: PathHop) -> CountingVerdict {
        let port = traits[hop.port]
        if isServer(hop) || isServer(entry) { return verdict(withServer: hop, entry) }
        if isSendingEnd(hop, of: entry) { return repeated(hop) }
        // The ports of a LAG are parallel. Tenants may use one address at several LAGs.
        let peerVerdict = traits.mlagPorts[hop.port].compactMap { entryPorts[$0] }.first
        if let peerVerdict, traffic.ports[hop.port].lag != nil, hop.position == entry.position { return peerVerdict }
        // A NAT gives inbound flows another destination.
        let mayBeTranslated = mayBeTranslated(hop, after: entry)
        if hop.flows.isDistinct, mayBeTranslated { return .probablyRepeated }
        // So does a load balancer.
        if hop.flows.isDistinct {
            return port.isInner && hop.position.routersPassed > entry.position.routersPassed ? .probablyFirst : .first
        }
        if isFedByEarlierHop(hop) { return repeated(hop) }
        if mayFollowMiddlebox(hop, entry) || mayBeOtherTenant(hop, entry) { return .probablyRepeated }
        let isAtDestination = port.isReceiver && !traits[entry.port].isReceiver
        if port.isInner || isAtDestination { return verdict(atInnerPort: hop, after: entry) }
        let hasReturned = hop.flows.isMatched && traffic.ports[hop.port].duplicates != .hairpins
        if let verdict = entryPorts[hop.port], !hasReturned { return verdict }
        let hasSameFrames = hasReturned && hop.sharesMACPair
        if !hasSameFrames, let peerVerdict { return peerVerdict }
        if isFar(entry), port.returnsPackets { return repeated(hop) }
        if hop.position.depth == entry.position.depth
            || port.leadsToHosts && traits.isNextToHost(entry.port, entry.position)
        {
            return verdict(besideEntry: hop, entry)
        }
        if hop.flows.isMatched || entry.position.isInitial { return repeated(hop) }
        if mayBeTranslated { return .probablyRepeated }
        // Another provider, whose path from the source is longer.
        if entryAgents.contains(agent(hop)) { return .first }
        // A border router that does not sample outbound packets makes the port before it look like an exit.
        if port.isExit { return traits[entry.port].isExit ? .first : .probablyFirst }
        return traits.isConfigured ? .probablyFirst : .probablyRepeated
    }

    /// Inbound packets have local destinations only after a NAT, whichever port their TTLs put first.
    private func areAcrossTranslation(_ hop: PathHop, _ entry: PathHop) -> Bool {
        guard hasTranslation, isFar(entry) else { return false }
        return (traits[hop.port].localShare == 0) != (traits[entry.port].localShare == 0)
    }

    private func mayBeTranslated(_ hop: PathHop, after entry: PathHop) -> Bool {
        guard isFar(entry), hop.position != entry.position else { return false }
        let gainsLocalDestinations = traits[entry.port].localShare == 0 && traits[hop.port].localShare > 0.5
        return gainsLocalDestinations && entry.volume.samples >= SampledTraffic.conclusiveSamples
            || hasTranslation && !traits[hop.port].isExit
    }

    /// The ports before and after a transparent firewall have the same frames, like a LAG, but other outputs.
    private func mayFollowMiddlebox(_ hop: PathHop, _ entry: PathHop) -> Bool {
        guard isFar(entry), agent(hop) == agent(entry), hop.sharesMACPair, !hop.flows.isMatched else { return false }
        return traits[hop.port].outputs & traits[entry.port].outputs == 0
    }

    /// A link from the host's switch would have other sources too.
    private func mayBeOtherTenant(_ hop: PathHop, _ entry: PathHop) -> Bool {
        let port = traits[hop.port]
        guard port.isInner, port.sourceCount == 1, !port.hasSampledUpstream, !hop.flows.isMatched else { return false }
        return entry.position.isInitial && hop.position.routersPassed == 1 && traits.hostPortCounts[agent(entry)] > 1
            && hop.volume.samples >= SampledTraffic.conclusiveSamples
    }

    /// Either a server's interfaces count its packets, or its switch ports.
    private func verdict(withServer hop: PathHop, _ entry: PathHop) -> CountingVerdict {
        let isOtherInterface = isServer(hop) && isServer(entry) && !hop.flows.isMatched
        let isOtherHost = hop.position.isInitial && !hop.sharesSourceMAC && !traits[hop.port].isInner
        return isOtherInterface || isOtherHost || hop.flows.isDistinct ? .first : repeated(hop)
    }

    private func isFedByEarlierHop(_ hop: PathHop) -> Bool {
        if traits[hop.port].repeatsOutput { return true }
        // A router sends what it has received.
        let sender = traffic.sampling(at: hop.port) == .egress ? agent(hop) : traits[hop.port].neighbor
        return sender.map(earlierAgents.contains) ?? false
    }

    /// Whether the source has no way around this port and its parallel ones.
    private func isAttachment(_ entry: PathHop) -> Bool {
        let port = traits[entry.port]
        return port.isStatedEdge || !port.isInner && traits.isNextToHost(entry.port, entry.position)
    }

    /// Routers that receive a packet with the same TTL cannot both have had it.
    private func isParallelRouter(_ hop: PathHop, _ entry: PathHop) -> Bool {
        let hasOtherFrames = hop.position.isInitial ? !hop.sharesSourceMAC : !hop.sharesMACPair
        return hop.position.depth == entry.position.depth && hasOtherFrames && !hop.flows.isMatched
    }

    private func verdict(atInnerPort hop: PathHop, after entry: PathHop) -> CountingVerdict {
        // The frames that a switch samples after rewriting them are those that the next one receives.
        let isRewritten = traffic.sampling(at: entry.port) == .forwarded && !entry.position.isInitial && !isFar(entry)
        if isRewritten, isParallelRouter(hop, entry), !hop.sharesSourceMAC { return .probablyFirst }
        if isAttachment(entry) || hop.flows.isMatched { return repeated(hop) }
        let entersAtBorder = isFar(entry) && !traits[entry.port].isInner
        let isSameLAG = agent(hop) == agent(entry) && hop.position.depth == entry.position.depth && isFar(entry)
        if !entersAtBorder, isSameLAG || isParallelRouter(hop, entry) { return .first }
        return isFar(entry) ? repeated(hop) : .probablyRepeated
    }

    /// The ports of an MLAG have about the same sources, and each of its switches has only one peer.
    private func areUnlike(_ hop: PathHop, _ entry: PathHop) -> Bool {
        let hasOtherPeer = traits.mlagPorts.peers[agent(hop)]?.contains(agent(entry)) == false
        let isMuchLarger = traits[hop.port].sourceCount > Self.unlikeSourcesFactor * traits[entry.port].sourceCount
        return hasOtherPeer || isMuchLarger
    }

    private func verdict(besideEntry hop: PathHop, _ entry: PathHop) -> CountingVerdict {
        // The members of a LAG. With the same flows, it is a round-robin bond or a device with several bridges.
        if entryAgents.contains(agent(hop)), hop.position.depth == entry.position.depth {
            // The peer link of an MLAG repeats the frames of its other switch.
            if entryAgents.count > 1, hop.flows.isMatched, hop.sharesMACPair { return repeated(hop) }
            return hop.flows.isMatched ? .probablyFirst : .first
        }
        if isParallelRouter(hop, entry) {
            // Distant sources have equal TTLs by chance. Only outbound packets show that the ports are parallel.
            let lacksOutbound = [hop, entry].contains { traits.hasUnsampledPorts[agent($0)] }
            let hasExit = [hop, entry].contains { traits[$0.port].isExit }
            return isFar(entry) && lacksOutbound && hasExit ? .probablyFirst : .first
        }
        // A flood has the same flows at all borders. So have the two sides of a firewall that leaves TTLs as they are.
        if isFar(entry), hop.position.depth == entry.position.depth, !hop.sharesMACPair {
            return traits[hop.port].isExit && traits[entry.port].isExit ? .first : .probablyFirst
        }
        if hop.position.isInitial, hop.sharesMACPair, !hop.flows.isMatched, areUnlike(hop, entry) {
            return .probablyRepeated
        }
        // A link between the two switches would also carry their other hosts.
        let mayBeMLAG = [hop, entry].allSatisfy {
            traits.hostPortCounts[agent($0)] > 1 && traits[$0.port].leadsToHosts
        }
        let areUnrelated = traits[hop.port].hasNoSampledUpstream && traits[entry.port].hasNoSampledUpstream
        // Egress samples lack what a port receives for outputs without sampling, so its sender may go unrecognized.
        let mayBePartial = [hop, entry].contains { traffic.sampling(at: $0.port) == .forwarded }
        let parallel: CountingVerdict = mayBePartial && !isFar(entry) ? .probablyFirst : .first
        // A bridge between them would preserve the frames, so matching flows are chance.
        let hasOtherGateway = hop.sharesSourceMAC && !hop.sharesMACPair
        if mayBeMLAG || hasOtherGateway, areUnrelated, traits[hop.port].hasOneHost { return parallel }
        // A host may spray a flow over several NICs. With one MAC address, only `Conservation` shows that.
        if hop.flows.isMatched {
            return (mayBeMLAG || hop.position.isInitial) && !hop.sharesSourceMAC ? .probablyRepeated : repeated(hop)
        }
        if mayBeMLAG || traits[hop.port].hasNoSampledUpstream || traits[hop.port].isExit { return parallel }
        // The switches of an MLAG are alike, and a hypervisor and its switch are not.
        let areAlike = (traits.hostPortCounts[agent(hop)] > 1) == (traits.hostPortCounts[agent(entry)] > 1)
        return hop.position.isInitial && areAlike ? .probablyFirst : .probablyRepeated
    }
}
