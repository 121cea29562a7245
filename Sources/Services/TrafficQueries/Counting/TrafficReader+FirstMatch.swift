// With `dedup`, a packet counts at the first port where the query's keys and filter have a value. That is usually where
// it enters the network. But switches add tunnels, routers add AS numbers, and a NAT changes addresses. Such a query
// counts among the ports at which it finds any samples.

internal import Bytes
internal import FlowLanguage
internal import History
internal import Labels
internal import PacketCounting
internal import QueryScope

extension TrafficReader {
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
        return matching
    }

    /// Whether the rules for the matching ports find more packets than exist. They have less evidence than the usual
    /// ones, and lack the links.
    /// - Parameters restricted, usual: the same query, each with its counting rules.
    func countsRepeats(_ restricted: HistoryFlowsQuery, ofPacketsIn usual: HistoryFlowsQuery) async throws -> Bool {
        func packets(of query: HistoryFlowsQuery, where filter: SampleFilter?) async throws -> HistoryFlows {
            var probe: HistoryFlowsQuery = query
            probe.definition = FlowDefinition(counting: .frames, where: filter)
            probe.definition.traits = query.definition.traits
            probe.definition.customFields = query.definition.customFields
            probe.step = nil
            probe.isProbe = true
            probe.refreshableWithDefinitions = nil
            return try await history.flows(probe)
        }
        let matching: HistoryFlows = try await packets(of: restricted, where: usual.definition.selection.sampleFilter)
        let all: HistoryFlows = try await packets(of: usual, where: nil)
        guard let least = matching.range?.lowerBound, let most = all.range?.upperBound else { return false }
        return least - matching.samplingMargin > most + all.samplingMargin
    }
}

extension HistoryFlowsQuery {
    fileprivate var mayMatchBehindNAT: Bool { hasAddressTranslation && definition.filterInputs.contains(.ipAddresses) }
}

extension HistoryFlows {
    /// Whether it certainly counts more packets.
    func exceeds(_ usual: HistoryFlows) -> Bool {
        if usual.matchesOnlyRepeats { return !matchesOnlyRepeats }
        return range?.lowerBound ?? 0 > usual.totalOfRows + usual.samplingMargin
    }

    /// For totals of different samples, which both have a sampling error.
    func clearlyExceeds(_ other: HistoryFlows) -> Bool {
        totalOfRows - samplingMargin > other.totalOfRows + other.samplingMargin
    }

    /// Whether it has the packets of a total of other samples, apart from the few that a firewall always discards.
    func accountsFor(_ usual: HistoryFlows) -> Bool {
        guard let least = usual.range?.lowerBound, totalOfRows > 0 else { return false }
        // A short flood that ends at the firewall hardly shows in the total of a long interval.
        guard usual.peakOfRows <= Self.peakRatioMax * peakOfRows else { return false }
        return totalOfRows + samplingMargin >= (1 - Self.discardedShareMax) * least - usual.samplingMargin
    }

    private static let discardedShareMax: Double = 0.05
    private static let peakRatioMax: Double = 1.5

    private var rows: [HistoryFlow] { flows + [other].compactMap(\.self) }
    private var totalOfRows: Double { rows.reduce(0) { $0 + $1.total } }

    /// The largest sum of all rows in one step.
    private var peakOfRows: Double {
        var sums: [Int: Double] = [:]
        for row in rows {
            for (step, point) in row.points.enumerated() { sums[step, default: 0] += point ?? 0 }
        }
        return sums.values.max() ?? 0
    }

    /// The sampling error of all rows together, in their unit.
    fileprivate var samplingMargin: Double {
        let margins: [Double] = rows.map { $0.total * ($0.error ?? 0) }
        return margins.reduce(0) { $0 + $1 * $1 }.squareRoot()
    }
}
