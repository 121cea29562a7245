// What all routes with `aggMode=dedup` share: they get the counting rules, and report how uncertain the result is.

internal import Bytes
internal import Definitions
internal import FlowLanguage
package import HTTPRouter
internal import History
internal import JSON
internal import Monitors
internal import NetworkModel
package import Queries
package import QueryDistribution
package import ShardEngine
package import Transport

extension APIContext {
    /// The flows that are read for each one that is listed, where the live tables and the history rank differently.
    private static let candidatesPerFlow = 10

    func countingMonitor() throws -> CountingMonitor {
        guard let counting else { throw HistoryError.disabled }
        return counting
    }

    /// The query with the rules that its mode needs.
    func withCountingRules(_ query: HistoryFlowsQuery) async throws -> HistoryFlowsQuery {
        guard query.mode == .dedup else { return query }
        return try await readingHistory {
            var query = query
            // A packet is dropped only once, so the sum counts it once.
            guard !query.definition.dropped else {
                // This fails if a worker does not support the mode.
                _ = try await countingMonitor().roles(in: CountingScope(agents: query.agents))
                query.schedule = CountingSchedule(always: .countingAll)
                query.roles = PortRoles(unlisted: .edge)
                return query
            }
            if let routers = try await bgpAgents(for: query) { query.agents = routers }
            let scope = CountingScope(agents: query.agents, source: query.source)
            (query.schedule, query.roles) = try await countingMonitor().schedule(for: scope, in: query.interval)
            return query
        }
    }

    /// Only routers report AS numbers, so a packet must count at the first of them. nil if that does not apply.
    private func bgpAgents(for query: HistoryFlowsQuery) async throws -> AgentSelector? {
        guard query.definition.readsBGP, query.agents.base != .edge, query.agents.base != .core else { return nil }
        let scope = CountingScope(agents: query.agents, source: query.source)
        let agents = try await countingMonitor().bgpAgents(in: scope, during: query.interval)
        let canBeListed = (1...QueryLimits.agentsMax).contains(agents.count)
        guard canBeListed else { return nil }
        return AgentSelector.listed(addresses: agents, names: []).restricted(to: query.agents.restriction)
    }

    /// The largest flows in any mode; nil when there is no such definition.
    package func activeFlows(_ query: ActiveFlowsQuery, at instant: Instant) async throws -> ActiveFlows? {
        guard query.mode == .dedup, let definition = definitions().flows[query.flow] else {
            return try await queries.activeFlows(query, at: instant)
        }
        if try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).valueFunction != .rate {
            throw HTTPProblem.badRequest(
                "aggMode: dedup adds up rates, so a live flow's value must not have a function; query the history")
        }
        let survey = try await readingHistory {
            try await countingMonitor().roles(in: CountingScope(agents: query.agents))
        }
        var query = query
        if definition.dropped {
            query.roles = PortRoles(unlisted: .edge)
        } else if survey.isSufficient, !definition.readsBGP {
            survey.update(&query.roles)
        } else {
            return try await recountedFlows(query, definition, at: instant)
        }
        return try await queries.activeFlows(query, at: instant)
    }

    /// The live tables do not know the sources and TTLs of a flow's packets, so the rates come from the history.
    private func recountedFlows(
        _ query: ActiveFlowsQuery, _ definition: FlowDefinition, at instant: Instant
    ) async throws -> ActiveFlows? {
        let candidates = ActiveFlowsQuery(
            agents: query.agents, flow: query.flow, maxFlows: Self.candidatesPerFlow * query.maxFlows, mode: .sum,
            keyFilter: query.keyFilter)
        guard var live = try await queries.activeFlows(candidates, at: instant) else { return nil }
        // A mean over twice the smoothing time has the same delay and variance as the smoothed rate.
        let length = Int64(2e9 * max(1, definition.t))
        var recent = HistoryFlowsQuery(definition, agents: query.agents, last: length, at: instant)
        recent.mode = .dedup
        recent.count = query.keyFilter == nil ? candidates.maxFlows : HistoryFlowsQuery.countMax
        let counted = try await readingHistory { try await queries.history.flows(withCountingRules(recent)) }
        let byKey = Dictionary(live.flows.map { (live.keyText($0), $0) }) { first, _ in first }
        let flows = counted.flows.compactMap { flow -> ActiveFlowAnswer? in
            guard let rate = flow.rate, rate >= query.minValue, let range = flow.range, flow.total != 0 else {
                return nil
            }
            let perSecond = abs(rate / flow.total)
            return byKey[flow.key]?.recounted(rate, within: range.lowerBound * perSecond...range.upperBound * perSecond)
        }
        let mayLackMatches = query.keyFilter != nil && counted.flows.count == recent.count
        let others = mayLackMatches ? live.estimates(ofFlowsBelow: counted.flows) : []
        live.flows = Array((flows + others.filter { $0.value >= query.minValue }).prefix(query.maxFlows))
        // The candidates were not limited to `minValue`.
        let largeCount = counted.flows.count { $0.rate ?? 0 >= query.minValue }
        let mayLackFlows = largeCount > flows.count || largeCount == recent.count || mayLackMatches
        live.isTruncated = live.isTruncated && mayLackFlows
        return live
    }
}

extension ActiveFlows {
    /// For sums whose flows are too small for a ranking. Each rate is between that of the busiest port and the sum.
    fileprivate func estimates(ofFlowsBelow ranking: [HistoryFlow]) -> [ActiveFlowAnswer] {
        let ranked = Set(ranking.map(\.key))
        let estimates = flows.filter { !ranked.contains(keyText($0)) }.map { flow in
            let rate = min(flow.tally.best?.value ?? 0, flow.value, ranking.last?.rate ?? 0)
            return flow.recounted(rate, within: rate...flow.value)
        }
        return estimates.ordered { $0.value > $1.value }
    }
}

extension HistoryFlowsQuery {
    init(_ definition: FlowDefinition, agents: AgentSelector, last length: Int64, at instant: Instant) {
        let end = min(max(0, instant.nanoseconds), historyTimeMax - 1) + 1
        self.init(definition, agents: agents, interval: max(0, end - length)..<end)
    }
}

extension FlowDefinition {
    fileprivate var readsBGP: Bool {
        let expressions = keys + [filter ?? ""]
        return expressions.contains { $0.split { !$0.isLetter }.contains { $0.hasPrefix("bgp") } }
    }
}

extension CountingUncertainty {
    /// A smaller share is less than the usual sampling error.
    private static let notableShare = 0.05

    var mayBeTooLow: Bool { unknownShare >= Self.notableShare }
    var mayBeTooHigh: Bool { repeatedShare >= Self.notableShare }
}

extension RouteRequest {
    /// - Parameter uncertainty: nil for other aggregation modes.
    package func reporting(_ uncertainty: CountingUncertainty?, in response: HTTPResponse) -> HTTPResponse {
        guard let uncertainty else { return response }
        var response = response
        response.headers.add("weir-unknown-share", "\(uncertainty.unknownShare)")
        if uncertainty.mayBeTooLow {
            warnings.add(
                "some traffic is unsampled or at ports of unknown role, so the values may be too low; see /fabric/roles/json"
            )
        }
        if uncertainty.mayBeTooHigh {
            warnings.add(
                "some packets may count twice, as after NAT, so the values may be too high; see /fabric/roles/json")
        }
        return response
    }
}

extension JSONWriter {
    mutating func member(range: ClosedRange<Double>?) {
        if let range {
            member("range", points: [range.lowerBound, range.upperBound.isFinite ? range.upperBound : nil])
        }
    }
}
