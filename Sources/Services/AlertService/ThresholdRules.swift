// The conditions of thresholds that have destinations. The shards' triggered states say what is exceeded; events add
// the values, and the crossings that began and ended between two polls.

internal import AgentRecords
internal import Alerts
internal import Bytes
internal import Definitions
internal import EventLogs
internal import FabricHealth
internal import Labels
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import TrafficQueries

struct ThresholdRules: Sendable {
    let queries: QueryCoordinator
    let events: EventLog
    let fabric: FabricThresholds

    /// Bounds the work per threshold and poll.
    private static let statesMax = 4 * IncidentTracker.conditionsMax

    /// - Parameter firstEvent: ID of the first event that no earlier call has seen.
    /// - Returns: the rules, and the `firstEvent` of the next call.
    func rules(in set: DefinitionSet, firstEvent: Int64, naming report: FabricReport, at instant: Instant) async -> (
        rules: [AlertRule], nextEvent: Int64
    ) {
        let thresholds = set.thresholds.filter { !$0.value.notify.isEmpty }.ordered { $0.key < $1.key }
        guard !thresholds.isEmpty else { return ([], events.events.nextID) }
        // A triggered state lasts for the timeout after the value has fallen, which must not count towards the
        // duration.
        let delayed = thresholds.filter { $0.value.duration > 0 && $0.value.timeout != nil }.map(\.key)
        let completeness = Completeness()
        let all = TriggeredQuery(agents: .all, thresholds: thresholds.map(\.key))
        let queries: QueryCoordinator = queries.reporting(to: completeness)
        let triggered = try? await queries.gather(all, at: instant)
        let exceeded = delayed.isEmpty ? [] : try? await queries.gather(ExceededQuery(thresholds: delayed), at: instant)
        let measured = await fabric.measured
        let confirmedValues = await fabric.confirmedValues
        let states = Dictionary(grouping: (triggered ?? []) + (await fabric.triggered(all)), by: \.threshold)
        let above = Dictionary(
            grouping: (exceeded ?? []) + (await fabric.triggered(all, onlyExceeded: true)), by: \.threshold)
        let recent = await events.events(after: firstEvent - 1, thresholds: [], limit: nil, timeout: .zero)
        let crossings = Dictionary(grouping: recent.reversed().map(\.record), by: \.threshold)
        let isComplete =
            triggered != nil && exceeded != nil && completeness.share.map { $0.isComplete && $0.warming == 0 } ?? true
        let rules = thresholds.map { name, threshold in
            let known = threshold.notify.filter { set.notifications[$0].map { $0.format != .ddosProtect } ?? false }
            var rule = AlertRule(
                .threshold, name: name, destinations: Dictionary(known.map { ($0, .info) }, uniquingKeysWith: { $1 }))
            (rule.duration, rule.isComplete) = (Int64(threshold.duration * 1e9), isComplete)
            let isUnknown = set.isAggregate(threshold) && !measured.contains(name)
            if isUnknown { rule.isComplete = false }
            let active = delayed.contains(name) ? Set((above[name] ?? []).map { id($0.place, $0.flowKey) }) : nil
            var current: Set<String> = []
            var found = states[name] ?? []
            if found.count > ThresholdRules.statesMax {
                (found, rule.isComplete) = (Array(found.prefix(ThresholdRules.statesMax)), false)
            }
            for state in found {
                let id = id(state.place, state.flowKey)
                var condition = condition(id, of: threshold, at: state.place, flowKey: state.flowKey)
                condition.isExpiring = active?.contains(id) == false
                condition.isUnconfirmed = isUnknown && confirmedValues[name]?[state.flowKey] == nil
                condition.isStale = condition.isUnconfirmed
                if !condition.isExpiring { current.insert(id) }
                rule.conditions.append(condition)
            }
            for event in crossings[name] ?? [] where event.metric == threshold.metric && event.level == threshold.value
            {
                let place = Place(agent: event.agent, source: event.source)
                let id = id(place, threshold.byFlow ? event.flowKey : nil)
                guard threshold.duration == 0 || current.contains(id) else { continue }
                var condition = condition(id, of: threshold, at: place, flowKey: event.flowKey)
                (condition.since, condition.value) = (event.time, event.value)
                rule.conditions.append(condition)
            }
            for index in rule.conditions.indices { complete(&rule.conditions[index], from: report) }
            return rule
        }
        return (rules, recent.first.map { $0.id + 1 } ?? firstEvent)
    }

    /// Mutes use the names of the inventory.
    private func complete(_ condition: inout AlertCondition, from report: FabricReport) {
        let location = condition.location
        guard let agent = location.agent else { return }
        let named = report.location(agent: agent, ifIndex: location.ifIndex)
        condition.location = AlertLocation(
            agent: agent, node: named.node, dataSource: location.dataSource, port: named.port)
        condition.lags = report.lag(of: named).map { [AlertLocation($0)] } ?? []
        condition.isStale = report.isOverdue(agent) || report.liveness.inventory.hasLeft(agent)
        condition.isUnconfirmed = !report.liveness.hasLatestPolls(of: agent, at: report.time)
        if condition.isStale, report.liveness.retirement(of: agent) != nil { condition.isExpiring = true }
    }

    private func id(_ place: Place, _ flowKey: String?) -> String { "\(place.agent) \(place.source) \(flowKey ?? "")" }

    private func condition(_ id: String, of threshold: ThresholdDefinition, at place: Place, flowKey: String?)
        -> AlertCondition
    {
        var origin = AlertOrigin()
        if place != .fabric {
            origin = AlertOrigin(agent: place.agent, dataSource: AlertDataSource(name: place.source.description))
        }
        var labels = ["metric": threshold.metric]
        labels["flowKey"] = flowKey
        for term in threshold.filter where place == .fabric && term.patterns.count == 1 {
            let value = term.patterns[0]
            if term.agents != nil {
                origin.aggregatedAgent = IPAddress(value)
                labels[AlertOrigin.aggregatedAgentLabel] = value
            }
            guard let name = LabelSelector.labelName(in: term.name), !value.isEmpty, !value.contains("*") else {
                continue
            }
            labels[AlertCondition.scopePrefix + name] = value
        }
        let scope: String = origin.agent?.description ?? ""
        return AlertCondition(id: id, scope: scope, severity: threshold.severity, origin: origin, labels: labels)
    }
}
