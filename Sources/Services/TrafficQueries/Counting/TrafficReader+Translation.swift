// Inbound packets count where they enter, and there they have the public address of a NAT. A query for the receiving
// hosts therefore counts among the samples from the inside of the NAT, which are those without its addresses.

internal import Bytes
internal import CountingAnalysis
internal import FlowLanguage
internal import History
internal import PacketCounting
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import Supervision

/// The samples in which public addresses are searched.
struct TranslationSearch: Hashable, Sendable {
    let agents: AgentSelector
    let window: Range<Int64>
}

extension TrafficReader {
    /// Public addresses rarely change, so the last of these units of an interval show them. Unit: nanoseconds.
    private static let searchUnit: Int64 = 1_200_000_000_000
    /// Keeps the filter well below its size limit.
    private static let publicAddressesMax: Int = 256
    /// Fewer samples can all be at later ports by chance.
    private static let publicSamplesMin: Int = 20
    /// RFC 1918 and RFC 6598. A host with such an address is inside, even if its first switch has no agent.
    private static let privateNetworks: [String] = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"]
    /// One to three routers after a common initial TTL.
    private static let nearbyTTLs: [Int] = [64, 128, 255].flatMap { $0 - 3..<$0 }

    /// The query for the inside, with its counting rules; nil without a NAT.
    /// - Parameter query: with the usual counting rules.
    func insideTranslation(_ query: HistoryFlowsQuery) async throws -> HistoryFlowsQuery? {
        guard query.mode == .dedup, query.hasAddressTranslation else { return nil }
        let addresses: [String] = try await ignoringGaps.publicAddresses(for: query)
        guard !addresses.isEmpty else { return nil }
        let ends: [SampleKey<String>] = [.end(.sourceAddress, at: .host), .end(.destinationAddress, at: .host)]
        let isInside: SampleFilter = .all(ends.map { $0.reading(as: IPAddress.self).isIn(networks: addresses).negated })
        let rules: MatchingRules = try await service.matchingInference.rules(
            for: CountingMatch(query, where: isInside), in: query.interval, queries)
        var inside: HistoryFlowsQuery = query.applying(rules.total)
        inside.definition.restrict(to: isInside)
        return inside
    }

    private func publicAddresses(for query: HistoryFlowsQuery) async throws -> [String] {
        let unit: Int64 = Self.searchUnit
        let last: Int64 = max(0, min(query.interval.upperBound, queries.now.nanoseconds)) / unit
        let search = TranslationSearch(agents: query.agents, window: max(0, last - 2) * unit..<(last + 1) * unit)
        var sources = HistoryFlowsQuery(
            FlowDefinition(by: Grouping(SampleKey.end(.sourceAddress, at: .host))), agents: search.agents,
            interval: search.window)
        sources.definition.traits = query.definition.traits
        sources.count = Self.publicAddressesMax
        sources.needsOther = false
        sources.isProbe = true
        return try await service.publicAddresses.result(for: search) { [sources] in
            (try await translatedSources(among: sources), TrafficService.checkReuse)
        }
    }

    /// A public address is a source near the sampled ports, but most of its packets may have counted under another one.
    private func translatedSources(among sources: HistoryFlowsQuery) async throws -> [String] {
        let source: SampleKey<IPAddress> = SampleKey.end(.sourceAddress, at: .host).reading(as: IPAddress.self)
        var nearby: HistoryFlowsQuery = sources
        nearby.definition.restrict(to: SampleKey.ttl(in: .inner).isIn(Self.nearbyTTLs))
        nearby.definition.restrict(to: source.isIn(networks: ["0.0.0.0/0"]))
        nearby.definition.restrict(to: source.isIn(networks: Self.privateNetworks).negated)
        let sampled: [HistoryFlow] = try await history.flows(nearby).flows.filter {
            $0.samples >= Self.publicSamplesMin
        }
        guard !sampled.isEmpty else { return [] }

        var once: HistoryFlowsQuery = sources
        once.mode = .dedup
        once.definition.restrict(to: source.isIn(networks: sampled.map(\.key)))
        let counted: [HistoryFlow] = try await history.flows(withCountingRules(once)).flows
        let certain = Dictionary(counted.map { ($0.key, $0.range?.lowerBound ?? $0.total) }, uniquingKeysWith: +)
        return sampled.filter { 2 * certain[$0.key, default: 0] < $0.total }.map(\.key).ordered()
    }
}

extension HistoryFlowsQuery {
    private static let receivingHostKeys: [SampleKey<String>] = [
        .end(.destination, at: .outer), .end(.destination, at: .inner), .end(.destination, at: .host),
        .end(.destinationAddress, at: .inner), .end(.destinationAddress, at: .host),
    ]

    /// By its counting rules.
    var hasAddressTranslation: Bool {
        (schedule.periods + schedule.windows).contains(where: \.rules.hasAddressTranslation)
    }

    var groupsByReceivingHost: Bool {
        definition.keyTerms.contains { key in Self.receivingHostKeys.contains { $0.isWritten(as: key) } }
    }
}
