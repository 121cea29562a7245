// Finds the services or the switches' tunnel endpoints in one window of the history, from a small share of its samples.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import Facts
internal import FlowLanguage
internal import History
internal import NetworkModel
internal import PacketCounting
internal import Packets
internal import QueryDistribution
internal import QueryScope

struct TraitSearch {
    private let counting: CountingMonitor
    private let queries: QueryCoordinator
    private let window: Range<Int64>
    /// Whether samples exist that could not be read.
    private(set) var isIncomplete = false

    private static let isTunnel: SampleFilter = .any([
        SampleKey.address(of: .source, in: .tunnel).isPresent,
        SampleKey.first(of: [.vxlanVNI, .geneveVNI, .greProtocol]).isPresent,
    ])
    private static let source: SampleKey<String> = .end(.sourceAddress, at: .outer)
    private static let endpointsMax = 10_000
    /// A host's tunnel counts at one of about five ports that sample it, and a switch's at none.
    private static let hostShareMin = 0.05
    /// With so many samples, a host is seldom missed at its own port.
    private static let conclusiveTunnelSamples = 20
    /// The deliveries that are examined. Their addresses must fit into a filter.
    private static let deliveriesMax = 500
    /// Fewer peers may be chance.
    private static let clientPortsMin = 5.0
    private static let rankedPortsMax = 1_024

    init(in window: Range<Int64>, counting: CountingMonitor, _ queries: QueryCoordinator) {
        self.queries = queries
        self.window = window
        self.counting = counting
    }

    /// By port or by address.
    mutating func verdicts(about trait: Trait) async throws -> [String: TraitVerdict] {
        switch trait {
        case .servicePort: try await servicePorts()
        case .switchEndpoint: try await switchEndpoints()
        }
    }

    // MARK: Services

    /// The two ranges are ranked separately, so that the many registered services do not displace the others.
    private mutating func servicePorts() async throws -> [String: TraitVerdict] {
        let ephemeral: ClosedRange<UInt16> = SummaryInputs.ephemeralPortMin...UInt16.max
        let registered: ClosedRange<UInt16> = TransportPortClass.registeredMin...ephemeral.lowerBound - 1
        var ports: [UInt16] = try await services(in: ephemeral, clientsFrom: ephemeral.lowerBound)
        ports += try await services(in: registered, clientsFrom: registered.lowerBound)
        // Summaries give all clients the first ephemeral port.
        let unlisted = ports.filter { TransportPortClass(of: $0, at: .source) > .learned && $0 != ephemeral.lowerBound }
        return unlisted.reduce(into: [:]) { $0[String($1)] = .certain }
    }

    /// The destination ports to which many ports send.
    private mutating func services(in range: ClosedRange<UInt16>, clientsFrom clientMin: UInt16) async throws
        -> [UInt16]
    {
        let isToRange: SampleFilter = SampleKey.transportPort(of: .destination, in: .inner).isWithin(range)
        let isFromClient: SampleFilter = SampleKey.transportPort(of: .source, in: .inner).isAtLeast(clientMin)
        let port: SampleKey<Int?> = SampleKey.end(.destinationPort, at: .inner).reading(as: Int?.self)
        let peers: FlowValue = .distinct(SampleKey.end(.sourcePort, at: .inner))
        let ranked: [FlowRow<Int?>] = try await rows(
            of: probe(by: Grouping(port), counting: peers, where: isToRange.and(isFromClient), Self.rankedPortsMax))
        // In a flood with random ports, every port has many peers.
        let commonPeers: Double = ranked.count == Self.rankedPortsMax ? ranked[ranked.count - 1].flow.total : 1
        let chancePeers: Double = 2 * (commonPeers - 1)
        // A client's port can have a peer for each service that ranks above it.
        let services = ranked.enumerated().prefix { rank, port in
            port.flow.total >= Self.clientPortsMin + max(Double(rank), chancePeers)
        }
        return services.compactMap { $0.element.key.flatMap { UInt16(exactly: $0) } }
    }

    // MARK: Tunnel endpoints

    /// A host's tunnel exists where its packets enter the network, and a switch's only later.
    private mutating func switchEndpoints() async throws -> [String: TraitVerdict] {
        let bySource: Grouping<String> = Grouping(Self.source)
        let sampled = try await rows(of: probe(by: bySource, where: Self.isTunnel, Self.endpointsMax))
        guard !sampled.isEmpty else { return [:] }
        let counted = try await rows(of: countedTunnels(by: bySource, where: Self.isTunnel))
        var entered = Dictionary(counted.map { ($0.key, $0.flow.total) }, uniquingKeysWith: +)
        var verdicts: [String: TraitVerdict] = [:]
        if !counted.isEmpty {
            for (source, packets) in try await packetsFromAdjacentSwitches() { entered[source]? -= packets }
            for receiver in try await decapsulatingSwitches() { verdicts[receiver] = .probable }
        }
        func isHost(_ source: FlowRow<String>) -> Bool {
            entered[source.key] ?? 0 >= Self.hostShareMin * source.flow.total
        }
        func isConclusive(_ source: FlowRow<String>) -> Bool { source.flow.samples >= Self.conclusiveTunnelSamples }
        let hasHostTunnels: Bool = sampled.contains { isHost($0) && isConclusive($0) }
        for source in sampled {
            switch (isHost(source), isConclusive(source)) {
            case (true, true): verdicts[source.key] = .refuted
            case (true, false): verdicts[source.key] = .improbable
            case (false, true): verdicts[source.key] = .certain
            case (false, false): verdicts[source.key] = hasHostTunnels ? nil : .probable
            }
        }
        return verdicts
    }

    /// If a switch does not sample its access ports, its own tunnel counts at its neighbour. Unlike the tunnel of a
    /// host behind it, it has an initial TTL there, and the only source MAC address of the link.
    /// - Returns: the number of such packets, by their source.
    private mutating func packetsFromAdjacentSwitches() async throws -> [(source: String, packets: Double)] {
        let sender = Grouping(.optional(.mac(of: .source)), Self.source) { (mac: $0, address: $1) }
        let grouping = Grouping.switchPort(.inputPort).followed(by: sender) { (port: $0, sender: $1) }
        let isUnrouted: SampleFilter = SampleKey.ttl(in: .tunnel, .first).isIn(InitialTTL.values.map(Int.init))
        var query = try await countedTunnels(by: grouping, where: Self.isTunnel.and(isUnrouted))
        query.usesCurrentPorts = true
        let byPort = Dictionary(grouping: try await rows(of: query), by: \.key.port)
        let graph = await counting.fabric.current(reportingTo: nil).survey(during: window).graph
        let routedLinks = byPort.filter { port, tunnels in
            let isLink: Bool = graph.inventory.endpoint(port.agent, port.ifIndex).map(graph.kind) == .fabric
            return isLink && Set(tunnels.map(\.key.sender.mac)).count == 1
        }
        return routedLinks.values.joined().map { ($0.key.sender.address, $0.flow.total) }
    }

    /// The ends of tunnels that begin outside the sampled network. Such a switch sends nothing itself, but the hosts to
    /// which it delivers send without a tunnel.
    private mutating func decapsulatingSwitches() async throws -> [String] {
        let grouping = Grouping(.end(.destinationAddress, at: .outer), .end(.destinationAddress, at: .guest)) {
            (endpoint: $0, host: $1)
        }
        let deliveries = try await rows(of: probe(by: grouping, where: nil, Self.deliveriesMax)).map(\.key)
        guard !deliveries.isEmpty else { return [] }
        let addresses: [String] = Set(deliveries.flatMap { [$0.endpoint, $0.host] }).ordered()
        let sent = probe(by: Grouping(Self.source), where: Self.source.isIn(addresses), addresses.count)
        let senders: Set<String> = Set(try await rows(of: sent).map(\.key))
        return deliveries.filter { !senders.contains($0.endpoint) && senders.contains($0.host) }.map(\.endpoint)
    }

    // MARK: Queries

    /// The query for the packets that are in a tunnel at the port where they count.
    private func countedTunnels<Key>(by grouping: Grouping<Key>, where filter: SampleFilter) async throws
        -> GroupedQuery<Key>
    {
        var query: GroupedQuery<Key> = probe(by: grouping, where: filter, Self.endpointsMax)
        query.mode = .dedup
        query.schedule = try await counting.schedule(for: .network, in: window, queries)
        return query
    }

    private func probe<Key>(
        by grouping: Grouping<Key>, counting value: FlowValue = .frames, where filter: SampleFilter?, _ count: Int
    ) -> GroupedQuery<Key> {
        var query = GroupedQuery(by: grouping, counting: value, where: filter, in: window)
        query.mode = .sum
        query.count = count
        query.needsOther = false
        query.isProbe = true
        return query
    }

    private mutating func rows<Key>(of query: GroupedQuery<Key>) async throws -> [FlowRow<Key>] {
        let result: HistoryFlows = try await queries.history.flows(query)
        if result.gaps.contains(where: { $0.shardCount < $0.neededCount || $0.reason != nil }) { isIncomplete = true }
        return query.rows(in: result)
    }
}
