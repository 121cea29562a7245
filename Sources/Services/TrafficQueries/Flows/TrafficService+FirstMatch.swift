// With `dedup`, a packet counts at the first port where the query's keys and filter have a value. That is usually where
// it enters the network. But switches add tunnels, routers add AS numbers, and a NAT changes addresses. Such a query
// counts among the ports at which it finds any samples.

internal import Bytes
internal import FlowLanguage
internal import History
internal import Labels
internal import PacketCounting
internal import QueryScope

extension TrafficService {
    /// A port with so many matching samples has no earlier one that lacks them by chance.
    private static let conclusiveSamples = 20
    private static let matchingPortsMax = 64_000

    /// The query for the ports at which it matches; nil if its packets match where they enter.
    /// - Parameter result: of all its ports.
    func atMatchingPorts(_ query: HistoryFlowsQuery, giving result: HistoryFlows) async throws -> HistoryFlowsQuery? {
        guard query.mode == .dedup, !query.definition.dropped, result.hasRepeats else { return nil }
        let dependsOnPath = query.definition.pathDependence != .endToEnd
        guard dependsOnPath || result.matchesOnlyRepeats || query.mayMatchBehindNAT else { return nil }

        var byPort = query
        byPort.definition = query.definition.selection
        byPort.mode = .ports
        byPort.step = nil
        byPort.needsOther = false
        // The selector has the current ifIndexes.
        byPort.usesCurrentPorts = true
        byPort.countMax = Self.matchingPortsMax
        byPort.count = Self.matchingPortsMax
        let matches = try await history.flows(byPort).flows
        guard (1..<byPort.count).contains(matches.count) else { return nil }
        if !dependsOnPath {
            let isConclusive = matches.contains { $0.samples >= Self.conclusiveSamples }
            let exceedsTotal = matches[0].total > result.range?.upperBound ?? 0
            guard isConclusive, exceedsTotal || result.uncertainty?.caveats.isEmpty == false else { return nil }
        }
        var matching = query
        let ports = Dictionary(grouping: matches.compactMap(\.place), by: \.agent).mapValues { places in
            places.allSatisfy { $0.ifIndex != nil } ? PortSet(places.compactMap(\.ifIndex)) : PortSet.all
        }
        matching.agents = query.agents.restricted(to: PortRestriction(ports: ports))
        return await history.allNodesSupport(matching.agents.protocolVersion) ? matching : nil
    }
}

extension HistoryFlowsQuery {
    fileprivate var mayMatchBehindNAT: Bool {
        let hasNAT = (schedule.periods + schedule.windows).contains(where: \.rules.hasAddressTranslation)
        return hasNAT && definition.filterInputs.contains(.ipAddresses)
    }
}

extension HistoryFlows {
    /// Whether it certainly counts more packets.
    func exceeds(_ usual: HistoryFlows) -> Bool {
        if usual.matchesOnlyRepeats { return !matchesOnlyRepeats }
        let rows = usual.flows + [usual.other].compactMap(\.self)
        let total = rows.reduce(0) { $0 + $1.total }
        let errors = rows.map { $0.total * ($0.error ?? 0) }
        return range?.lowerBound ?? 0 > total + errors.reduce(0) { $0 + $1 * $1 }.squareRoot()
    }
}
