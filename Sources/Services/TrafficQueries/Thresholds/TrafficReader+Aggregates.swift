// Computes the values of thresholds with `aggMode`, by the same queries as `/activeflows` and `/metric`.

internal import Bytes
package import Definitions
internal import FabricHealth
internal import FlowLanguage
internal import Glibc
internal import History
internal import Labels
internal import MetricCatalogue
internal import Monitors
internal import NetworkModel
internal import Queries
internal import QueryDistribution
package import QueryScope
internal import ShardEngine
internal import Supervision

extension TrafficReader {
    /// nil if no data source has the metric.
    func aggregates(of threshold: ThresholdDefinition, at instant: Instant) async throws -> ThresholdReading? {
        guard definitions().isAggregate(threshold) else { return nil }
        let aggregation: ThresholdDefinition.Aggregation = threshold.aggregation ?? .edge
        let isFlow = definitions().flows[threshold.metric] != nil
        if let error = threshold.aggregationError(isFlow: isFlow) { throw error }
        guard let agents = scope(of: threshold) else { return nil }
        if isFlow, let mode = ActiveFlowsQuery.Mode(rawValue: aggregation.rawValue) {
            if await areSilent(agents) { return nil }
            // Without `aggMode`, the value of a flow definition is that of its largest flow.
            let testsEachFlow: Bool = threshold.byFlow || threshold.aggregation == nil
            let query = ActiveFlowsQuery(
                agents: agents, flow: threshold.metric, maxFlows: ActiveFlowsQuery.maxFlowsMax,
                minValue: testsEachFlow ? threshold.value : 0, mode: mode)
            guard let found = try await activeFlows(query, at: instant, separatesRows: threshold.byFlow) else {
                return nil
            }
            let reading =
                testsEachFlow
                ? ThresholdReading(found) : try await total(of: found, query, level: threshold.value, at: instant)
            return await followsOutage(flow: query.flow, at: instant) ? reading.asLowerBound : reading
        }
        let pairs = threshold.metricTerms.flatMap { term in term.patterns.map { (name: term.name, pattern: $0) } }
        let term = try MetricTerm("\(aggregation.rawValue):\(threshold.metric)", in: queries.catalogue)
        let requested = MetricQuery(
            agents: agents, terms: [term], filter: RowFilter(grouping: pairs, in: queries.catalogue))
        let results = try await metrics(requested, selectedBy: Definition(threshold).labelSelector, at: instant)
        guard case .number(let number)? = results.first?.value else { return nil }
        return ThresholdReading(number)
    }

    private func total(
        of found: ActiveFlows, _ query: ActiveFlowsQuery, level: Double, at instant: Instant
    ) async throws -> ThresholdReading {
        let listed = found.flows.reduce(0) { $0 + $1.value }
        guard found.isTruncated else { return ThresholdReading(listed) }
        var total = listed
        var hasGaps = false
        for window in query.mode.isAdditive ? [Smoothing.fullWindow] : [Smoothing.rerouteWindow, Smoothing.fullWindow] {
            // An event must not wait for an exact scan.
            if total > level, !query.mode.isAdditive { return ThresholdReading(total).asLowerBound }
            do {
                let recorded = try await recordedTotal(of: query, timeConstants: window, at: instant)
                total = max(total, recorded.rate)
                hasGaps = hasGaps || recorded.hasGaps
            } catch _ where total > level {
                return ThresholdReading(total).asLowerBound
            }
        }
        return hasGaps ? ThresholdReading(total).asLowerBound : ThresholdReading(total)
    }

    /// For more flows than a live query lists.
    private func recordedTotal(
        of query: ActiveFlowsQuery, timeConstants: Double, at instant: Instant
    ) async throws -> (rate: Double, hasGaps: Bool) {
        func failure(_ cause: String) -> JobError {
            JobError("failed to read the sum of more than \(query.maxFlows) flows from the history: \(cause)")
        }
        guard let definition = definitions().flows[query.flow] else { throw failure("the flow was deleted") }
        let smoothing = Smoothing(seconds: max(1, definition.t), timeConstants: timeConstants)
        var recent = HistoryFlowsQuery(definition, agents: query.agents, last: smoothing.length, at: instant)
        recent.step = smoothing.step
        recent.mode = HistoryFlowsQuery.Mode(rawValue: query.mode.rawValue) ?? .max
        recent.count = 1
        // Downsampling biases the total of the other modes.
        recent.isExact = !query.mode.isAdditive
        let result: HistoryFlows
        do {
            result = try await withCurrentFacts.flows(recent).result
        } catch {
            throw failure("\(error)")
        }
        let isBiased = recent.isExact && (result.oneIn > 1 || result.isTruncated)
        guard !isBiased, let others = result.other else {
            throw failure("it does not have their rates")
        }
        let rate = smoothing.rate(of: result.flows.first?.points ?? []) + smoothing.rate(of: others.points)
        return (rate, !result.gaps.isEmpty || result.isTotalUnknown)
    }

    /// Rates decay while Weir receives no datagrams, and take a while to recover.
    private func followsOutage(flow: String, at instant: Instant) async -> Bool {
        let since = await fabric.report.liveness.listeningSince
        let seconds = Smoothing.recoveryWindow * max(1, definitions().flows[flow]?.t ?? 0)
        return since > instant.nanoseconds - Int64(1e9 * seconds)
    }

    /// Then their flows are unknown, not zero.
    private func areSilent(_ agents: AgentSelector) async -> Bool {
        let report = await fabric.report
        let known = report.liveness.inventory.switches.keys.filter(agents.mayInclude)
        return !known.isEmpty && !known.contains { report.liveness.isReporting($0, at: report.time) }
    }

    /// The ports that a threshold combines; nil while its labels match nothing or are unknown, as on a follower.
    package func scope(of threshold: ThresholdDefinition) -> AgentSelector? {
        let listed = threshold.filter.compactMap(\.agents).first
        let agents = listed.map { AgentSelector.listed(addresses: $0, names: []) } ?? .all
        let selector = Definition(threshold).labelSelector
        guard !selector.isEmpty else { return agents }
        guard let snapshot = labels.latest else { return nil }
        guard let ports = LabelScope(selector, in: snapshot.table).ports, !ports.isEmpty else { return nil }
        return agents.restricted(to: PortRestriction(ports: ports))
    }
}

extension ActiveFlowsQuery.Mode {
    fileprivate var isAdditive: Bool { self == .sum || self == .dedup }
}

/// The exponential smoothing of live flows, applied to recorded rates.
private struct Smoothing {
    let seconds: Double
    /// The length of the window.
    let timeConstants: Double

    /// Older traffic has less than 1 % of the weight.
    static let fullWindow = 5.0
    /// A rate then has 95 % of its value again.
    static let recoveryWindow = 3.0
    /// With `max`, the history has the port that was the busiest over the window. In a window of 2 ln 2, a flow's new
    /// port overtakes its old one when it does so in the live tables.
    static let rerouteWindow = 1.4
    private static let stepsPerTimeConstant = 20.0

    private var stepSeconds: Double { (seconds / Self.stepsPerTimeConstant).rounded(.up) }
    /// Unit of both: nanoseconds.
    var step: Int64 { Int64(1e9 * stepSeconds) }
    var length: Int64 { step * Int64((timeConstants * seconds / stepSeconds).rounded(.up)) }

    /// A lower bound if any point is unknown.
    func rate(of points: [Double?]) -> Double {
        let decay = exp(-stepSeconds / seconds)
        return points.reduce(0) { decay * $0 + (1 - decay) * ($1 ?? 0) }
    }
}
