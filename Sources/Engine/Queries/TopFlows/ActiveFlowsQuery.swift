// The query for the largest flows over many data sources (`/activeflows`).

internal import AgentRecords
internal import Bytes
internal import ExactStatistics
package import QueryScope
internal import ShardEngine

package struct ActiveFlowsQuery: Hashable, Sendable {
    /// How a flow's rates at several data sources are combined.
    package enum Mode: String, CaseIterable, Sendable {
        /// The largest rate: several switches on a flow's path see the same packets.
        case max
        /// The smallest rate at a data source that has the flow.
        case min
        case sum
        /// The mean over the data sources that have the flow.
        case avg
        /// The sum over edge ports, incoming or outgoing, whichever is larger.
        case edge
        /// The largest rate at ports with links.
        case core
        /// Each packet once: the sum over the ports whose role is `edge`, or the rate at one port of unknown role if that is larger.
        case dedup

        /// Whether the rates at all data sources are needed, not only the largest or smallest.
        var keepsRates: Bool { self != .max && self != .min && self != .core }
    }

    package let agents: AgentSelector
    package let flow: String
    package let maxFlows: Int
    package let minValue: Double
    package let mode: Mode
    /// For mode `dedup`.
    package var roles = PortRoles()
    /// See ``KeyPattern``; nil for all flows.
    package let keyFilter: String?

    package static let maxFlowsMax = 10_000

    package init(
        agents: AgentSelector, flow: String, maxFlows: Int = 100, minValue: Double = 0, mode: Mode = .max,
        keyFilter: String? = nil
    ) {
        self.agents = agents
        self.flow = flow
        self.maxFlows = Swift.max(0, Swift.min(maxFlows, ActiveFlowsQuery.maxFlowsMax))
        self.minValue = minValue
        self.mode = mode
        self.keyFilter = keyFilter
    }
}

/// A flow's rates at the data sources of some shards.
package struct FlowTally: Sendable {
    /// Number of data sources that have the flow.
    package private(set) var count = 0
    /// The data source that represents the flow: the one with the largest rate, or with the smallest in mode `min`; among equal
    /// ones the first.
    package private(set) var best: (place: Place, value: Double, arrival: Int64, values: [Double])?
    /// All rates in any order, for modes that sum them.
    private(set) var rates: [FlowRate] = []

    let prefersSmallest: Bool

    package init(_ mode: ActiveFlowsQuery.Mode = .max) { prefersSmallest = mode == .min }

    init(
        count: Int, best: (place: Place, value: Double, arrival: Int64, values: [Double])?,
        rates: [FlowRate], prefersSmallest: Bool
    ) {
        self.prefersSmallest = prefersSmallest
        self.count = count
        self.best = best
        self.rates = rates
    }

    mutating func add(_ reading: FlowReading, at place: Place, keepsRates: Bool) {
        count += 1
        offer((place, reading.value, reading.arrival, reading.values))
        if keepsRates { rates.append(FlowRate(value: reading.value, ingressShare: reading.ingressShare)) }
    }

    package mutating func merge(_ other: FlowTally) {
        count += other.count
        if let best = other.best { offer(best) }
        rates += other.rates
    }

    private mutating func offer(_ candidate: (place: Place, value: Double, arrival: Int64, values: [Double])) {
        if let best {
            let isWorse = prefersSmallest ? candidate.value > best.value : candidate.value < best.value
            if isWorse || best.value == candidate.value && best.place < candidate.place { return }
        }
        best = candidate
    }

    package func value(_ mode: ActiveFlowsQuery.Mode) -> Double { mode.value(of: rates[...], best: best?.value ?? 0) }

    /// What came in and what went out at all data sources together, in modes that sum rates. Agents that sample both ways have each packet
    /// in both.
    package var throughput: (incoming: Double, outgoing: Double) {
        rates.reduce((0, 0)) { ($0.0 + $1.value * $1.ingressShare, $0.1 + $1.value * (1 - $1.ingressShare)) }
    }

    func counted(_ count: Int) -> FlowTally {
        FlowTally(count: count, best: best, rates: rates, prefersSmallest: prefersSmallest)
    }
}

extension ActiveFlowsQuery.Mode {
    /// Combines a flow's rates.
    /// - Parameter best: the rate at the data source that represents the flow.
    func value(of rates: ArraySlice<FlowRate>, best: Double) -> Double {
        switch self {
        case .max, .min, .core: best
        case .sum: sum(rates) { $0.value }
        case .avg: rates.isEmpty ? 0 : sum(rates) { $0.value } / Double(rates.count)
        case .edge: Swift.max(sum(rates) { $0.value * $0.ingressShare }, sum(rates) { $0.value * (1 - $0.ingressShare) })
        case .dedup: rates.reduce(sum(rates) { $0.value * $0.ingressShare }) { Swift.max($0, $1.value * (1 - $1.ingressShare)) }
        }
    }

    /// The bounds of a flow's rate, apart from its sampling error; nil for other modes than `dedup`.
    package func range(of flow: ActiveFlowAnswer) -> ClosedRange<Double>? {
        guard self == .dedup else { return nil }
        return flow.recountedRange ?? flow.value...Swift.max(flow.value, sum(flow.tally.rates[...]) { $0.value })
    }

    /// nil for other modes than `dedup`.
    package func uncertainty(of flows: [ActiveFlowAnswer]) -> CountingUncertainty? {
        guard self == .dedup else { return nil }
        let all = flows.compactMap(range).reduce(0...0) { $0.lowerBound + $1.lowerBound...$0.upperBound + $1.upperBound }
        return CountingUncertainty(of: flows.reduce(0) { $0 + $1.value }, within: all)
    }

    /// The exact sum, rounded once, which does not depend on the order of addition.
    private func sum(_ rates: ArraySlice<FlowRate>, _ term: (FlowRate) -> Double) -> Double {
        var sum = CompensatedSum()
        for rate in rates { sum.add(term(rate)) }
        if let value = sum.value { return value }
        var exact = ExactSum()
        for rate in rates { exact.add(term(rate)) }
        return exact.value
    }
}

/// The flows of some shards by packed key.
package typealias FlowPartial = [[UInt8]: FlowTally]

/// One flow of the answer.
package struct ActiveFlowAnswer: Sendable {
    package let key: [UInt8]
    package let value: Double
    package let tally: FlowTally
    var recountedRange: ClosedRange<Double>?

    /// The flow with a rate from the history.
    package func recounted(_ value: Double, within range: ClosedRange<Double>) -> ActiveFlowAnswer {
        ActiveFlowAnswer(key: key, value: value, tally: tally, recountedRange: range)
    }

    /// The flow with the number of its data sources, which was determined after the flow itself; at least one, even if the flow
    /// has disappeared since.
    func counted(_ count: Int) -> ActiveFlowAnswer {
        ActiveFlowAnswer(key: key, value: value, tally: tally.counted(max(1, count)))
    }
}

extension ActiveFlowsQuery {
    /// Creates the answer from all flows found: largest first, equal ones ordered by key.
    package func answer(_ flows: FlowPartial) -> [ActiveFlowAnswer] {
        let ranked = flows.indices.map { (place: $0, value: flows.values[$0].value(mode)) }.filter { $0.value >= minValue }
            .sorted { ActiveFlowsQuery.ranks(flows.keys[$0.place], $0.value, before: flows.keys[$1.place], $1.value) }
        return ranked.prefix(maxFlows).map { ActiveFlowAnswer(key: flows.keys[$0.place], value: $0.value, tally: flows.values[$0.place]) }
    }

    /// Merges the results of several shards.
    package func merge(_ parts: [FlowPartial]) -> FlowPartial {
        guard let first = parts.first else { return [:] }
        return parts.dropFirst().reduce(into: first) { merged, part in
            for (key, tally) in part { merged[key, default: FlowTally(mode)].merge(tally) }
        }
    }

    /// The pattern for the requested keys; nil for all.
    func pattern(_ flow: ActiveFlow) -> KeyPattern? { keyFilter.map { KeyPattern($0, of: flow) } }

    /// Whether the query includes a data source, and its mode counts it.
    func selects(_ view: AgentView, source: Int) -> Bool {
        guard agents.selects(view, source: source) else { return false }
        return switch mode {
        case .max, .min, .sum, .avg, .dedup: true
        case .edge: view.portClass(source) == .edge
        case .core: view.portClass(source) == .core
        }
    }
}
