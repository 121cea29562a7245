// What all sources together show about each port: whether other sampling ports lie before it, and in which order ports
// come that a packet passes with the same TTL.

internal import AgentRecords
internal import Bytes
internal import PacketCounting
internal import SFlow

struct PortTraits {
    struct Port {
        var volume = Volume()
        var sourceCount = 0
        var macCount = 0
        /// The number of packets that have passed at most one router, which may be its own switch.
        var nearbyPackets = 0.0
        var packetsToLocalNetworks = 0.0
        /// The packets of distant sources for destinations that its switch sends to it, as to a one-armed balancer.
        var returnedPackets = 0.0
        /// A bit for each output of its packets.
        var outputs: UInt64 = 0
        /// The agent that sends to it.
        var neighbor: Int?
        /// Whether the port is one of the ``RepeatedOutputs``.
        var repeatsOutput = false
        var statedKind: PortKind?
        /// Whether it is one of the ``TransitPorts``.
        var isTransit = false
        /// Whether it collects the sources of several smaller ports, with the TTLs that they have there.
        var isTrunk = false
        /// Whether it receives packets that an earlier port has sampled, or sends packets that a later one samples.
        var facesSampling = false
        /// Whether packets that leave through it are not sampled again.
        var isExit = false
        /// Whether some of its hosts are seen at no other port before a router.
        var hasOwnHosts = false
        /// Whether none of the other agents that sample its sources sends what it receives.
        var hasNoSampledUpstream = false
        /// Whether it receives tunnels that no router has forwarded, as from a hypervisor.
        var hasTunnelEndpoint = false
        /// Whether its tunnels begin at an agent that has not sampled their packets, as in a query for tunnels.
        var isTunnelEntry = false
        /// Whether sources of the `containerNetworks` enter at the port.
        var hasContainers = false
        /// Whether it is an interface of a server, where paths end.
        var isReceiver = false

        var hasSampledUpstream: Bool { neighbor != nil || repeatsOutput }
        var isStatedEdge: Bool { statedKind?.isEdge == true }
        /// nil for a port that is left to the inference.
        var graphVerdict: CountingVerdict? {
            if isStatedEdge { return .first }
            return isTransit || statedKind == .fabric ? .repeated : nil
        }
        private var seemsInner: Bool { !isTunnelEntry && (isTrunk || facesSampling) }
        var isInner: Bool { graphVerdict.map { !$0.isCounted } ?? (hasSampledUpstream || seemsInner) }
        /// A host has a few addresses and initial TTLs.
        var hasOneHost: Bool { macCount == 1 && sourceCount <= 4 }
        /// Whether the port has as few sources as the port of a hypervisor. Ports with more sources are ordered by
        /// their sizes.
        var isSmall: Bool { sourceCount <= PortTraits.smallPortSourcesMax }
        var returnsPackets: Bool { returnedPackets > PortTraits.returnedShareMin * volume.packets }
        var localShare: Double { packetsToLocalNetworks / volume.packets }
        var leadsToHosts: Bool { !isInner && 2 * nearbyPackets > volume.packets }
    }

    private let traffic: SampledTraffic
    let segments: EthernetSegments
    let transit: PortsByAgent
    var ports: [Port]
    private(set) var mlagPorts = MLAGPeerPorts()
    /// By agent: whether it forwards much to ports whose input it does not sample.
    private(set) var hasUnsampledPorts: [Bool] = []
    private(set) var ranks: [Int] = []
    /// The indices of the observations. Those of each source are in the order of its paths.
    private(set) var order: [Int] = []
    /// By agent: the number of its ports that lead to hosts.
    private(set) var hostPortCounts: [Int] = []
    /// The networks whose sources first appear after one router, at too many ports for a gateway.
    private(set) var containerNetworks: Set<UInt32> = []
    /// Whether all agents are in a configured topology.
    let isConfigured: Bool

    private static let smallPortSourcesMax = 8
    /// A redundant pair of routers or firewalls, each with a LAG of eight ports.
    private static let gatewayPortsMax = 16
    /// A port receives this many times as many sources as each of the ports whose trunk it is.
    private static let trunkFactor = 1.5
    /// Addresses that two hosts use can make a little traffic look repeated.
    private static let repeatedShareMin = 0.02
    private static let returnedShareMin = 0.9
    /// A switch sends up to this share to ports that sample, but receive too little to show it.
    private static let quietOutputShareMax = 0.25

    init(_ traffic: SampledTraffic, _ evidence: CountingEvidence, _ known: KnownPorts) {
        self.traffic = traffic
        ports = Array(repeating: Port(), count: traffic.ports.count)
        segments = EthernetSegments(traffic)
        transit = TransitPorts(known, traffic, isDownsampled: evidence.isDownsampled).ports
        isConfigured = evidence.points.allSatisfy { $0.node != nil }
        countSources()
        findReceivers()
        findUnsampledPorts()
        addLinks(evidence, known)
        mlagPorts = MLAGPeerPorts(traffic, ports: ports)
        let outputs = RepeatedOutputs(traffic, self)
        for port in outputs.ports { ports[port].repeatsOutput = true }
        for port in outputs.portsWithoutSampledUpstream { ports[port].hasNoSampledUpstream = true }
        addRoutersByMAC(isSubset: known.isSubset)
        findTrunksBetweenRouters()
        rank()
        compareWithFirstPorts()
        findContainers()
    }

    /// Call it when the traits of all ports are known.
    mutating func orderPaths() {
        rank()
        for source in traffic.sources where source.count > 1 {
            preferLargest(source)
            preferServer(source)
        }
        hostPortCounts = Array(repeating: 0, count: traffic.agents.count)
        for index in ports.indices where ports[index].leadsToHosts { hostPortCounts[traffic.ports[index].agent] += 1 }
    }

    subscript(port: Int) -> Port { ports[port] }

    private mutating func countSources() {
        var macs: Set<UInt64> = []
        var previous: (source: UInt32, port: Int)?
        let distant = traffic.rows.lazy.filter { $0.packet.position.routersPassed > PathJudge.nearbyRoutersMax }
        let sent = Set(distant.compactMap { row in row.outputPort.map { $0 << 32 | Int(row.packet.destination) } })
        for observation in traffic.observations {
            let port = observation.port
            ports[port].volume += observation.volume
            if observation.position.routersPassed <= 1 { ports[port].nearbyPackets += observation.volume.packets }
            for row in traffic.rows[observation.rows] {
                let packets = row.volume.packets
                let isToLocalNetwork = traffic.localNetworks.contains(row.packet.destinationNetwork)
                if isToLocalNetwork { ports[port].packetsToLocalNetworks += packets }
                if sent.contains(port << 32 | Int(row.packet.destination)) { ports[port].returnedPackets += packets }
                ports[port].outputs |= 1 &<< row.output
            }
            if observation.position.isAtTunnelStart { ports[port].hasTunnelEndpoint = true }
            let current = (traffic.packet(of: observation).source, port)
            guard previous.map({ $0 != current }) ?? true else { continue }
            previous = current
            ports[port].sourceCount += 1
            let mac = traffic.packet(of: observation).sourceMAC
            if macs.insert(UInt64(port) << 32 | UInt64(mac)).inserted { ports[port].macCount += 1 }
        }
    }

    /// A server sends its own packets, and forwards none.
    private mutating func findReceivers() {
        var forwards = Array(repeating: false, count: traffic.agents.count)
        for observation in traffic.observations where traffic.sampling(at: observation.port) != .egress {
            for row in traffic.rows[observation.rows] where row.output != 0 { forwards[traffic.agent(of: row)] = true }
        }
        for portClass in traffic.portClasses where portClass.trafficClass.sampling == .egress {
            let own = traffic.ports[portClass.port]
            guard portClass.trafficClass.origin == .attached, self[portClass.port].hasOneHost else { continue }
            guard let input = own.ingressPort.ifIndex.flatMap({ traffic.port($0, of: own.agent) }) else { continue }
            // A switch that reports no outputs sends a few packets of its own too.
            let isBusy = portClass.volume.samples >= SampledTraffic.conclusiveSamples
            if isBusy, !forwards[own.agent] { ports[input].isReceiver = true }
        }
    }

    private mutating func findUnsampledPorts() {
        var rows = Array(repeating: (all: 0.0, unsampled: 0.0), count: traffic.agents.count)
        for row in traffic.rows where row.output != 0 {
            rows[traffic.agent(of: row)].all += 1
            if row.outputPort == nil { rows[traffic.agent(of: row)].unsampled += 1 }
        }
        hasUnsampledPorts = rows.map { $0.unsampled > Self.quietOutputShareMax * $0.all }
    }

    private mutating func addLinks(_ evidence: CountingEvidence, _ known: KnownPorts) {
        for (index, port) in traffic.ports.enumerated() where port.ingressPort.sampling != .egress {
            guard let ifIndex = port.ingressPort.ifIndex else { continue }
            let agent = traffic.agents[port.agent]
            ports[index].neighbor = known.neighbors[agent]?[ifIndex].flatMap { traffic.indexOfAgent[$0] }
            ports[index].isTransit = transit[agent].includes(ifIndex)
            ports[index].statedKind = known.statedKinds[agent]?[ifIndex]
        }
        // The graph lacks the configured links of agents that no longer report.
        let nodes = evidence.points.compactMap { point in point.node.map { ($0, point.id.agent) } }
        let agentOfNode = Dictionary(nodes, uniquingKeysWith: min)
        for point in evidence.points {
            guard let peer = point.peer.flatMap({ agentOfNode[$0] }), let agent = traffic.indexOfAgent[point.id.agent],
                let port = traffic.port(point.id.source.index, of: agent)
            else { continue }
            ports[port].neighbor = traffic.indexOfAgent[peer]
        }
    }

    /// A router's MAC address names the neighbor long before both ends of the link are known.
    private mutating func addRoutersByMAC(isSubset: Bool) {
        var fromRouters = Array(repeating: 0.0, count: ports.count)
        let firstHops = portsWithoutEarlierSamples()
        // By agent: the packets that it may have put into a tunnel.
        var encapsulable = Array(repeating: 0.0, count: traffic.agents.count)
        for observation in traffic.observations where observation.position.tunnelRoutersPassed == 0 {
            encapsulable[traffic.agent(of: observation)] += observation.volume.packets
        }
        for observation in traffic.observations where !observation.position.isInitial {
            let port = observation.port
            // A switch that only bridges frames to a hypervisor seems to own its MAC address.
            let leadsToHypervisor = self[port].hasNoSampledUpstream && self[port].hasTunnelEndpoint
            guard !leadsToHypervisor, !firstHops[port] else { continue }
            guard let router = segments.router(with: traffic.packet(of: observation).sourceMAC),
                router != traffic.agent(of: observation)
            else { continue }
            let isFromEndpoint = observation.position.isAtTunnelStart && self[port].macCount == 1
            let isEntry = isSubset && isFromEndpoint && 2 * encapsulable[router] < self[port].volume.packets
            if isEntry { ports[port].isTunnelEntry = true }
            guard !isEntry, observation.position.depth > 1 else { continue }
            fromRouters[port] += observation.volume.packets
            if 2 * fromRouters[port] > self[port].volume.packets { ports[port].facesSampling = true }
            if self[port].macCount == 1, !self[port].hasSampledUpstream { ports[port].neighbor = router }
        }
    }

    /// By port: whether it has a few busy sources, which may be guests and which no port has before a router or tunnel.
    private func portsWithoutEarlierSamples() -> [Bool] {
        var isFirst = ports.map { $0.isSmall && $0.volume.samples >= $0.sourceCount + SampledTraffic.conclusiveSamples }
        for source in traffic.sources {
            let isAttached = traffic.observations[source].contains(where: \.position.isInitial)
            for one in traffic.observations[source] where isAttached || !traffic.mayBeAtFirstSwitch(one) {
                isFirst[one.port] = false
            }
        }
        return isFirst
    }

    /// As at an internet exchange, where the sources are distant but the routers' MAC addresses recur.
    private mutating func findTrunksBetweenRouters() {
        let routed = traffic.observations.filter {
            $0.position.routersPassed > 0 && traffic.sampling(at: $0.port) == .ingress
        }
        var ownPort: [UInt64: Int] = [:]
        for observation in routed where self[observation.port].macCount == 1 {
            ownPort[traffic.packet(of: observation).macPair] = observation.port
        }
        var feeder: [Int: Int] = [:]
        for observation in routed where self[observation.port].macCount > 1 {
            guard let own = ownPort[traffic.packet(of: observation).macPair],
                traffic.ports[own].agent != traffic.agent(of: observation)
            else { continue }
            if feeder.updateValue(own, forKey: observation.port) ?? own != own {
                ports[observation.port].isTrunk = true
            }
        }
    }

    /// A host's port has fewer MAC addresses than a trunk, and all of the host's packets.
    private mutating func rank() {
        let keys = ports.indices.map { index in
            let port = ports[index]
            let isServer = traffic.ports[index].ingressPort.sampling == .egress
            let drawbacks = [
                !port.isStatedEdge, port.hasSampledUpstream, port.isTrunk, port.isInner, port.isReceiver, !port.isExit,
                isServer, !port.hasOwnHosts,
            ]
            let tier = drawbacks.reduce(0) { $0 << 1 | ($1 ? 1 : 0) }
            return (tier, port.macCount, port.hasOneHost ? port.sourceCount : .max, -port.volume.packets, index)
        }
        ranks = Array(repeating: 0, count: ports.count)
        for (rank, key) in keys.sorted(by: <).enumerated() { ranks[key.4] = rank }
        order = Array(traffic.observations.indices)
        for source in traffic.sources where source.count > 1 { order.replaceSubrange(source, with: path(of: source)) }
    }

    private func path(of source: Range<Int>) -> [Int] {
        let observations = traffic.observations[source]
        let isFar = observations.allSatisfy { $0.position.routersPassed > PathJudge.nearbyRoutersMax }
        let tunnelEntries = observations.filter {
            $0.position.tunnelTTL != nil && traffic.mayBeAtFirstSwitch($0) && !self[$0.port].isInner
        }
        let entersBridgedTunnel = tunnelEntries.contains { $0.position.depth == 1 }
        let lastEntry = tunnelEntries.map(\.position).min()
        func position(_ observation: SampledTraffic.SourceObservation) -> PathPosition {
            guard self[observation.port].isInner else { return observation.position }
            // A distant source or a guest may enter with several TTLs, which later ports have together.
            let spansEntry = lastEntry.map { observation.lastPosition < $0 && $0 < observation.position } ?? false
            if isFar || spansEntry { return observation.lastPosition }
            let isDecapsulated = entersBridgedTunnel && observation.position.isInitial
            return isDecapsulated ? observation.position.decapsulated : observation.position
        }
        let keys = source.map { (-Int(position(observations[$0]).rawValue), ranks[observations[$0].port], index: $0) }
        return keys.sorted { $0 < $1 }.map(\.index)
    }

    private mutating func compareWithFirstPorts() {
        var repeated = Array(repeating: Volume(), count: ports.count)
        var feeder = [Int?](repeating: nil, count: ports.count)
        for source in traffic.sources {
            let path = order[source].map { traffic.observations[$0] }
            let first = path[0]
            guard traffic.packet(of: first).hasHeader, isNextToHost(first.port, first.position) else { continue }
            // A hypervisor, or a switch that samples on egress, routes some of a host's packets and bridges others.
            let lastAtEntry = path.lazy.filter { $0.port == first.port }.map(\.lastPosition).min() ?? first.position
            var isAlone = true
            for later in path where later.port != first.port {
                if mlagPorts[first.port].contains(later.port) {
                    isAlone = false
                    continue
                }
                let mayBeGuest = !first.position.isInitial && later.position.tunnelTTL != nil
                let isHairpin = traffic.rows[later.rows].allSatisfy(traffic.isHairpin)
                let isForwarded = traffic.sampling(at: later.port) == .forwarded
                let mayBeRewritten = isForwarded || isHairpin || first.position.tunnelTTL != nil || mayBeGuest
                let mayBeEntry =
                    later.position >= lastAtEntry
                    || mayBeRewritten && later.position.isWithinOneDevice(of: first.position)
                guard mayBeEntry else {
                    repeated[later.port] += later.volume
                    continue
                }
                isAlone = false
                let isLarger =
                    Double(self[later.port].sourceCount) >= Self.trunkFactor * Double(self[first.port].sourceCount)
                guard isLarger else { continue }
                if feeder[later.port] ?? first.port != first.port { ports[later.port].isTrunk = true }
                feeder[later.port] = first.port
            }
            if isAlone, first.volume.samples >= 2 * SampledTraffic.conclusiveSamples {
                ports[first.port].hasOwnHosts = true
            }
        }
        for index in ports.indices where repeated[index].packets > Self.repeatedShareMin * self[index].volume.packets {
            ports[index].facesSampling = true
        }
    }

    private mutating func findContainers() {
        var entryPorts: [UInt32: Set<Int>] = [:]
        for source in traffic.sources {
            let first = traffic.observations[order[source.lowerBound]]
            guard first.position.routersPassed == 1, !self[first.port].isInner else { continue }
            entryPorts[traffic.packet(of: first).sourceNetwork, default: []].insert(first.port)
        }
        for (network, entries) in entryPorts where entries.count > Self.gatewayPortsMax {
            containerNetworks.insert(network)
            for port in entries { ports[port].hasContainers = true }
        }
    }

    /// Some switches report the TTL after routing, and a hypervisor routes for its guests.
    func isNextToHost(_ port: Int, _ position: PathPosition) -> Bool {
        let mayBeRouted = self[port].hasOneHost || self[port].hasTunnelEndpoint || self[port].hasContainers
        return position.routersPassed <= (mayBeRouted ? 1 : 0)
    }

    /// A quiet link between switches can have fewer MAC addresses than a hypervisor's port, but not all of its packets.
    private mutating func preferLargest(_ source: Range<Int>) {
        var before = Volume()
        for position in source {
            let observation = traffic.observations[order[position]]
            let isSwitchPort = traffic.sampling(at: observation.port) != .egress
            let port = self[observation.port]
            guard observation.position.isInitial, !port.isInner, !port.isStatedEdge else { return }
            if isSwitchPort, before.samples > 0, observation.volume.exceeds(before, deviations: 3) {
                order.swapAt(source.lowerBound, position)
            }
            before += observation.volume
        }
    }

    /// A server's agent has all of its packets. Its switch ports count them instead only if they have all of them too.
    private mutating func preferServer(_ source: Range<Int>) {
        let observations = traffic.observations
        let own = order[source].filter { traffic.isAtServer(observations[$0]) }
        guard !own.isEmpty, !self[observations[order[source.lowerBound]].port].isStatedEdge else { return }
        let others = order[source].filter { !traffic.isAtServer(observations[$0]) }
        let attached = others.filter { observations[$0].position.isInitial && !self[observations[$0].port].isInner }
        let hasOwnPorts = attached.count >= own.count && attached.allSatisfy { self[observations[$0].port].hasOneHost }
        let hasMore = traffic.volume(of: own).exceeds(traffic.volume(of: attached), deviations: 3)
        guard !hasOwnPorts || hasMore else { return }
        order.replaceSubrange(source, with: own + others)
    }
}
