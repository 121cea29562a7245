// The history queries for dropped packets: notifications, samples that are marked as discarded, and counters.

internal import Bytes
package import FabricHealth
internal import FlowLanguage
internal import History
internal import Labels
internal import MetricCatalogue
internal import Queries
internal import QueryDistribution
package import QueryScope

/// The raw value is the index of its term or column in a query.
private enum DiscardCounter: Int, CaseIterable {
    case input, output

    var metric: String { self == .input ? "ifindiscards" : "ifoutdiscards" }
}

/// Where and why the packets of a row were dropped.
struct DropKey {
    fileprivate let input: SampledPort, output: SampledPort
    fileprivate let reason: String
    fileprivate let direction: SampledDirection?
    fileprivate var flow: FlowTuple = .unknown

    fileprivate static var byPort: Grouping<DropKey> {
        Grouping(.inputPort.orUnnamed, .outputPort.orUnnamed, .dropReason, .optional(.direction)) {
            DropKey(input: $0, output: $1, reason: $2, direction: $3)
        }
    }

    static var byFlow: Grouping<DropKey> {
        byPort.followed(by: FlowTuple.grouping) { atPort, flow in
            var key: DropKey = atPort
            key.flow = flow
            return key
        }
    }
}

extension RecordedTraffic {
    /// The drops of the network: none of a server, and none of the sockets of a switch.
    /// - Parameter counters: of the same interval. With a filter they only locate drops, and are read here if any needs
    ///   that.
    mutating func drops(
        filter: SampleFilter?, agents: AgentSelector = .all, counters: [DiscardRates] = [], _ survey: FabricSurvey
    ) async throws -> [Drop] {
        var drops: [Drop] = try await reportedDrops(
            where: filter.excludingHostDrops, areNotifications: true, at: agents)
        let servers: Set<IPAddress> = drops.isEmpty ? [] : survey.servers
        drops.removeAll { servers.contains($0.agent) }
        drops += try await reportedDrops(where: filter, areNotifications: false, at: agents)
        let unlocated = Set(drops.filter(\.lacksOutput).map(\.agent))
        let outputs = try await outputs(at: unlocated, filter: filter)
        var counters = counters
        if filter != nil, !unlocated.isEmpty {
            counters =
                try await discardRates(
                    of: .listed(addresses: unlocated, names: []), count: discardingPortsMax) ?? []
        }
        drops = drops.located(outputs: outputs, counters: counters)
        if filter == nil, drops.needs(moreThan: counters, limit: discardingPortsMax) { isTruncated = true }
        // Without their flows, the drops in a queue may not be found at its port.
        if drops.contains(where: { $0.flow == .unknown && $0.lacksOutput }) { isTruncated = true }
        return drops.estimated(seconds: seconds, counters: filter == nil ? counters : [])
    }

    /// The largest by flow, and the remainders of their ports.
    mutating func reportedDrops(where filter: SampleFilter?, areNotifications: Bool, at agents: AgentSelector)
        async throws -> [Drop]
    {
        func read(by grouping: Grouping<DropKey>, count: Int?) async throws -> [Drop] {
            let rows = try await rows(by: grouping, where: filter, dropped: areNotifications, at: agents, count: count)
            return rows.map { key, place, flow in
                let output = !areNotifications && key.direction == .egress ? place.ifIndex : key.output.ifIndex
                return Drop(
                    agent: place.agent, input: key.input.ifIndex ?? 0, output: output ?? 0, reason: key.reason,
                    flow: key.flow
                ).counting(flow, areNotifications: areNotifications)
            }
        }
        let flows = try await read(by: DropKey.byFlow, count: HistoryFlowsQuery.countMax)
        guard flows.count == HistoryFlowsQuery.countMax else { return flows }
        let ports = try await read(by: DropKey.byPort, count: nil)
        hasManyDrops = true
        return flows + flows.remainders(ofPorts: ports)
    }

    /// What the drops lack of each reason if too many ports have any. Only the reasons and the rates are meaningful.
    func dropsAtOtherPorts(than drops: [Drop], filter: SampleFilter?, agents: AgentSelector, _ survey: FabricSurvey)
        async throws -> [Drop]
    {
        guard isTruncated, hasManyDrops else { return [] }
        var totals = try await totalsByReason(where: filter.excludingHostDrops, areNotifications: true, at: agents)
        totals += try await totalsByReason(where: filter, areNotifications: false, at: agents)
        var known: [Drop] = drops
        if let servers = agents.restricted(toServersOf: survey) {
            known += try await totalsByReason(where: filter.excludingHostDrops, areNotifications: true, at: servers)
        }
        return known.remainders(ofReasons: totals).estimated(seconds: seconds, counters: [])
    }

    private func totalsByReason(where filter: SampleFilter?, areNotifications: Bool, at agents: AgentSelector)
        async throws -> [Drop]
    {
        var query = query(by: Grouping<String>(.dropReason), where: filter, dropped: areNotifications, at: agents)
        query.mode = .sum
        query.count = HistoryFlowsQuery.countMax
        return try await rows(of: query).map { reason, flow in
            Drop(agent: IPAddress(v4: 0), input: 0, output: 0, reason: reason, flow: .unknown)
                .counting(flow, areNotifications: areNotifications)
        }
    }

    /// Of the largest flows, which are those that fill queues.
    private mutating func outputs(at agents: Set<IPAddress>, filter: SampleFilter?) async throws -> [FlowOutput] {
        guard !agents.isEmpty else { return [] }
        let port = Grouping<SampledPort>(.outputPort.orUnnamed)
        let rows = try await rows(
            by: port.followed(by: FlowTuple.grouping) { (output: $0, flow: $1) }, where: filter,
            at: .listed(addresses: agents, names: []), count: HistoryFlowsQuery.countMax)
        return rows.compactMap { key, place, _ in
            guard let output = key.output.ifIndex, (1..<0x3FFF_FFFF).contains(output) else { return nil }
            return FlowOutput(agent: place.agent, flow: key.flow, output: output)
        }
    }

    /// The means of the ports with the most input discards, and of those with the most output discards; nil without the
    /// history.
    package func discardRates(of agents: AgentSelector, count: Int) async throws -> [DiscardRates]? {
        let terms = try DiscardCounter.allCases.map { try HistoryMetricsQuery.Term($0.metric) }
        var query = HistoryMetricsQuery(terms, agents: agents, interval: interval, step: Int64(interval.count))
        query.count = count
        let series: [PortSeries]
        do { series = try await history.metrics(query).series } catch HistoryError.disabled { return nil }
        // A port that a full list lacks has at most the rate of its last one.
        let unlisted = terms.indices.map { term -> Double? in
            let listed = series.filter { $0.term == term }
            return listed.count == count && listed.last?.mean == 0 ? 0 : nil
        }
        var ports: [(agent: IPAddress, ifIndex: UInt32, rates: [Double?], seconds: Double)] = []
        var indices: [IPAddress: [UInt32: Int]] = [:]
        for one in series {
            guard let (agent, ifIndex) = one.port else { continue }
            let index = indices[agent]?[ifIndex] ?? ports.count
            if index == ports.count { ports.append((agent, ifIndex, unlisted, one.seconds)) }
            indices[agent, default: [:]][ifIndex] = index
            ports[index].rates[one.term] = one.mean
        }
        return ports.map {
            DiscardRates(
                agent: $0.agent, ifIndex: $0.ifIndex, input: $0.rates[DiscardCounter.input.rawValue],
                output: $0.rates[DiscardCounter.output.rawValue], seconds: $0.seconds)
        }
    }
}

extension SampleFilter? {
    /// For drop notifications.
    var excludingHostDrops: SampleFilter { SampleKey.isHostDrop.equals(false).and(self) }
}

extension AgentSelector {
    /// nil if it selects no server.
    func restricted(toServersOf survey: FabricSurvey) -> AgentSelector? {
        let servers: [IPAddress] = survey.servers.filter(mayInclude)
        guard !servers.isEmpty else { return nil }
        return restricted(to: PortRestriction(ports: Dictionary(uniqueKeysWithValues: servers.map { ($0, .all) })))
    }
}

extension Drop {
    fileprivate func counting(_ flow: HistoryFlow, areNotifications: Bool) -> Drop {
        var drop = self
        if areNotifications {
            // Unlike the number of samples, the total makes up for downsampling.
            drop.notifications = Int(UInt32(exactly: flow.total.rounded()) ?? .max)
        } else {
            drop.packetsPerSecond = flow.rate ?? 0
            drop.variance = drop.packetsPerSecond * drop.packetsPerSecond / Double(max(1, flow.samples))
        }
        return drop
    }
}

extension TrafficReader {
    /// The ports with the most input discards, and those with the most output discards.
    package func latestDiscardRates(of agents: AgentSelector, count: Int) async throws -> [DiscardRates] {
        var found: [DiscardRates] = []
        let instant = queries.now
        for ranked in DiscardCounter.allCases {
            let columns: [TableColumn] = try DiscardCounter.allCases.map {
                TableColumn(
                    reference: try MetricReference($0.metric, in: .standard), name: $0.metric, isOptional: $0 != ranked)
            }
            let order = RowOrder(column: ranked.rawValue, isDescending: true, limit: max(count, 1))
            let query = RowQuery(agents: agents, columns: .table(columns), filter: .none, order: order)
            var rows = try await queries.rows(query, at: instant)
            while let row = try await rows.next() {
                guard let ifIndex = row.place.ifIndex else { continue }
                func rate(of counter: DiscardCounter) -> Double? {
                    if case .number(let rate)? = row.cells[counter.rawValue]?.reading.value { rate } else { nil }
                }
                found.append(
                    DiscardRates(
                        agent: row.place.agent, ifIndex: ifIndex, input: rate(of: .input), output: rate(of: .output)))
            }
        }
        return found
    }
}
