// Decides whether a threshold that is no longer triggered has recovered. It also stops being triggered when its agent
// goes silent, when a shard loses its state, and when Weir restarts.

internal import Alerts
internal import Bytes
internal import Definitions
internal import FabricHealth
internal import Labels
internal import Monitors
internal import Queries
internal import QueryDistribution
internal import ShardEngine

struct ThresholdRecovery: Sendable {
    let queries: QueryCoordinator
    let observation: AlertSources.Observation
    let threshold: ThresholdDefinition
    /// Whether all triggered states are known. Otherwise only a value is evidence, and only if no timeout may be
    /// running.
    let isComplete: Bool
    let now: Int64

    private static let second: Int64 = 1_000_000_000
    /// For how long the flows and counters of a silent switch can still be part of an aggregate.
    private static let contributionLifetime = 600 * second

    private var report: FabricReport { observation.report }

    func recoveries(of symptoms: [Symptom]) async -> [Symptom.Key: Recovery] {
        // Flows and aggregates have no row whose value could be read.
        let lacksRows = observation.set.flows[threshold.metric] != nil || threshold.aggregation != nil
        guard isComplete || !lacksRows && threshold.timeout == nil else { return [:] }
        let rows =
            lacksRows
            ? nil
            : await MetricRows(
                threshold.metric, at: symptoms.map(\.condition.location), queries, at: observation.instant)
        let arrivals = lastArrivalsOfAggregate
        var found: [Symptom.Key: Recovery] = [:]
        for symptom in symptoms {
            let agent: IPAddress? = symptom.condition.location.agent
            if let metric = symptom.condition.labels["metric"], metric != threshold.metric {
                found[symptom.key] = Recovery(at: now, because: "the rule was changed")
            } else if let reason = agent.flatMap(report.liveness.retirement) {
                found[symptom.key] = Recovery(at: now, because: reason)
            } else if lacksRows {
                let beforeDecline = symptom.lastFailing - Self.contributionLifetime...symptom.lastFailing
                let mayBeDueToSilence = arrivals.contains(where: beforeDecline.contains)
                guard !mayBeDueToSilence else { continue }
                found[symptom.key] = report.recovery(ofTraffic: symptom, at: now)
            } else if let agent {
                found[symptom.key] = rows.flatMap {
                    counterRecovery(of: symptom, agent, $0.reading(at: symptom.condition.location))
                }
            } else {
                found[symptom.key] = report.recovery(ofUnlocated: symptom)
            }
        }
        return found
    }

    /// Of the switches that a threshold with `aggMode` combines.
    private var lastArrivalsOfAggregate: [Int64] {
        guard observation.set.isAggregate(threshold) else { return [] }
        let listed = threshold.filter.compactMap(\.agents).first
        let scope = observation.labels.map { LabelScope(Definition(threshold).labelSelector, in: $0.table) }
        return report.liveness.inventory.switches.keys
            .filter { listed?.contains($0) != false && scope?.contains($0) != false }
            .compactMap { report.liveness.contacts[$0]?.lastArrival }
    }

    private func counterRecovery(of symptom: Symptom, _ agent: IPAddress, _ reading: (value: Double, arrival: Int64)?)
        -> Recovery?
    {
        guard let heard = report.liveness.heard(agent) else { return nil }
        let isUninterrupted = heard.lowerBound <= symptom.condition.since ?? .min
        if let reading, reading.value <= threshold.value {
            // A shard that has started afresh does not know that the timeout is running.
            let timeout = Int64(min(threshold.timeout ?? 0, 3600) * 1e9)
            return isUninterrupted || now - heard.lowerBound >= timeout ? Recovery(at: reading.arrival) : nil
        }
        // After an interruption, names that a filter needs and slow counters take a while to return.
        let settlingTime = max(
            3 * report.liveness.pollingInterval(agent), (isUninterrupted ? 10 : 600) * ThresholdRecovery.second)
        guard isComplete, report.listeningSince != nil,
            heard.upperBound - max(heard.lowerBound, symptom.lastFailing) > settlingTime
        else {
            return nil
        }
        guard let reading else { return Recovery(at: now, because: "the metric is no longer reported") }
        let isChecked =
            reading.arrival > symptom.lastFailing
            && observation.instant.nanoseconds - reading.arrival > ThresholdRecovery.second
        return isChecked ? Recovery(at: now, because: "the threshold no longer applies to the data source") : nil
    }
}
