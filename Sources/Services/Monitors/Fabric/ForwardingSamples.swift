// Reads the samples by which loops, storms and black holes are judged.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import QueryDistribution
internal import QueryScope

struct ForwardingSamples {
    let history: HistoryCoordinator
    let scan: ForwardingScan

    private static let isForwarded: SampleFilter = .all([
        .isIngress, SampleKey.outputPort.isNotIn([.discard, .internal]),
    ])
    private static let isDiscarded: SampleFilter = .all([
        .isIngress, SampleKey.outputPort.equals(.discard), SampleKey.dropReason.isNotIn(["acl"]),
    ])
    private static let isUnicast: SampleFilter = SampleKey.isUnicast.equals(true)
    private static let isNotUnicast: SampleFilter = SampleKey.isUnicast.equals(false)
    /// Spanning tree, LLDP and routing protocols use multicasts, which pass or end at a port in any case.
    private static let isHostTraffic: SampleFilter = isUnicast.or(SampleKey.isBroadcast.equals(true))
    private static let tag: SampleKey<Int> = SampleKey.vlanTag.defaulting(to: 0)
    /// The past of a sender, and of a port that has stopped forwarding. Unit: nanoseconds.
    private static let pastLength: Int64 = 600_000_000_000
    /// The windows over which the sparse samples of a black hole are added up.
    private static let sparseWindows: Int64 = 3
    /// The hosts on each side of a link whose traffic is followed.
    private static let hostsMax: Int = 64

    // MARK: Floods

    func floodedFrames() async throws -> [FloodedFrames] {
        let grouping = Grouping(
            .agent, .inputPort, Self.tag, .reportedVLAN(of: .source).defaulting(to: 0),
            .reportedVLAN(of: .destination).defaulting(to: 0), .mac(of: .source), .mac(of: .destination),
            .etherType.defaulting(to: 0), .optional(.address(of: .destination, in: .first))
        ) { agent, input, tag, inputVLAN, outputVLAN, source, destination, etherType, group -> FloodKey? in
            guard let port = SwitchPort(agent, named: input) else { return nil }
            let vlan: Int = [tag, inputVLAN, outputVLAN].first { (1...4094).contains($0) } ?? 0
            return FloodKey(
                port: port, vlan: vlan, source: source, destination: destination, etherType: etherType, group: group)
        }
        let isFlooded: SampleFilter = Self.isNotUnicast.or(SampleKey.outputPort.equals(.multiple))
        let filter: SampleFilter = .all([.isIngress, SampleKey.outputPort.isNotIn([.discard]), isFlooded])
        return try await series(by: grouping, where: filter).map { key, rate in
            FloodedFrames(
                port: key.port, vlan: key.vlan, source: key.source, destination: key.destination,
                etherType: key.etherType, group: key.group, rate: rate)
        }
    }

    /// - Parameter start: since when its switch reports.
    func earlierRates(of sender: Floods.Sender, since start: Int64) async throws -> [Double] {
        let end: Int64 = sender.interval.lowerBound
        guard end - start >= scan.step else { return [] }
        let hasSource: SampleFilter? = sender.source.map { SampleKey.mac(of: .source).equals($0) }
        let isFromSender: SampleFilter = hasSource ?? SampleKey.inputPort.equals(.port(sender.port.ifIndex))
        let filter: SampleFilter = .all([.isIngress, Self.isNotUnicast, isFromSender])
        var query = query(by: Self.byAgent, where: filter, in: max(start, end - Self.pastLength)..<end)
        query.agents = .listed(addresses: [sender.port.agent], names: [])
        query.step = scan.step
        let result: HistoryFlows = try await history.flows(query)
        return result.flows.first?.points.compactMap(\.self) ?? (result.seconds > 0 ? [0] : [])
    }

    // MARK: Routing loops

    func packetsWithLowTTLs() async throws -> [RoutedPackets] {
        let filter: SampleFilter = Hop.ttl.isWithin(RoutingLoops.ttls)
        let destination = Grouping<IPAddress>(.address(of: .destination, in: .first))
        let grouping = Hop.grouping.followed(by: destination) { (hop: $0, destination: $1) }
        let rows = try await series(by: grouping, where: filter)
        let listed: [RoutedPackets] = rows.map { key, rate in key.hop.packets(to: key.destination, rate: rate) }
        guard rows.count >= HistoryFlowsQuery.countMax else { return listed }

        // A result has only the largest rows of a switch, so the totals of its links supply the rest.
        let totals: [(Hop, SampledRate)] = try await series(by: Hop.grouping, where: filter)
        var rest = Dictionary(totals) { first, _ in first }
        for (key, rate) in rows { rest[key.hop]?.subtract(rate) }
        return listed + rest.filter { $0.value.samples > 0 }.map { hop, rate in hop.packets(to: nil, rate: rate) }
    }

    // MARK: Black holes

    func discardingSites() async throws -> [FaultSite] {
        let interval: Range<Int64> = ending(at: scan.interval.upperBound, windows: Self.sparseWindows)
        let query = query(by: Self.bySite, where: Self.isDiscarded.and(Self.isHostTraffic), in: interval)
        return try await history.allRows(of: query, at: scan.agents).map(\.key)
    }

    /// The time of the latest sample that each site has forwarded.
    func lastForwarded(at sites: [FaultSite]) async throws -> [FaultSite: Int64] {
        let isAtSite: SampleFilter = SampleKey.inputPort.isIn(ifIndexes: Set(sites.map(\.port.ifIndex)).ordered())
        let interval: Range<Int64> = ending(at: scan.interval.upperBound, windows: 3 * Self.sparseWindows)
        let query = query(by: Self.bySite, where: .all([Self.isForwarded, Self.isHostTraffic, isAtSite]), in: interval)
        let rows: [FlowRow<FaultSite>] = try await history.allRows(of: query, at: sites.map(\.port.agent))
        return Dictionary(rows.map { ($0.key, $0.flow.lastArrival) }, uniquingKeysWith: max)
    }

    func evidence(of stop: BlackHoles.StoppedPort) async throws -> BlackHoles.Evidence {
        let port: SwitchPort = stop.site.port
        let isInVLAN: SampleFilter? = stop.site.vlan.map(Self.tag.equals)
        let isAtSite: SampleFilter = SampleKey.inputPort.equals(.port(port.ifIndex)).and(isInVLAN)
        func rows<Key>(by grouping: Grouping<Key>, where filter: SampleFilter, in interval: Range<Int64>) async throws
            -> [FlowRow<Key>]
        {
            try await history.allRows(
                of: query(by: grouping, where: filter.and(isAtSite), in: interval), at: [port.agent])
        }
        func discarded(where filter: SampleFilter, in interval: Range<Int64>) async throws -> BlackHoles.Amount {
            .init(try await rows(by: Self.byAgent, where: Self.isDiscarded.and(filter), in: interval))
        }
        var evidence = BlackHoles.Evidence()
        let recent: Range<Int64> = ending(at: scan.interval.upperBound, windows: Self.sparseWindows)
        let since: Range<Int64> = recent.clamped(to: stop.start..<Int64.max)
        evidence.discarded = try await discarded(where: Self.isHostTraffic, in: since)
        let before: Range<Int64> = ending(at: stop.start + 1, windows: Self.sparseWindows)
        let unicasts: SampleFilter = .all([Self.isForwarded, Self.isUnicast, SampleKey.outputPort.isNotIn([.multiple])])
        let former: [FlowRow<HostPair>] = try await rows(by: HostPair.grouping, where: unicasts, in: before)
        evidence.former = .init(former)
        if former.isEmpty, stop.site.vlan == nil {
            let others = query(by: Self.byAgent, where: Self.isForwarded, in: before)
            let neighbors: [IPAddress] = Array(stop.nearby.prefix(2))
            evidence.formerAtOtherPorts = .init(try await history.allRows(of: others, at: neighbors))
        }
        let followed: [FlowRow<HostPair>] = Array(former.prefix(Self.hostsMax))
        let samplesPerSecond: Double = Double(BlackHoles.Amount(followed).samples) / (Double(before.count) / 1e9)
        guard let compared = stop.comparedInterval(formerSamplesPerSecond: samplesPerSecond, scan)
        else { return evidence }
        evidence.discardedUnicasts = try await discarded(where: Self.isUnicast, in: compared)
        let isFollowed: SampleFilter = unicasts.and(HostPair.filter(forHostsOf: followed.map(\.key)))
        let elsewhere: [FlowRow<SwitchPort>] = try await history.allRows(
            of: query(by: .switchPort(.inputPort), where: isFollowed, in: compared), at: stop.nearby)
        evidence.elsewhere = Dictionary(grouping: elsewhere, by: \.key).mapValues { BlackHoles.Amount($0) }
        evidence.followedRate = BlackHoles.Amount(followed).rate
        return evidence
    }

    // MARK: Queries

    private static var byAgent: Grouping<IPAddress> { Grouping(.agent) }

    private static var bySite: Grouping<FaultSite> {
        Grouping(.agent, .inputPort, tag) { agent, input, vlan in
            SwitchPort(agent, named: input).map { FaultSite($0, vlan: vlan) }
        }
    }

    private func ending(at end: Int64, windows: Int64) -> Range<Int64> { max(0, end - windows * scan.window)..<end }

    /// - Parameter grouping: includes the agent.
    private func query<Key>(by grouping: Grouping<Key>, where filter: SampleFilter, in interval: Range<Int64>)
        -> GroupedQuery<Key>
    {
        var query = GroupedQuery(by: grouping, where: filter, in: interval)
        query.usesCurrentPorts = true
        query.mode = .sum
        query.needsOther = false
        return query
    }

    private func series<Key>(by grouping: Grouping<Key>, where filter: SampleFilter) async throws
        -> [(Key, SampledRate)]
    {
        var query: GroupedQuery<Key> = query(by: grouping, where: filter, in: scan.interval)
        query.step = scan.step
        let seconds: Double = Double(scan.step) / 1e9
        return try await history.allRows(of: query, at: scan.agents).map { key, flow in
            (key, SampledRate(samples: flow.samples, steps: flow.stepTotals.map { $0 / seconds }))
        }
    }
}

// MARK: The keys of rows

private struct FloodKey {
    let port: SwitchPort
    let vlan: Int
    let source: MACAddress, destination: MACAddress
    let etherType: Int
    let group: IPAddress?
}

/// The packets with one TTL that pass a switch between two ports.
private struct Hop: Hashable {
    let agent: IPAddress
    let input: SampledPort, output: SampledPort
    let ttl: Int

    static let ttl: SampleKey<Int> = .ttl(in: .first)

    static var grouping: Grouping<Hop> {
        Grouping(.agent, .inputPort.orUnnamed, .outputPort.orUnnamed, ttl) {
            Hop(agent: $0, input: $1, output: $2, ttl: $3)
        }
    }

    func packets(to destination: IPAddress?, rate: SampledRate) -> RoutedPackets {
        RoutedPackets(
            agent: agent, input: SwitchPort(agent, named: input)?.ifIndex,
            output: SwitchPort(agent, named: output)?.ifIndex, destination: destination, ttl: ttl, rate: rate)
    }
}

private struct HostPair {
    let source: MACAddress, destination: MACAddress

    static var grouping: Grouping<HostPair> {
        Grouping(.agent, .mac(of: .source), .mac(of: .destination)) { HostPair(source: $1, destination: $2) }
    }

    /// Selects the frames from any of their sources to any of their destinations.
    static func filter(forHostsOf pairs: [HostPair]) -> SampleFilter {
        .all([
            SampleKey.mac(of: .source).isIn(Set(pairs.map(\.source)).ordered()),
            SampleKey.mac(of: .destination).isIn(Set(pairs.map(\.destination)).ordered()),
        ])
    }
}

extension SwitchPort {
    /// nil unless the sample names one port.
    fileprivate init?(_ agent: IPAddress, named port: SampledPort) {
        guard let ifIndex = port.ifIndex, port != .unnamed else { return nil }
        self.init(agent, ifIndex)
    }
}

extension BlackHoles.Amount {
    fileprivate init<Key>(_ rows: [FlowRow<Key>]) {
        self.init()
        samples = rows.reduce(0) { $0 + $1.flow.samples }
        rate = rows.reduce(0) { $0 + ($1.flow.rate ?? 0) }
    }
}
