// The history queries of one fabric health request, and how complete their results are.

internal import AgentCoverage
internal import AgentRecords
package import Bytes
package import FabricHealth
package import FlowLanguage
internal import History
package import HostLocation
internal import HostScans
package import JSON
package import Monitors
internal import NetworkModel
internal import QueryDistribution
package import QueryScope
internal import ResponseCodes
internal import SFlow

package struct RecordedTraffic {
    private let reader: TrafficReader
    let interval: Range<Int64>
    package private(set) var isDisabled = false
    var isTruncated = false
    /// Whether more flows have drops than a query returns.
    var hasManyDrops: Bool = false
    /// nil before the first query.
    private var recorded: (seconds: Double, hasGaps: Bool, oneIn: Int)?
    /// What the samples lack, by the first query that showed any loss. Later queries cover fewer agents.
    private var scopeCaveats: [Caveat] = []
    /// The share of the traffic that the samples of an agent lack, if it is notable.
    private var lostShares: [IPAddress: Double] = [:]
    /// The switches of the hosts; nil unless a path was read.
    private var pathEnds: [IPAddress]?
    /// The agents that contribute to the results.
    private var samplingAgents: Set<IPAddress> = []
    /// Limits a path to its largest branches, and to the drops of as many ports.
    package var branchesMax: Int?
    /// The number of ports whose counters locate and weigh drops, even if fewer are listed.
    package var discardingPortsMax = 1_000
    /// The results of `scanPaths`, which cover all agents.
    private var scanned: [(definition: FlowDefinition, result: HistoryFlows)] = []

    private static let tunnelsPerPortMax = 8, largeFlowRows = 40

    package init(_ reader: TrafficReader, _ interval: Range<Int64>) {
        self.reader = reader
        self.interval = interval
    }

    var history: HistoryCoordinator { reader.history }

    package var seconds: Double { recorded?.seconds ?? 0 }
    var isComplete: Bool { recorded?.hasGaps == false && !isTruncated }

    /// A path is searched in the entire fabric, but lacks only the samples of its own switches.
    var recordingCaveats: [Caveat] {
        guard let pathEnds, !samplingAgents.isEmpty else { return scopeCaveats }
        let worst = samplingAgents.union(pathEnds).compactMap { lostShares[$0] }.max()
        let others = scopeCaveats.filter { if case .lostSamples = $0 { false } else { true } }
        return (worst.map { [.lostSamples(share: $0, [])] } ?? []) + others
    }

    package var caveats: [Caveat] {
        guard !samplingAgents.isEmpty else { return recordingCaveats }
        let agents = AgentSelector.listed(addresses: samplingAgents, names: [])
        return recordingCaveats + reader.samplingCaveats(at: agents, before: interval.upperBound)
    }

    /// nil if the history was not needed.
    package var status: JSONValue? {
        guard !isDisabled else {
            let warning =
                "the history is disabled, so flows, paths and drop reasons are not available: remove --history-memory 0"
            return .members(["enabled": .bool(false), "warning": .string(warning)])
        }
        let warnings = caveats.map(\.warning)
        return recorded.map {
            .members([
                "enabled": .bool(true), "from": .time(interval.lowerBound), "to": .time(interval.upperBound),
                "recordedSeconds": .number($0.seconds), "complete": .bool(isComplete && warnings.isEmpty),
                "oneIn": .count($0.oneIn),
                "truncated": isTruncated ? .bool(true) : nil, "warnings": warnings.isEmpty ? nil : warnings.textsJSON,
                "warningCodes": warnings.codesJSON,
            ])
        }
    }

    func query<Key>(
        by grouping: Grouping<Key>, counting value: FlowValue = .frames, where filter: SampleFilter?,
        dropped: Bool = false, at agents: AgentSelector = .all
    ) -> GroupedQuery<Key> {
        var query = GroupedQuery(
            by: grouping, counting: value, where: filter, dropped: dropped, at: agents, in: interval)
        query.usesCurrentPorts = true
        query.mode = .ports
        return query
    }

    /// nil without the history.
    private func run(_ query: HistoryFlowsQuery) async throws -> HistoryFlows? {
        do { return try await history.flows(query) } catch HistoryError.disabled { return nil }
    }

    /// Empty without the history. What the result lacks does not affect the `status`.
    func rows<Key>(of query: GroupedQuery<Key>) async throws -> [FlowRow<Key>] {
        try await run(query.flowsQuery).map(query.rows) ?? []
    }

    /// One row for each key and port, largest first.
    /// - Parameter count: nil for all.
    mutating func rows<Key>(
        by grouping: Grouping<Key>, counting value: FlowValue = .frames, where filter: SampleFilter?,
        dropped: Bool = false, at agents: AgentSelector, count: Int? = nil
    ) async throws -> [(key: Key, place: Place, flow: HistoryFlow)] {
        var grouped = query(by: grouping, counting: value, where: filter, dropped: dropped, at: agents)
        grouped.count = count ?? HistoryFlowsQuery.countMax
        let query: HistoryFlowsQuery = grouped.flowsQuery
        var result = agents == .all ? scanned.first { $0.definition == query.definition }?.result : nil
        if result == nil { result = try await run(query) }
        guard let result else {
            isDisabled = true
            return []
        }
        if result.isTruncated || count == nil && result.flows.count == query.count { isTruncated = true }
        // Later queries may cover only some agents, and so miss the gaps of others.
        let earlier = recorded ?? (seconds: result.seconds, hasGaps: false, oneIn: 1)
        recorded = (earlier.seconds, earlier.hasGaps || !result.gaps.isEmpty, max(earlier.oneIn, result.oneIn))
        if scopeCaveats.isEmpty { scopeCaveats = result.recordingCaveats }
        lostShares.merge(result.coverage.notableShares, uniquingKeysWith: max)
        // The sampling rate does not apply to drop notifications.
        if !dropped { samplingAgents.formUnion(result.flows.compactMap { $0.place?.agent }) }
        return grouped.rows(in: result).compactMap { key, flow in flow.place.map { (key, $0, flow) } }
    }

    /// Reads the hops and drops of several paths in one scan of the whole fabric. `path` then only traces them.
    mutating func scanPaths(filters: [SampleFilter]) async throws {
        var queries: [HistoryFlowsQuery] = []
        func add<Key>(_ grouped: GroupedQuery<Key>, count: Int? = nil) {
            var query: HistoryFlowsQuery = grouped.flowsQuery
            query.count = count ?? HistoryFlowsQuery.countMax
            queries.append(query)
        }
        for filter in filters where !scanned.contains(where: { $0.definition.filter == filter.text }) {
            // Drops come first. They are rare, so theirs is the finest scan, which the others then share.
            add(query(by: DropKey.byFlow, where: Optional(filter).excludingHostDrops, dropped: true))
            add(query(by: DropKey.byFlow, where: filter))
            add(query(by: HopKey.grouping, counting: .bytes, where: filter), count: branchesMax.map { $0 + 1 })
        }
        for query in history.sharingScan(queries) {
            if let result = try await run(query) { scanned.append((query.definition, result)) }
        }
    }

    /// - Parameter ends: the switches at which the source and the destination are attached, as far as they are known.
    package mutating func path(filter: SampleFilter, ends: [IPAddress], _ survey: FabricSurvey) async throws -> FlowPath
    {
        pathEnds = ends
        try await scanPaths(filters: [filter])
        var trace = PathTrace(try await pathSamples(where: filter, at: .all), ends: ends) {
            survey.neighbor(of: $0, $1)
        }
        // A trace cannot restore the samples that the history has deleted.
        let ownFilters: [String?] = [filter.text, Optional(filter).excludingHostDrops.text]
        let hasReadAll = scanned.filter { ownFilters.contains($0.definition.filter) }
            .allSatisfy { $0.result.isFinest && !$0.result.isTruncated }
        let isDownsampled = recorded?.oneIn ?? 1 > 1 && !hasReadAll
        let limit = branchesMax ?? .max
        let coarse = try await drops(filter: filter, survey)
        var needsTracing: Bool { isDownsampled && !trace.frontier.isEmpty && trace.samples.count <= limit }
        guard needsTracing else {
            return try await limitedPath(trace.samples, drops: coarse, isCut: false, filter: filter, survey)
        }
        while needsTracing {
            trace.add(try await pathSamples(where: filter, at: .listed(addresses: trace.frontier, names: [])))
        }
        let traced = try await drops(filter: filter, agents: .listed(addresses: trace.visited, names: []), survey)
        let read = Set(traced.map(\.agent))
        return try await limitedPath(
            trace.samples, drops: traced + coarse.filter { !read.contains($0.agent) }, isCut: trace.isTruncated,
            filter: filter, survey)
    }

    /// - Parameter isCut: whether the trace has left switches out.
    private mutating func limitedPath(
        _ samples: [PathSamples], drops: [Drop], isCut: Bool, filter: SampleFilter, _ survey: FabricSurvey
    ) async throws -> FlowPath {
        let limit = branchesMax ?? .max
        let largest = samples.ordered { $0.bitsPerSecond > $1.bitsPerSecond }.prefix(limit)
        // All drops at a port stay together, because their sum is shown.
        var ports: Set<SwitchPort> = []
        for drop in drops.ordered(by: { $0.packetsPerSecond > $1.packetsPerSecond }) where ports.count < limit {
            ports.insert(SwitchPort(drop.agent, drop.input))
        }
        let worst = drops.filter { ports.contains(SwitchPort($0.agent, $0.input)) }
        var path = FlowPath(Array(largest), drops: worst, survey)
        if path.dependsOnRoles { path.order(by: await reader.portSides(at: Set(largest.map(\.agent)))) }
        path.recordedSeconds = seconds
        path.isTruncated = isCut || largest.count < samples.count || worst.count < drops.count
        if path.isTruncated { isTruncated = true }
        path.tunnels = try await tunnels(matching: filter, at: Set(largest.filter { $0.tunnelTTL != nil }.map(\.agent)))
        return path
    }

    /// By input port.
    private mutating func tunnels(matching filter: SampleFilter, at agents: Set<IPAddress>) async throws -> [SwitchPort:
        [Tunnel]]
    {
        guard (1...QueryLimits.agentsMax).contains(agents.count) else { return [:] }
        let input = Grouping<SampledPort>(.inputPort.orUnnamed)
        let rows = try await rows(
            by: input.followed(by: Tunnel.grouping) { (input: $0, tunnel: $1) }, counting: .bytes, where: filter,
            at: .listed(addresses: agents, names: []), count: HistoryFlowsQuery.countMax)
        var found: [SwitchPort: [Tunnel]] = [:]
        for (key, place, _) in rows {
            let port = SwitchPort(place.agent, key.input.ifIndex ?? 0)
            let listed = found[port] ?? []
            guard listed.count < Self.tunnelsPerPortMax, let tunnel = key.tunnel else { continue }
            if !listed.contains(tunnel) { found[port] = listed + [tunnel] }
        }
        return found
    }

    /// A tunnel of the path that a switch has sampled inside another tunnel. Filters do not reach its packets there,
    /// and sampled headers rarely do.
    func nestedTunnel(of path: FlowPath, at agent: IPAddress) async throws -> Tunnel? {
        guard let tunnel = path.tunnels.min(by: { $0.key < $1.key })?.value.first else { return nil }
        let isOfTunnel: SampleFilter = .all([
            .has([tunnel.source.description], at: .source), .has([tunnel.destination.description], at: .destination),
        ])
        var query = query(
            by: Grouping<IPAddress>(.address(of: .source, in: .tunnel)), counting: .bytes, where: isOfTunnel,
            at: .listed(addresses: [agent], names: []))
        query.mode = .sum
        let outerSources: [IPAddress] = try await rows(of: query).map(\.key)
        return outerSources.contains { $0 != tunnel.source } ? tunnel : nil
    }

    private mutating func pathSamples(where filter: SampleFilter, at agents: AgentSelector) async throws
        -> [PathSamples]
    {
        let rows = try await rows(
            by: HopKey.grouping, counting: .bytes, where: filter, at: agents, count: branchesMax.map { $0 + 1 })
        return rows.map { hop, place, flow in
            var samples = PathSamples(
                agent: place.agent, input: hop.input.ifIndex ?? 0, output: hop.output.ifIndex ?? 0,
                isIngress: hop.direction == .ingress, ttl: hop.ttl, bitsPerSecond: 8 * (flow.rate ?? 0),
                samples: flow.samples)
            samples.tunnelTTL = hop.tunnelTTL
            samples.isFlooded = hop.output == .multiple
            return samples
        }
    }

    /// The flows that have at least a twentieth of a member's load; nil without the history.
    package mutating func largeFlows(on member: LoadSharingGroup.Member) async throws -> JSONValue? {
        guard let agent = member.location.agent else { return nil }
        let flows = try await largeFlows(at: agent, member.ifIndexes, isOutput: true, count: .max)
        return flows?.filter { $0.bitsPerSecond >= member.rate / 20 }.json
    }

    /// nil without the history.
    mutating func largeFlows(
        at agent: IPAddress, _ ifIndexes: [UInt32], isOutput: Bool, byPackets: Bool = false, count: Int
    ) async throws -> [FlowRate]? {
        let filter: SampleFilter = SampleKey.port(isOutput: isOutput).isIn(ifIndexes: ifIndexes)
        func rates(of value: FlowValue, count: Int) async throws -> [(flow: FlowTuple, rate: Double)] {
            let rows = try await rows(
                by: FlowTuple.groupingWithFrames, counting: value, where: filter,
                at: .listed(addresses: [agent], names: []), count: count)
            return rows.map { ($0.key, $0.flow.rate ?? 0) }
        }
        // Flows with many packets may have few bytes.
        let bytes = try await rates(of: .bytes, count: byPackets ? HistoryFlowsQuery.countMax : Self.largeFlowRows)
        var flows: [FlowRate] = []
        for (flow, rate) in byPackets ? try await rates(of: .frames, count: Self.largeFlowRows) : bytes {
            // A flow that is sampled on ingress and on egress has two rows.
            guard flows.count < count, !flows.contains(where: { $0.flow.isSameFlow(as: flow) }) else { continue }
            guard let byteRate = bytes.first(where: { $0.flow == flow })?.rate else { continue }
            flows.append(FlowRate(flow, bitsPerSecond: 8 * byteRate, packetsPerSecond: byPackets ? rate : nil))
        }
        return isDisabled ? nil : flows
    }

    /// The tunnel endpoints and VNIs behind which a host is, the busiest first.
    /// - Parameter agents: its switches.
    package func overlays(of host: IPAddress, at agents: Set<IPAddress>) async throws -> [(
        endpoint: IPAddress, vni: Int?
    )] {
        guard (1...QueryLimits.agentsMax).contains(agents.count) else { return [] }
        // A leaf that samples on ingress sees only the tunnels that end there.
        for end in [PacketEnd.destination, .source] {
            let grouping = Grouping(.address(of: end, in: .tunnel), .optional(.vni)) { (endpoint: $0, vni: $1) }
            var query = query(
                by: grouping, counting: .bytes, where: SampleKey.address(of: end, in: .inner).equals(host),
                at: .listed(addresses: agents, names: []))
            query.mode = .sum
            let overlays = try await rows(of: query).map(\.key)
            if !overlays.isEmpty { return overlays }
        }
        return []
    }

    /// The host's ports in the interval, the latest first.
    package mutating func locations(
        of host: ObservationFilter, in directory: HostMonitor, _ survey: FabricSurvey
    ) async throws -> [HostAttachment] {
        do {
            let (attachments, recording) = try await directory.locate(host, in: interval, survey, reader.queries)
            isTruncated = recording.isTruncated
            recorded = (recording.seconds, !recording.gaps.isEmpty, recording.oneIn)
            return attachments
        } catch HistoryError.disabled {
            isDisabled = true
            return []
        }
    }
}

/// How the packets of a row pass a switch.
private struct HopKey {
    let input: SampledPort, output: SampledPort
    let direction: SampledDirection?
    let ttl: Int?, tunnelTTL: Int?

    static var grouping: Grouping<HopKey> {
        Grouping(
            .inputPort.orUnnamed, .outputPort.orUnnamed, .optional(.direction), .optional(.ttl(in: .inner)),
            .optional(.ttl(in: .tunnel))
        ) { HopKey(input: $0, output: $1, direction: $2, ttl: $3, tunnelTTL: $4) }
    }
}

extension Place {
    /// nil unless the data source is an interface.
    package var ifIndex: UInt32? {
        if case .numbered(let source) = source, source.isInterface { source.index } else { nil }
    }
}
