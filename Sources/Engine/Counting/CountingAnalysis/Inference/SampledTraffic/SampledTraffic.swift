// The first step of the inference: the evidence as tables that the later steps refer to by index, without the
// duplicates that arise within one device. Sorting makes the indices of ports, port classes and observations
// independent of the order in which the evidence was collected.
//
//     agent <- port <- port class <- observation -> rows
//                                    ^
//                                    source

internal import Bytes
internal import PacketCounting
internal import Vectors

struct SampledTraffic {
    /// The agents' addresses, in ascending order.
    let agents: [IPAddress]
    let indexOfAgent: [IPAddress: Int]
    /// The hashes of the networks whose hosts are attached to sampled ports.
    let localNetworks: Set<UInt32>
    /// The hashes of the subnets of `localNetworks` whose hosts are attached to switches outside the query.
    let foreignSubnets: Set<UInt32>
    /// The ports that have samples, sorted by agent, interface and sampling direction.
    private(set) var ports: [Port]
    /// The port classes that have samples, sorted by port and traffic class.
    let portClasses: [PortClass]
    /// The sampled flows, sorted by source, port class, destination and flow.
    private(set) var rows: [Row]
    /// The observations, sorted by source and port class.
    private(set) var observations: [SourceObservation] = []
    /// The indices into `observations` of each source address.
    private(set) var sources: [Range<Int>] = []
    /// Whether an agent is a NAT. Its translated packets are duplicates, so the later steps do not see them.
    private(set) var hasTranslatingAgent: Bool = false

    /// The number of expected samples from which their absence shows that a port does not sample the packets. Chance
    /// explains it with a probability of e^-6, which is less than 0.3 %.
    static let conclusiveSamples = 6

    init(_ evidence: CountingEvidence, _ known: KnownPorts) {
        agents = Set(evidence.points.map(\.id.agent)).ordered()
        indexOfAgent = Dictionary(uniqueKeysWithValues: zip(agents, agents.indices))
        localNetworks = evidence.localNetworks()
        foreignSubnets = known.isSubset ? evidence.foreignSubnets(of: localNetworks) : []

        let classifier = PortClassifier(
            agents: agents, indexOfAgent: indexOfAgent, localNetworks: localNetworks, foreignSubnets: foreignSubnets,
            known: known)
        (ports, portClasses, rows) = classifier.classify(evidence)
        removeDuplicates()
        rows = Self.sortedBySource(rows)
        (observations, sources) = groupRowsBySource()
        for index in ScatteredSources.all(in: self).joined() {
            observations[index].isScattered = true
            observations[index].position = ScatteredSources.position
            observations[index].lastPosition = ScatteredSources.position
        }
    }

    /// Leaves one sample's worth of each packet that a device has sampled both on ingress and on egress.
    private mutating func removeDuplicates() {
        let repeatingPorts: [Int] = EgressDuplicates.ports(in: self)
        guard !repeatingPorts.isEmpty else { return }
        for port in repeatingPorts { ports[port].duplicates = .allSamples }

        // The egress samples show which ports sample in both directions, so they are removed last.
        halveHairpins(at: DoubledHairpins.ports(in: self))
        hasTranslatingAgent = findsTranslatedDuplicates()
        rows.removeAll { [ports, portClasses] row in ports[portClasses[row.portClass].port].repeatsIngress }
    }

    /// A public address receives packets, but is the source only of egress samples.
    private func findsTranslatedDuplicates() -> Bool {
        var senders: [UInt32: Int] = [:]
        for row in rows where port(of: row).repeatsIngress && row.packet.isFromNearby {
            senders[row.packet.sender, default: 0] += row.volume.samples
        }
        var busy: Set<UInt32> = Set(senders.filter { $0.value >= 3 * Self.conclusiveSamples }.keys)
        for row in rows where !busy.isEmpty && !port(of: row).repeatsIngress { busy.remove(row.packet.sender) }
        return !busy.isEmpty && rows.contains { busy.contains($0.packet.destination) }
    }

    /// The two samples of a hairpin look alike, so neither can be removed.
    private mutating func halveHairpins(at doubledPorts: [Int]) {
        guard !doubledPorts.isEmpty else { return }
        for port in doubledPorts { ports[port].duplicates = .hairpins }
        for index in rows.indices where isHairpin(rows[index]) {
            guard port(of: rows[index]).duplicates == .hairpins else { continue }
            rows[index].amount.packets /= 2
        }
    }
}

// MARK: Lookups

extension SampledTraffic {
    func agent(of observation: SourceObservation) -> Int { ports[observation.port].agent }
    func agent(of row: Row) -> Int { Int(row.agent) }
    func portIndex(of row: Row) -> Int { portClasses[row.portClass].port }
    func port(of row: Row) -> Port { ports[portIndex(of: row)] }
    func output(of row: Row) -> Output { Output(agent: agent(of: row), ifIndex: row.output) }
    func origin(of one: SourceObservation) -> TrafficClass.Origin { portClasses[one.portClass].trafficClass.origin }
    func isInTunnel(_ one: SourceObservation) -> Bool { portClasses[one.portClass].trafficClass.tunnel != .none }
    func sampling(at port: Int) -> IngressPort.Sampling { ports[port].ingressPort.sampling }

    /// The packet of the observation's first row.
    func packet(of observation: SourceObservation) -> PacketIdentity { rows[observation.rows.lowerBound].packet }

    /// The total volume of the observations with these indices.
    func volume(of indices: [Int]) -> Volume { indices.reduce(into: Volume()) { $0 += observations[$1].volume } }

    /// The index of the port with the packets that arrive at an interface; nil if none of them was sampled.
    func port(_ ifIndex: UInt32, of agent: Int) -> Int? { ports.index(ofInput: ifIndex, agent: agent) }

    /// Whether the packets leave through the interface at which they arrived. Their samples look like ingress samples,
    /// in whichever direction they were taken.
    func isHairpin(_ row: Row) -> Bool { port(of: row).ingressPort.isHairpin(output: row.output) }

    /// Whether a server's agent has sampled the packets as the server sent them.
    func isAtServer(_ observation: SourceObservation) -> Bool {
        observation.position.isInitial && sampling(at: observation.port) == .egress
    }

    /// Whether the TTLs allow that this is the first switch on the packets' path. A hypervisor may already have routed
    /// them or added a tunnel, and an egress sample may show the TTLs after one more router.
    func mayBeAtFirstSwitch(_ observation: SourceObservation) -> Bool {
        let position = observation.position
        switch sampling(at: observation.port) {
        case .ingress: return position.routersPassed <= 1 && position.tunnelRoutersPassed == 0
        case .forwarded: return position.routersPassed <= 2 && position.tunnelRoutersPassed <= 1
        case .egress: return false
        }
    }
}

extension [SampledTraffic.Port] {
    /// Finds the port with the packets that arrive at an interface, by binary search in ``SampledTraffic/ports``. If
    /// they are sampled in both directions, the result is the port with the ingress samples, which sorts first.
    func index(ofInput ifIndex: UInt32, agent: Int) -> Int? {
        let index = partitionPoint { ($0.agent, $0.ingressPort.port) < (agent, UInt64(ifIndex)) }
        guard index < count else { return nil }
        guard self[index].agent == agent, self[index].ingressPort.input == ifIndex else { return nil }
        return index
    }
}
