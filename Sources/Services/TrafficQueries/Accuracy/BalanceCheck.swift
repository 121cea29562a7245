// Reads the counters and samples that `SwitchBalance` compares: those of the last minutes of a query's interval.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import History
internal import NetworkModel
internal import PacketCounting
internal import QueryScope

struct BalanceCheck {
    struct Subject: Hashable {
        let agents: AgentSelector
        let window: Range<Int64>
        let usesDatedLinks: Bool
    }

    private let history: HistoryCoordinator
    private let graph: NetworkGraph
    /// Indices into the inventory's devices.
    private let switches: [Int]
    let subject: Subject

    /// Traffic counts as unsampled only if it exceeds all that the other agents sample, which is rare among more.
    private static let switchesMax = 16
    /// Unit: nanoseconds.
    private static let windowLength: Int64 = 300_000_000_000, windowAlignment: Int64 = 10_000_000_000
    /// A few polls.
    private static let polledSecondsMin = 60.0
    /// The other agents may see the same packets with fewer headers.
    private static let otherAgentsFactor = 1.1

    /// nil if there is nothing to compare.
    init?(of agents: AgentSelector, until end: Int64, in graph: NetworkGraph, _ history: HistoryCoordinator) {
        guard agents.restriction.isOfAgentsOnly else { return nil }
        let devices = graph.inventory.devices
        let needsNode = agents.dependsOnLinks
        let selected = devices.indices.lazy.filter {
            !devices[$0].isHost && agents.mayInclude(devices[$0].agent) && (!needsNode || devices[$0].node != nil)
        }
        switches = Array(selected.prefix(Self.switchesMax + 1))
        let aligned = end / Self.windowAlignment * Self.windowAlignment
        guard (1...Self.switchesMax).contains(switches.count), aligned > 0 else { return nil }
        subject = Subject(
            agents: agents, window: max(0, aligned - Self.windowLength)..<aligned,
            usesDatedLinks: agents.dependsOnLinks && history.context.facts != nil)
        self.graph = graph
        self.history = history
    }

    /// - Throws: `HistoryError`.
    func imbalances() async throws -> [UnsampledTraffic.Imbalance] {
        var found: [(imbalance: UnsampledTraffic.Imbalance, sampledRate: Double)] = []
        for balance in try await balances() where !balance.isClosed {
            guard let samples = try await samples(at: balance.agent) else { continue }
            guard let imbalance = balance.imbalance(given: samples.map { $0.key.samples(of: $0.flow) }) else {
                continue
            }
            found.append((imbalance, samples.reduce(0) { $0 + ($1.flow.rate ?? 0) }))
        }
        guard !found.isEmpty else { return [] }
        // An unpolled port may be a link, at whose other end the packets are sampled.
        guard let all = try await history.flows(sum(by: .total, at: subject.agents)).flows.first else { return [] }
        let allRate = (all.rate ?? 0) * (1 + (all.error ?? 0))
        return found.filter { $0.provenRate > Self.otherAgentsFactor * (allRate - $1) }.map(\.imbalance)
    }

    private func balances() async throws -> [SwitchBalance] {
        let agents = switches.map { graph.inventory.devices[$0].agent }
        var query = HistoryMetricsQuery(
            try ["ifinoctets", "ifoutoctets"].map { try HistoryMetricsQuery.Term($0) },
            agents: .listed(addresses: Set(agents), names: []), interval: subject.window,
            step: Int64(subject.window.count))
        query.count = HistoryMetricsQuery.countMax
        var counters: [IPAddress: [UInt32: SwitchBalance.Counters]] = [:]
        var polled: Set<IPAddress> = []
        for series in try await history.metrics(query).series {
            guard let (agent, ifIndex) = series.port, let mean = series.mean, mean.isFinite else { continue }
            let direction: WritableKeyPath<SwitchBalance.Counters, Double> = series.term == 0 ? \.input : \.output
            counters[agent, default: [:]][ifIndex, default: SwitchBalance.Counters()][keyPath: direction] = mean
            if series.seconds >= Self.polledSecondsMin { polled.insert(agent) }
        }
        return zip(switches, agents).filter { polled.contains($1) }.map { device, agent in
            SwitchBalance(of: device, in: graph, counters: counters[agent] ?? [:])
        }
    }

    /// nil if the switch has too many pairs of ports to list them.
    private func samples(at agent: IPAddress) async throws -> [FlowRow<Passage>]? {
        let query = sum(by: Passage.grouping, at: .listed(addresses: [agent], names: []))
        let rows = try await history.rows(of: query)
        return rows.count < query.count ? rows : nil
    }

    private func sum<Key>(by grouping: Grouping<Key>, at agents: AgentSelector) -> GroupedQuery<Key> {
        var query = GroupedQuery(by: grouping, counting: .bytes, at: agents, in: subject.window)
        query.mode = .sum
        query.count = HistoryFlowsQuery.countMax
        query.needsOther = false
        query.isProbe = true
        query.usesCurrentPorts = true
        return query
    }
}

/// How the packets of a row pass the switch.
private struct Passage {
    let direction: SampledDirection
    let input: SampledPort, output: SampledPort
    let isUnicast: Bool

    static var grouping: Grouping<Passage> {
        Grouping(
            .direction.defaulting(to: .ingress), .inputPort.orUnnamed, .outputPort.orUnnamed,
            .isUnicast.defaulting(to: true)
        ) { Passage(direction: $0, input: $1, output: $2, isUnicast: $3) }
    }

    func samples(of flow: HistoryFlow) -> SwitchBalance.Samples {
        // Discarded packets and the switch's own have a name instead of an ifIndex, and pass no polled port there.
        func ifIndex(of port: SampledPort) -> UInt32? { port == .unnamed ? nil : port.ifIndex ?? .max }
        return SwitchBalance.Samples(
            isIngress: direction == .ingress, input: ifIndex(of: input), output: ifIndex(of: output),
            isFlooded: !isUnicast || output == .multiple, rate: flow.rate ?? 0, count: flow.samples)
    }
}
